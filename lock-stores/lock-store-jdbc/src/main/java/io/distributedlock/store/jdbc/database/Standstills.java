package io.distributedlock.store.jdbc.database;

import java.time.Duration;

/**
 * Decides when the store gives up its reserve, and for how long (rule D41). A
 * <em>standstill</em> is a period in which threads of the application wait for the pool,
 * and the store receives no other connection. A <em>pause</em> is the period without a
 * reserve that follows it. All times are in nanoseconds. One thread uses an instance.
 */
final class Standstills {

	/** Half of HikariCP's default timeout. A shorter standstill may be slow queries. */
	private static final Duration LONGEST = Duration.ofSeconds(15);

	/** Limits the standstills to a hundredth of the time. */
	private static final int PAUSE_FACTOR = 100;

	/** This much of a pause is waived, so that a brief standstill causes no long one. */
	private static final Duration ALLOWANCE = Duration.ofMinutes(2);

	private long limit = LONGEST.toNanos();

	private long startedAt;

	private long pausedUntil;

	/** When the pauses that earlier standstills have earned would end in full. */
	private long compensatedAt;

	private long timeoutsAtPause;

	Standstills(long now) {
		this.startedAt = now;
		this.pausedUntil = now;
		this.compensatedAt = now;
	}

	/** The store has received a connection, so the pool's queue is moving. */
	void connectionReceived(Duration poolTimeout, long now) {
		Duration half = poolTimeout.dividedBy(2);
		this.limit = ((half.toMillis() > 0 && half.compareTo(LONGEST) < 0) ? half : LONGEST).toNanos();
		this.startedAt = now;
	}

	/**
	 * Decides what happens to the reserve.
	 * @param waiting whether a thread of the application waits for the pool
	 * @param servesQueue whether commands need the reserve to serve a long queue
	 */
	Decision observe(boolean waiting, boolean servesQueue, long now) {
		this.startedAt = waiting ? this.startedAt : now;
		long standstill = now - this.startedAt;
		if (standstill > this.limit && !servesQueue) {
			return Decision.GIVE_UP;
		}
		// The request has two thirds of the limit to pass through a moving queue.
		return (standstill > this.limit / 3) ? Decision.REPLACE : Decision.KEEP;
	}

	/** Returns how long the next observation can wait without delaying a decision. */
	long tolerance() {
		return this.limit / 10;
	}

	/** Begins a pause, and returns its longest duration. */
	Duration pause(long commandTimeouts, long now) {
		long standstill = now - this.startedAt;
		long earlier = Math.min(Math.max(0, this.compensatedAt - now), ALLOWANCE.toNanos());
		this.compensatedAt = now + earlier + standstill * PAUSE_FACTOR;
		this.pausedUntil = now + Math.max(standstill, this.compensatedAt - now - ALLOWANCE.toNanos());
		this.timeoutsAtPause = commandTimeouts;
		return Duration.ofNanos(this.pausedUntil - now);
	}

	/** A command that has timed out in the pool's queue ends the pause. */
	boolean isPaused(long commandTimeouts, long now) {
		return now - this.pausedUntil < 0 && commandTimeouts == this.timeoutsAtPause;
	}

	enum Decision {

		KEEP, REPLACE, GIVE_UP

	}

}
