package io.distributedlock.store.redis.dispatch;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.BiConsumer;

import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.client.ReplicaCalls;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.protocol.LockScript;
import org.jspecify.annotations.Nullable;

/**
 * Selects the {@link Lane} in which an operation is batched with others of its script and
 * its bucket.
 */
final class Lanes {

	/** The calls for many held locks must not wait for one round trip after the other. */
	private static final int BACKGROUND_WINDOW = 16;

	/** Each call runs INFO, and no lock is granted during the pause. */
	private static final int RESTORATIONS_PER_CALL = 512;

	private final Map<LockScript, AtomicReferenceArray<@Nullable Lane>> byScript = new EnumMap<>(LockScript.class);

	/** Releases use these lanes while acquisitions wait for replicas. */
	private final AtomicReferenceArray<@Nullable Lane> releases;

	private final RedisTransport transport;

	private final Primaries primaries;

	private final CallWindow window;

	private final BiConsumer<List<Operation<?>>, Runnable> sender;

	Lanes(RedisTransport transport, Primaries primaries, CallWindow window,
			BiConsumer<List<Operation<?>>, Runnable> sender) {
		this.transport = transport;
		this.primaries = primaries;
		this.window = window;
		this.sender = sender;
		int buckets = primaries.dialect().layout().buckets();
		this.releases = new AtomicReferenceArray<>(buckets);
		for (LockScript script : List.of(LockScript.LEASE, LockScript.RENEW, LockScript.SHARE_RENEW, LockScript.CHECK,
				LockScript.RECOVER)) {
			this.byScript.put(script, new AtomicReferenceArray<>(buckets));
		}
	}

	/**
	 * Returns the lane, or null if the operation needs a separate call.
	 */
	@Nullable Lane of(Operation<?> operation) {
		int bucket = operation.bucket();
		boolean release = operation.script() == LockScript.LEASE && !operation.mayGrant() && waitsForReplicas(bucket);
		AtomicReferenceArray<@Nullable Lane> lanes = release ? this.releases : this.byScript.get(operation.script());
		if (lanes == null) {
			return null;
		}
		if (lanes.get(bucket) == null) {
			lanes.compareAndSet(bucket, null, create(operation.script(), bucket, release));
		}
		return lanes.get(bucket);
	}

	private Lane create(LockScript script, int bucket, boolean onlyReleases) {
		if (script == LockScript.RECOVER) {
			return new Lane(() -> BACKGROUND_WINDOW, 1, RESTORATIONS_PER_CALL, this.sender);
		}
		if (script != LockScript.LEASE) {
			return new Lane(() -> BACKGROUND_WINDOW, 1, this.sender);
		}
		int most = this.transport.maxCalls();
		// With a blocking client, a separate call saves its caller two thread switches.
		return new Lane(
				() -> this.window.size((!onlyReleases && waitsForReplicas(bucket)) ? ReplicaCalls.CONNECTIONS : most),
				this.transport.pipelines() ? 2 : 4, this.sender);
	}

	private boolean waitsForReplicas(int bucket) {
		return this.primaries.demandedReplicas(bucket) > 0;
	}

}
