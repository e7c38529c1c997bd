package io.distributedlock.store.redis.failover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import io.distributedlock.Lease;
import io.distributedlock.LockException;
import io.distributedlock.LockKey;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;
import io.distributedlock.store.redis.cluster.ClusterKeys;

/**
 * Instances that contend for each kind of lock on each of three shards, and the checks of
 * their history.
 */
final class MixedLoad implements AutoCloseable {

	private static final int SHARDS = 3;

	private static final int PERMITS = 2;

	final Queue<String> secondHolders = new ConcurrentLinkedQueue<>();

	final Queue<String> fallenTokens = new ConcurrentLinkedQueue<>();

	final Queue<RuntimeException> unexpected = new ConcurrentLinkedQueue<>();

	final AtomicLong acquisitions = new AtomicLong();

	final AtomicLong losses = new AtomicLong();

	final AtomicLong errors = new AtomicLong();

	/** The longest time in which a shard granted no lock, in milliseconds. */
	final AtomicLong longestShardGap = new AtomicLong();

	/** The same for a key with short holds, which a lost release can also block. */
	final AtomicLong longestKeyGap = new AtomicLong();

	private final Map<Caller, Long> lastGrants = new ConcurrentHashMap<>();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final int callers;

	volatile String event = "before the first event";

	MixedLoad(List<? extends LockTemplate> instances) {
		this.callers = SHARDS * instances.size();
		for (int shard = 0; shard < SHARDS; shard++) {
			Gaps gaps = new Gaps(this.longestShardGap);
			for (Kind kind : Kind.values()) {
				List<Resource> resources = new ArrayList<>();
				for (int i = 0; i < ((kind == Kind.MOSTLY_FREE) ? 8 : 1); i++) {
					resources
						.add(new Resource(kind, ClusterKeys.keyOf(shard, "kind" + kind.ordinal() + "-" + i), gaps));
				}
				for (LockTemplate instance : instances) {
					start(new Caller(instance, shard), kind, resources);
				}
			}
		}
	}

	private void start(Caller caller, Kind kind, List<Resource> resources) {
		for (int thread = 0; thread < 2; thread++) {
			this.threads.submit(() -> contend(caller, resources, kind.longestHoldMillis));
		}
		if (kind == Kind.MOSTLY_FREE) {
			// This thread finds a missing record while the long holders are busy.
			this.threads.submit(() -> contend(caller, resources, 1));
		}
	}

	private Void contend(Caller caller, List<Resource> resources, int longestHoldMillis) throws InterruptedException {
		ThreadLocalRandom random = ThreadLocalRandom.current();
		while (!this.threads.isShutdown()) {
			Thread.sleep(random.nextInt(100));
			try {
				hold(caller, resources.get(random.nextInt(resources.size())), 1 + random.nextInt(longestHoldMillis));
			}
			catch (LockNotAcquiredException ex) {
				// Contention is expected.
			}
			catch (LockException ex) {
				this.errors.incrementAndGet();
			}
			catch (RuntimeException ex) {
				this.unexpected.add(ex);
			}
		}
		return null;
	}

	private void hold(Caller caller, Resource resource, int millis) throws InterruptedException {
		LockRequest request = resource.request();
		long earlierToken = resource.highestToken;
		Lease lease = caller.instance().acquire(request);
		try {
			resource.enter(lease, earlierToken);
			this.lastGrants.put(caller, System.nanoTime());
			Thread.sleep(millis);
		}
		finally {
			resource.leave(lease);
			if (!lease.release()) {
				this.losses.incrementAndGet();
			}
		}
	}

	/**
	 * Returns whether each instance has acquired a lock on each shard after a time.
	 */
	boolean hasAcquiredSince(long time) {
		return this.lastGrants.values().stream().filter((grant) -> grant - time > 0).count() == this.callers;
	}

	@Override
	public void close() {
		this.threads.shutdown();
		try {
			if (!this.threads.awaitTermination(30, TimeUnit.SECONDS)) {
				this.unexpected.add(new IllegalStateException("A call did not return within 30 s"));
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		this.threads.shutdownNow();
	}

	private enum Kind {

		SHORT(20), LONG(5000), FAIR(100), READ_WRITE(400), PERMIT(400),

		/**
		 * A stalled replica lacks the record of such a key. For a key that is always
		 * held, it has the previous record.
		 */
		MOSTLY_FREE(6000);

		private final int longestHoldMillis;

		Kind(int longestHoldMillis) {
			this.longestHoldMillis = longestHoldMillis;
		}

	}

	private record Caller(LockTemplate instance, int shard) {
	}

	private static final class Gaps {

		private final AtomicLong longest;

		private long last;

		Gaps(AtomicLong longest) {
			this.longest = longest;
		}

		synchronized void granted() {
			long now = System.nanoTime();
			if (this.last != 0) {
				this.longest.accumulateAndGet(Duration.ofNanos(now - this.last).toMillis(), Math::max);
			}
			this.last = now;
		}

	}

	private final class Resource {

		private final Kind kind;

		private final LockKey key;

		private final Gaps shardGaps;

		private final Gaps keyGaps = new Gaps(MixedLoad.this.longestKeyGap);

		private final List<Lease> holders = new ArrayList<>();

		private volatile long highestToken;

		private long lastWriteToken;

		Resource(Kind kind, LockKey key, Gaps shardGaps) {
			this.kind = kind;
			this.key = key;
			this.shardGaps = shardGaps;
		}

		LockRequest request() {
			LockRequest request = LockRequest.of(this.key, LockSettings.NONE);
			return switch (this.kind) {
				case SHORT, LONG -> request;
				case MOSTLY_FREE -> request.withWaitTime(Duration.ZERO);
				case FAIR -> request.withFair(true);
				case PERMIT -> request.withPermits(PERMITS);
				case READ_WRITE ->
					request.withMode((ThreadLocalRandom.current().nextInt(4) > 0) ? LockMode.READ : LockMode.WRITE);
			};
		}

		/**
		 * Checks a lease against the holders that have not been notified of a loss.
		 * @param earlierToken the highest token before the request, because permits can
		 * arrive in any order
		 */
		synchronized void enter(Lease lease, long earlierToken) {
			if (!lease.isHeld()) {
				return;
			}
			boolean read = lease.mode() == LockMode.READ;
			long conflicts = this.holders.stream()
				.filter((other) -> other.isHeld() && !(read && other.mode() == LockMode.READ))
				.count();
			if (conflicts >= ((this.kind == Kind.PERMIT) ? PERMITS : 1)) {
				MixedLoad.this.secondHolders.add(this.kind + " " + MixedLoad.this.event);
			}
			// Readers can share a token, also with the preceding writer.
			long floor = (this.kind == Kind.PERMIT) ? earlierToken : this.highestToken;
			if (read ? lease.fencingToken() < this.lastWriteToken : lease.fencingToken() <= floor) {
				MixedLoad.this.fallenTokens.add(this.kind + " " + MixedLoad.this.event);
			}
			this.highestToken = Math.max(this.highestToken, lease.fencingToken());
			this.lastWriteToken = read ? this.lastWriteToken : lease.fencingToken();
			this.holders.add(lease);
			MixedLoad.this.acquisitions.incrementAndGet();
			this.shardGaps.granted();
			if (this.kind == Kind.SHORT) {
				this.keyGaps.granted();
			}
		}

		synchronized void leave(Lease lease) {
			this.holders.remove(lease);
		}

	}

}
