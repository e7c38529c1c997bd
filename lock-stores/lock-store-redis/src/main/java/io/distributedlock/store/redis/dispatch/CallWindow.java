package io.distributedlock.store.redis.dispatch;

import java.util.concurrent.TimeUnit;

/**
 * Derives the number of calls that may be in flight from the round trip to Redis (rule
 * R8). A full window then has room again after {@link #SPACING} on average, however
 * distant the server is.
 * <p>
 * The shortest recent round trip is used, so that an overloaded server receives larger
 * calls instead of more calls. The fields affect only speed, so a lost update is
 * harmless.
 */
final class CallWindow {

	/** About the processor time that a separate call costs the client and Redis. */
	static final long SPACING = TimeUnit.MICROSECONDS.toNanos(60);

	/** The age at which a measurement is replaced, because the server may have moved. */
	static final long MAX_AGE = TimeUnit.SECONDS.toNanos(10);

	private volatile long roundTrip;

	private volatile long measuredAt;

	void replied(long sentAt, long now) {
		if (this.roundTrip == 0 || now - sentAt < this.roundTrip || now - this.measuredAt > MAX_AGE) {
			this.roundTrip = now - sentAt;
			this.measuredAt = now;
		}
	}

	int size(int limit) {
		return (int) Math.min(limit, this.roundTrip / SPACING);
	}

}
