package io.distributedlock.sample.saga;

import org.jspecify.annotations.Nullable;

/**
 * An order on its way.
 *
 * @param id chosen by the client, so that it can ask again
 * @param article what is ordered
 * @param account who pays
 * @param country where it goes
 * @param price in cents, as it was when the saga began
 * @param state the step that comes next, or how it has ended
 * @param failure why it is undone, or null
 */
record Saga(String id, String article, String account, String country, long price, State state,
		@Nullable String failure) {

	boolean hasEnded() {
		return this.state == State.COMPLETED || this.state == State.CANCELLED;
	}

	enum State {

		RESERVING, CHARGING, ORDERING, COMPLETED, REFUNDING, RESTOCKING, CANCELLED

	}

}
