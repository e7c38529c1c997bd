package io.distributedlock.boot.autoconfigure.advisor;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;

/**
 * How one lock name was used. Figures of holds and timeouts are of the current period and
 * the one before; for a name that rests, as a daily job does, those of holds stay.
 */
final class NameUsage {

	private volatile Period current = new Period();

	private volatile Period previous = new Period();

	private final LongAdder timeouts = new LongAdder();

	private volatile long previousTimeouts;

	private volatile boolean contended;

	private final LongAccumulator longestTtl = new LongAccumulator(Math::max, 0);

	void granted(long ttl) {
		this.longestTtl.accumulate(ttl);
	}

	void expired(long after) {
		this.current.expiredAfter.accumulate(after);
	}

	void held(long nanos) {
		Period period = this.current;
		period.holds.increment();
		period.holdTime.add(nanos);
		period.longestHold.accumulate(nanos);
	}

	void timedOut() {
		this.timeouts.increment();
	}

	void contended() {
		if (!this.contended) {
			this.contended = true;
		}
	}

	void nextPeriod() {
		this.previousTimeouts = this.timeouts.sumThenReset();
		Period ended = this.current;
		// While a holder hangs there are only timeouts, which must not evict the holds.
		if (ended.holds.sum() > 0) {
			this.previous = ended;
			this.current = new Period();
		}
	}

	boolean wasEverContended() {
		return this.contended;
	}

	long holds() {
		return this.current.holds.sum() + this.previous.holds.sum();
	}

	long timeouts() {
		return this.timeouts.sum() + this.previousTimeouts;
	}

	Duration meanHold() {
		return Duration.ofNanos((this.current.holdTime.sum() + this.previous.holdTime.sum()) / Math.max(1, holds()));
	}

	/**
	 * Returns a hold that used up its ttl, or four fifths of it. Calls of one name may
	 * differ in their ttl, as jobs of ShedLock do, so only the longest ttl is safe to
	 * compare with.
	 */
	Optional<Duration> holdNearItsTtl() {
		long expired = Math.max(this.current.expiredAfter.get(), this.previous.expiredAfter.get());
		long longest = Math.max(this.current.longestHold.get(), this.previous.longestHold.get());
		long near = (longest > this.longestTtl.get() / 5 * 4) ? Math.max(longest, expired) : expired;
		return (near > 0) ? Optional.of(Duration.ofNanos(near)) : Optional.empty();
	}

	private static final class Period {

		private final LongAdder holds = new LongAdder();

		private final LongAdder holdTime = new LongAdder();

		private final LongAccumulator longestHold = new LongAccumulator(Math::max, 0);

		/** The longest known duration of work whose lease expired. */
		private final LongAccumulator expiredAfter = new LongAccumulator(Math::max, 0);

	}

}
