package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.Primary;
import io.distributedlock.store.redis.protocol.RedisErrors;

/**
 * Decides whether a Cluster call that has not reached the primary of its slot is sent
 * again (rule R16). The client refreshes its topology in the meantime, and the deadline
 * of the call limits the repetitions. Calls for a shard that keeps failing are not
 * repeated, so that its outage does not occupy the threads of the application.
 * <p>
 * A race between threads only changes whether a call is repeated or fails.
 */
final class Rerouting {

	/**
	 * A shard is considered down after it has failed for this time and for a whole call.
	 */
	private static final long LEAST_PATIENCE = Duration.ofSeconds(1).toNanos();

	/** The failures since the last reply, by the id of the primary. */
	private final Map<String, Failures> failing = new ConcurrentHashMap<>();

	private final Primaries primaries;

	private final RedisTransport transport;

	Rerouting(Primaries primaries, RedisTransport transport) {
		this.primaries = primaries;
		this.transport = transport;
	}

	/**
	 * Records an error, and returns whether its call should be sent again.
	 */
	boolean repeats(Call call, RedisErrors error, long now) {
		if (!error.isRoutingFailure() || !this.transport.cluster()) {
			return error == RedisErrors.TRYAGAIN;
		}
		long patience = Math.max(LEAST_PATIENCE, call.lastDeadline() - call.sentAt());
		// After a period without calls, the shard may have a new primary.
		this.failing.values().removeIf((failures) -> now - failures.last() > patience);
		Failures failures = this.failing.merge(shard(call.bucket()), new Failures(now, now),
				(earlier, latest) -> new Failures(earlier.first(), now));
		return now - failures.first() <= patience;
	}

	/** A reply for a bucket whose primary is unknown may be that of another shard. */
	void replied(int bucket) {
		if (!this.failing.isEmpty() && this.primaries.of(bucket) != null) {
			this.failing.remove(shard(bucket));
		}
	}

	/** The buckets whose primary is unknown count as one shard. */
	private String shard(int bucket) {
		Primary primary = this.primaries.of(bucket);
		return (primary != null) ? primary.id() : "";
	}

	private record Failures(long first, long last) {
	}

}
