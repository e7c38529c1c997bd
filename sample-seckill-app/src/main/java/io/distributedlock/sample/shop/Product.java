package io.distributedlock.sample.shop;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * A product on sale, as it stands.
 *
 * @param id which product
 * @param stock units that the database says are left
 * @param initialStock units that there were when the sale began
 * @param orders units sold since then
 * @param buyersTwice users who bought more than once, which the shop means to refuse
 * @param fence highest fencing token that was shown
 */
public record Product(String id, int stock, int initialStock, int orders, int buyersTwice, long fence) {

	/**
	 * Returns what was sold but never there.
	 * @return orders minus initial stock, zero if that is negative
	 */
	@JsonProperty
	public int oversold() {
		return Math.max(0, this.orders - this.initialStock);
	}

	/**
	 * Returns the number of orders that did not reduce the stock, because a concurrent
	 * order overwrote their update.
	 * @return zero if the stock and the orders add up to the initial stock
	 */
	@JsonProperty
	public int lostUpdates() {
		return this.stock + this.orders - this.initialStock;
	}

}
