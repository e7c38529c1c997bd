package io.distributedlock.sample.transfer;

import io.distributedlock.sample.shop.Checks;
import io.distributedlock.sample.shop.InvalidRequestException;

/**
 * Money that is to be moved.
 *
 * @param id chosen by the client, so that it can ask again
 * @param userId who asks for it
 * @param from the account that pays
 * @param to the account that is paid
 * @param amount in cents
 */
record Transfer(String id, String userId, String from, String to, long amount) {

	Transfer {
		Checks.inRange("amount", amount, 1, Integer.MAX_VALUE);
		if (from.equals(to)) {
			throw new InvalidRequestException("from and to must be different accounts.");
		}
	}

	enum Result {

		DONE, INSUFFICIENT_FUNDS, AMOUNT_TOO_HIGH, TOO_FREQUENT

	}

}
