package io.distributedlock.boot.autoconfigure.advisor;

import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/**
 * The callers of one key from the first that waited in vain to the latest.
 */
final class Crowd {

	private final String store;

	private final long since;

	private final LongAdder served = new LongAdder();

	private final LongAdder holdTime = new LongAdder();

	private final LongAdder refused = new LongAdder();

	private volatile long servedAt;

	private volatile Figures figures;

	Crowd(String store, long since, long unservedSince) {
		this.store = store;
		this.since = since;
		this.servedAt = unservedSince;
		this.figures = new Figures(since, since, 0, 0, Duration.ZERO);
	}

	String store() {
		return this.store;
	}

	/**
	 * Returns since when callers have not been served, for the crowd that follows this
	 * one. Callers of a rarely used lock each begin a new crowd.
	 */
	long unservedSince(long now) {
		return unserved().isNegative() ? now : this.servedAt;
	}

	void served(long held) {
		this.served.increment();
		this.servedAt = System.nanoTime();
		this.holdTime.add(held);
	}

	/** Readers hold side by side, and add nothing to the demand. */
	void readerServed() {
		this.servedAt = System.nanoTime();
	}

	void refused(long now) {
		this.refused.increment();
		long count = this.served.sum();
		this.figures = new Figures(this.since, now, count, this.refused.sum(),
				Duration.ofNanos(this.holdTime.sum() / Math.max(1, count)));
	}

	/** Returns the time from the last caller that was served to the last refusal. */
	Duration unserved() {
		return Duration.ofNanos(this.figures.until - this.servedAt);
	}

	/** As of the latest refusal, so that the calm afterwards does not count. */
	Figures figures() {
		return this.figures;
	}

	record Figures(long since, long until, long served, long refused, Duration meanHold) {

		Duration length() {
			return Duration.ofNanos(Math.max(1, this.until - this.since));
		}

		/** Arrivals times mean hold: how many holders at once would serve them all. */
		double demand() {
			return (double) (this.served + this.refused) * this.meanHold.toNanos() / length().toNanos();
		}

	}

}
