package io.distributedlock.store.jdbc.signal;

import java.time.Duration;

/**
 * Decides when an instance polls, from its position in a queue and the speed of that
 * queue (rule D19). A wrong estimate only delays a claim. Used by the polling thread
 * alone, with times in nanoseconds.
 */
final class QueuePace {

	/** The position of an instance whose latest query found no queue entry. */
	static final int UNKNOWN = Integer.MAX_VALUE;

	/** The pause of the first instance in a queue, when it has just become the first. */
	private static final long AT_HEAD = 2_000_000;

	/** An average does not predict the time slices of so few instances. */
	private static final int NEAR = 3;

	/** Less than the time for which an instance ahead usually has the lock. */
	private static final long USUAL_STEP = 15_000_000;

	private static final long SHORTEST_STEP = 5_000_000;

	/**
	 * The pause is at least this fraction of the time for which a queue has not moved.
	 */
	private static final int STANDSTILL_DIVISOR = 16;

	/** A reservation must be found before it expires, however fast the queue moves. */
	private final long longestPause;

	/** The fewest instances that are ahead of this one in any queue. */
	private int ahead = UNKNOWN;

	private long aheadSince;

	/** Somewhat less than the time that the queue has recently needed for an instance. */
	private long step = USUAL_STEP;

	QueuePace(Duration reservation) {
		this.longestPause = mostOf(reservation.toNanos());
	}

	/** Returns whether a position is nearer to the head than the previous one. */
	boolean hasAdvancedTo(int position) {
		return position < this.ahead;
	}

	/** Records the position that a query has found. */
	void observe(int position, long askedAt) {
		if (hasAdvancedTo(position) && this.ahead != UNKNOWN) {
			// A longer step would sleep through a fast queue after one long hold.
			long each = (askedAt - this.aheadSince) / (this.ahead - position);
			this.step = Math.clamp(mostOf(each), SHORTEST_STEP, USUAL_STEP);
		}
		if (position != this.ahead) {
			this.ahead = position;
			this.aheadSince = askedAt;
		}
	}

	/** Returns for how long after a query the instances ahead probably need the lock. */
	long timeToTurn() {
		int near = Math.min(this.ahead, NEAR);
		return Math.min(this.longestPause, near * USUAL_STEP + (this.ahead - near) * this.step);
	}

	/**
	 * Returns a pause that is short near the head of a moving queue, because the lock is
	 * unused until its reservation is found. A slow query lengthens the pause.
	 */
	long pause(long askedAt, long now) {
		return Math.max(AT_HEAD + timeToTurn(), Math.max((now - this.aheadSince) / STANDSTILL_DIVISOR, now - askedAt));
	}

	private static long mostOf(long time) {
		return time / 4 * 3;
	}

}
