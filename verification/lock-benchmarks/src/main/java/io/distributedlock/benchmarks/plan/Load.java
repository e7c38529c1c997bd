package io.distributedlock.benchmarks.plan;

/**
 * What one JVM does during a turn.
 *
 * @param kind which locks the threads acquire
 * @param threads the number of threads
 * @param holdMicros how long a thread sleeps while it holds a lock
 * @param rate the calls per second of all threads, or zero for calls without a pause
 */
public record Load(Kind kind, int threads, int holdMicros, int rate) {

	private static final int CHECK_THREADS = 4;

	private static final int CHECK_HOLD_MICROS = 1000;

	private static final int WARM_UP_HOLD_MICROS = 500;

	/**
	 * Creates a load whose threads call without a pause.
	 */
	public Load(Kind kind, int threads, int holdMicros) {
		this(kind, threads, holdMicros, 0);
	}

	/**
	 * Returns a load under which a lock that does not exclude is certain to be detected:
	 * several threads request the same key, and hold it for a millisecond.
	 */
	public Load check() {
		return switch (this.kind) {
			case WAKE_UP, REJECTED -> this;
			case NEW_KEYS, MIN_HOLD -> new Load(Kind.PAIRED_KEYS, CHECK_THREADS, CHECK_HOLD_MICROS);
			default -> new Load(this.kind, CHECK_THREADS, CHECK_HOLD_MICROS);
		};
	}

	/**
	 * Returns a load that runs the same code more often.
	 */
	public Load warmUp() {
		return new Load(this.kind, this.threads, Math.min(this.holdMicros, WARM_UP_HOLD_MICROS), this.rate);
	}

	/**
	 * Which locks the threads acquire.
	 */
	public enum Kind {

		/** A new key for each call. */
		NEW_KEYS,

		/** New keys, each of which is requested by two consecutive calls. */
		PAIRED_KEYS,

		/** A new key for each call, which is kept for a minimum time. */
		MIN_HOLD,

		/** Keys that another instance holds, requested in turn without waiting. */
		REJECTED,

		/** 1,000 keys, of which the n-th is requested 1/n as often as the first. */
		ZIPF,

		/** One key for all threads. */
		HOT_KEY,

		/** One key for all threads, granted in the order of arrival. */
		FAIR,

		/** Two of ten keys. */
		TRANSFER,

		/** The first JVM releases a key for which the second JVM waits. */
		WAKE_UP

	}

}
