package io.distributedlock.benchmarks.worker;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;

import org.HdrHistogram.Histogram;

/**
 * What a thread, a JVM or a contender has done. It is a worker's reply to a {@link Turn}.
 * A tally is not thread-safe.
 */
public final class Tally {

	private static final long LONGEST_NANOS = 120_000_000_000L;

	private final long[] counts = new long[Count.values().length];

	private final Histogram times = newHistogram();

	private static Histogram newHistogram() {
		return new Histogram(100, LONGEST_NANOS, 2);
	}

	/**
	 * Adds to a counter.
	 */
	public void add(Count count, long amount) {
		this.counts[count.ordinal()] += amount;
	}

	/**
	 * Adds all counters and times of another tally.
	 */
	public void add(Tally other) {
		Arrays.setAll(this.counts, (index) -> this.counts[index] + other.counts[index]);
		this.times.add(other.times);
	}

	/**
	 * Returns a counter.
	 */
	public long get(Count count) {
		return this.counts[count.ordinal()];
	}

	void recordCycle(long nanos, boolean withinTurn) {
		this.times.recordValue(nanos);
		add(Count.CYCLES, 1);
		add(Count.CYCLES_WITHIN_TURN, withinTurn ? 1 : 0);
	}

	void recordWait(long nanos) {
		this.times.recordValue(nanos);
	}

	/**
	 * Returns a percentile of the recorded times, in microseconds.
	 */
	public double micros(double percentile) {
		return this.times.getValueAtPercentile(percentile) / 1e3;
	}

	String toLine() {
		ByteBuffer buffer = ByteBuffer
			.allocate(this.counts.length * Long.BYTES + this.times.getNeededByteBufferCapacity());
		for (long count : this.counts) {
			buffer.putLong(count);
		}
		this.times.encodeIntoByteBuffer(buffer);
		return Base64.getEncoder().encodeToString(Arrays.copyOf(buffer.array(), buffer.position()));
	}

	/**
	 * Reads the line that a worker has sent.
	 */
	public static Tally parse(String line) {
		ByteBuffer buffer = ByteBuffer.wrap(Base64.getDecoder().decode(line));
		Tally tally = new Tally();
		Arrays.setAll(tally.counts, (index) -> buffer.getLong());
		tally.times.add(Histogram.decodeFromByteBuffer(buffer, LONGEST_NANOS));
		return tally;
	}

	/**
	 * The counters. The driver adds the processor times.
	 */
	public enum Count {

		/** All completed cycles. */
		CYCLES,

		/** The cycles that completed before the turn ended. */
		CYCLES_WITHIN_TURN,

		/** How often a thread entered a critical section that another thread was in. */
		VIOLATIONS,

		/** Calls that did not acquire the lock within the wait time. */
		TIMEOUTS,

		/** Calls that failed. */
		ERRORS,

		/** Bytes that all threads of the JVM allocated. */
		BYTES,

		/** The time that the JIT compiler has used since the previous reply. */
		COMPILER_MILLIS,

		/** The time until releases in the background had completed. */
		RELEASE_NANOS,

		/** The processor time of the contender's JVMs. */
		CLIENT_CPU_NANOS,

		/** The processor time of the server. */
		SERVER_CPU_NANOS,

		/** The processor time of the delaying proxy. */
		PROXY_CPU_NANOS,

		/** The processor time of the whole machine, including what its host took. */
		MACHINE_CPU_NANOS

	}

}
