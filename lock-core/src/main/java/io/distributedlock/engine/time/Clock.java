package io.distributedlock.engine.time;

import java.util.concurrent.ThreadLocalRandom;

import io.distributedlock.spi.Ticker;

/**
 * Monotonic time since the engine was made, so that readings are small positive numbers
 * that can be compared directly.
 */
public final class Clock {

	/** A moment that does not come. */
	public static final long NEVER = Long.MAX_VALUE;

	/** How often a clock that is moved by hand has to be looked at. */
	private static final long MANUAL_PARK = 10_000_000;

	private final Ticker ticker;

	private final Scheduler scheduler;

	private final long origin;

	private final boolean manual;

	public Clock(Ticker ticker) {
		this.ticker = ticker;
		this.origin = ticker.nanoTime();
		this.scheduler = (ticker instanceof Scheduler virtual) ? virtual : new Scheduler();
		this.manual = ticker != Ticker.SYSTEM && ticker != this.scheduler;
	}

	public Scheduler scheduler() {
		return this.scheduler;
	}

	public long now() {
		return this.ticker.nanoTime() - this.origin;
	}

	/** Parks the calling thread for at most the given time. */
	public void park(Object blocker, long nanos) {
		this.scheduler.park(blocker, this.manual ? Math.min(nanos, MANUAL_PARK) : nanos);
	}

	/**
	 * Returns a moment far enough for every wait, near enough for arithmetic.
	 */
	public static long plus(long moment, long nanos) {
		long sum = moment + nanos;
		return (sum < moment) ? Long.MAX_VALUE : sum;
	}

	/**
	 * Shortens an interval by up to a quarter, so that JVMs do not ask in step.
	 */
	public static long jitter(long nanos) {
		return nanos - ThreadLocalRandom.current().nextLong(nanos / 4 + 1);
	}

}
