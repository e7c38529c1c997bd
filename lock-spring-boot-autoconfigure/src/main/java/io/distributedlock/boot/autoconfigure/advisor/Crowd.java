package io.distributedlock.boot.autoconfigure.advisor;

import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/**
 * The callers of one key from the first that waited in vain to the latest.
 */
final class Crowd {

	private final long since;

	private final LongAdder served = new LongAdder();

	private final LongAdder holdTime = new LongAdder();

	private final LongAdder refused = new LongAdder();

	private volatile Figures figures;

	Crowd(long since) {
		this.since = since;
		this.figures = new Figures(since, since, 0, 0, Duration.ZERO);
	}

	void served(long held) {
		this.served.increment();
		this.holdTime.add(held);
	}

	void refused(long now) {
		this.refused.increment();
		long count = this.served.sum();
		this.figures = new Figures(this.since, now, count, this.refused.sum(),
				Duration.ofNanos(this.holdTime.sum() / Math.max(1, count)));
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
