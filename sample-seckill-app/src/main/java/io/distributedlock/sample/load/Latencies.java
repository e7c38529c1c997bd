package io.distributedlock.sample.load;

import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;

import io.distributedlock.sample.load.RunView.Percentiles;

/**
 * Times to an answer. They are counted in steps of one per cent, so that any number of
 * answers takes the same room. Safe for use by many threads.
 */
public final class Latencies {

	private static final double STEP = Math.log(1.01);

	private static final int STEPS = index(3_600_000_000_000L) + 1;

	private final AtomicIntegerArray counts = new AtomicIntegerArray(STEPS);

	private final AtomicLong slowest = new AtomicLong();

	/** Begins without an answer. */
	public Latencies() {
	}

	private static int index(long nanos) {
		return (int) (Math.log(Math.max(1, nanos)) / STEP);
	}

	/**
	 * Counts an answer.
	 * @param nanos how long it took
	 */
	public void add(long nanos) {
		this.counts.incrementAndGet(Math.min(index(nanos), STEPS - 1));
		this.slowest.accumulateAndGet(nanos, Math::max);
	}

	/**
	 * Returns the time within which 99 of 100 answers came.
	 * @return milliseconds
	 */
	public double p99Millis() {
		return percentiles().p99();
	}

	Percentiles percentiles() {
		int[] seen = new int[STEPS];
		long total = 0;
		for (int i = 0; i < STEPS; i++) {
			seen[i] = this.counts.get(i);
			total += seen[i];
		}
		return new Percentiles(at(seen, total, 0.50), at(seen, total, 0.90), at(seen, total, 0.99),
				millis(this.slowest.get()));
	}

	private double at(int[] seen, long total, double quantile) {
		long rank = (long) Math.ceil(quantile * total);
		int index = 0;
		for (long passed = seen[0]; passed < rank; passed += seen[index]) {
			index++;
		}
		return millis((total == 0) ? 0 : Math.min(Math.round(Math.exp((index + 1) * STEP)), this.slowest.get()));
	}

	private static double millis(long nanos) {
		return Math.round(nanos / 10_000.0) / 100.0;
	}

}
