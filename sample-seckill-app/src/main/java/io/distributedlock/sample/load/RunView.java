package io.distributedlock.sample.load;

import java.util.List;
import java.util.Map;

import io.distributedlock.sample.shop.Product;
import org.jspecify.annotations.Nullable;

/**
 * How a load run stands, as HTTP shows it.
 *
 * @param id number of the run on this instance
 * @param state whether it still runs
 * @param request what it does
 * @param buyers how its buyers fare
 * @param done requests answered so far; a buyer may need several
 * @param outcomes how many of them ended how
 * @param failure what the first failed request said, or null
 * @param product the product as the database has it, or null if it cannot be read
 * @param elapsedMillis time since the first request
 * @param perSecond answers per second
 * @param latencyMillis percentiles of the time to an answer
 * @param stopping whether it was stopped and still waits for responses
 * @param curve the confirmed orders over time
 */
record RunView(String id, State state, RunRequest request, Buyers buyers, int done, Map<Outcome, Integer> outcomes,
		@Nullable String failure, @Nullable Product product, long elapsedMillis, double perSecond,
		Percentiles latencyMillis, boolean stopping, List<OrderCurve.Point> curve) {

	/**
	 * Whether a run still runs.
	 */
	enum State {

		/** Requests are being sent. */
		RUNNING,

		/** All buyers have gone. */
		DONE,

		/** It was stopped before its end. */
		CANCELLED,

		/** It could not be carried out, or all its requests failed. */
		FAILED

	}

	/**
	 * How the buyers fare, who are not the requests: one may click twice, be refused and
	 * come back.
	 *
	 * @param done buyers who have gone, for one of the next four reasons
	 * @param bought they got an item
	 * @param soldOut nothing was left
	 * @param gaveUp they were told to come back until they had enough of it
	 * @param failed they were not told what to do
	 * @param away buyers who were told to come back, and are not yet
	 * @param returns how often buyers have come back
	 */
	record Buyers(int done, int bought, int soldOut, int gaveUp, int failed, int away, int returns) {
	}

	/**
	 * Percentiles in milliseconds, zero without an answer.
	 *
	 * @param p50 median
	 * @param p90 nine of ten were faster
	 * @param p99 99 of 100 were faster
	 * @param max the slowest
	 */
	record Percentiles(double p50, double p90, double p99, double max) {
	}

}
