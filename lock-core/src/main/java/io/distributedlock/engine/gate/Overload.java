package io.distributedlock.engine.gate;

import org.jspecify.annotations.Nullable;

/**
 * Decides whether more callers arrive at a {@link CallerGate} than its key can serve
 * (rule E22). A wrong decision affects only the order and the throughput. Guarded by the
 * mutex of the key.
 */
final class Overload {

	/** How long an overload lasts at least after its latest symptom. */
	private static final long DURATION = 1_000_000_000;

	/** Departures that are further apart are unrelated. */
	private static final long MEMORY = 3 * DURATION;

	/** The shortest period in which slow commands are counted. */
	private static final long PERIOD = 200_000_000;

	private static final long JITTER = 40_000_000;

	private static final int MIN_DEPARTURES = 4;

	static final int LONG_QUEUE = 8;

	private static final int MIN_INTERVALS = 4;

	private static final int MAX_INTERVALS = 64;

	private long symptomAt = -DURATION;

	private int waitingAtSymptom;

	/** The latest departures, newest first. */
	private final long[] departedAt = new long[MIN_DEPARTURES];

	/** Recent departures, less a quarter for each acquisition. */
	private double departures;

	private long grantedAt = -1;

	/** The number of intervals between acquisitions since the queue was empty. */
	private int intervals;

	private long intervalSum;

	private long longestInterval;

	/** A command is slow if it takes longer than this. */
	private long usualReply = Long.MAX_VALUE;

	private long repliedAt;

	/** The start of the current period, which ends with a reply. */
	private long periodAt = -1;

	/** For how long a slow command was in flight in this period. */
	private long slowTime;

	private int served;

	private boolean congested;

	/** A caller has timed out or cancelled while the lock was held. */
	void departed(Waiter waiter, @Nullable Waiter first, int waiting, long now) {
		if (now - this.departedAt[0] > MEMORY) {
			this.departures = 0;
		}
		// The waits must overlap, so that one caller that retries does not count.
		// Behind a more patient caller, they waste no reservation, so more must overlap.
		boolean impatient = first != null && first.enteredAt <= waiter.enteredAt && first.deadline > waiter.deadline;
		if (waiter.enteredAt < this.departedAt[impatient ? MIN_DEPARTURES - 1 : 0]) {
			int threshold = MIN_DEPARTURES + waiting / 4;
			this.departures = Math.min(this.departures + 1, 2 * threshold);
			symptom(this.departures >= threshold, waiting, now);
		}
		System.arraycopy(this.departedAt, 0, this.departedAt, 1, MIN_DEPARTURES - 1);
		this.departedAt[0] = now;
	}

	void granted(Waiter waiter, long now) {
		this.departures = Math.max(0, this.departures - 0.25);
		this.served++;
		if (waiter.enteredAt > this.grantedAt) {
			this.intervals = 0;
			this.intervalSum = 0;
			this.longestInterval = 0;
		}
		else {
			this.intervalSum += now - this.grantedAt;
			this.longestInterval = Math.max(this.longestInterval, now - this.grantedAt);
			if (++this.intervals == MAX_INTERVALS) {
				this.intervals /= 2;
				this.intervalSum /= 2;
				this.longestInterval /= 2;
			}
		}
		this.grantedAt = now;
	}

	/** Returns whether the store is too busy with the queue entries to serve them. */
	boolean replied(long sentAt, int waiting, long now) {
		// A moderate distance to the store and its jitter are no congestion.
		this.usualReply = Math.min(this.usualReply, Math.min(now - sentAt + JITTER, 2 * JITTER));
		this.slowTime += (now - sentAt > this.usualReply) ? now - Math.max(sentAt, this.repliedAt) : 0;
		this.repliedAt = now;
		this.periodAt = (this.periodAt < 0) ? sentAt : this.periodAt;
		if (now - this.periodAt < PERIOD) {
			return false;
		}
		// A single pause cannot affect two periods.
		boolean before = this.congested;
		this.congested = waiting >= LONG_QUEUE && this.served < waiting / 4 && 2 * this.slowTime > now - this.periodAt;
		this.periodAt = now;
		this.slowTime = 0;
		this.served = 0;
		return symptom(before && this.congested, waiting, now);
	}

	/** Returns whether a new caller finds the key overloaded. */
	boolean arrived(Waiter waiter, @Nullable Waiter first, int waiting) {
		if (first != null && waiting >= LONG_QUEUE && this.intervals >= MIN_INTERVALS
				&& first.enteredAt <= this.grantedAt) {
			// Neither one long hold nor one short wait time is an overload.
			double interval = (double) (this.intervalSum - this.longestInterval) / (this.intervals - 1);
			double margin = 1 + 2 / Math.sqrt(Math.min(waiting, this.intervals));
			long waitTime = Math.max(waiter.profile.waitTime(), first.profile.waitTime());
			symptom(waiting * interval / margin > waitTime, waiting, waiter.enteredAt);
		}
		return waiter.enteredAt - this.symptomAt < DURATION;
	}

	/**
	 * The backlog must also be gone, or its entries would cause the next overload. A
	 * longer backlog in its place is a further symptom.
	 */
	boolean hasEnded(@Nullable Waiter first, int waiting, long now) {
		return now - this.symptomAt >= DURATION && (first == null || first.enteredAt > this.symptomAt)
				&& !symptom(waiting >= LONG_QUEUE && waiting > this.waitingAtSymptom, waiting, now);
	}

	private boolean symptom(boolean present, int waiting, long now) {
		if (present) {
			this.symptomAt = now;
			this.waitingAtSymptom = waiting;
		}
		return present;
	}

}
