package io.distributedlock.store.redis.primary;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;

import io.distributedlock.store.redis.protocol.RedisDialect;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows the primary of each bucket (rule R18).
 * <p>
 * The server decides about every pause and every restoration, and rejects a call whose
 * {@link View} is outdated. Outdated knowledge here therefore costs a round trip. Reports
 * are applied under the monitor, and calls read the result without a lock.
 */
public final class Primaries {

	private static final Logger logger = LoggerFactory.getLogger(Primaries.class);

	private final RedisDialect dialect;

	private final String address;

	private final ScriptArguments arguments;

	private final Eviction eviction;

	private final Replication replication;

	private final AtomicReferenceArray<@Nullable Bucket> buckets;

	private final AtomicBoolean identifiable;

	private final AtomicInteger changes = new AtomicInteger();

	/** The distinct primaries of all buckets, each with its first bucket. */
	private volatile Map<Primary, Integer> known = Map.of();

	private volatile String lastReplaced = "";

	private volatile boolean starting = true;

	public Primaries(RedisDialect dialect, String address, String instanceId, Replication replication) {
		this.dialect = dialect;
		this.address = address;
		this.replication = replication;
		this.buckets = new AtomicReferenceArray<>(dialect.layout().buckets());
		this.identifiable = new AtomicBoolean(true);
		this.eviction = new Eviction(address, this.identifiable::get);
		this.arguments = new ScriptArguments(this, instanceId);
	}

	public RedisDialect dialect() {
		return this.dialect;
	}

	public Replication replication() {
		return this.replication;
	}

	public Eviction eviction() {
		return this.eviction;
	}

	public ScriptArguments arguments() {
		return this.arguments;
	}

	/**
	 * Returns whether scripts can identify the server.
	 */
	public boolean areIdentifiable() {
		return this.identifiable.get();
	}

	/**
	 * Continues without the protections that depend on the identity of the server.
	 */
	public void unidentifiable(String reason) {
		if (this.identifiable.getAndSet(false)) {
			logger.warn("Lock scripts cannot read INFO and TIME from Redis at {} ({}). Holders therefore cannot restore"
					+ " their locks after a restart or failover, acquisitions wait only for a number of replicas that"
					+ " distributed-lock.redis.wait-replicas specifies, and locks are not protected from eviction."
					+ " If the Redis user lacks the permissions, grant +info +time and restart the application.",
					this.address, reason);
		}
	}

	/**
	 * Ends the startup. From now on, an unknown primary may have lost locks.
	 */
	public void started() {
		this.starting = false;
	}

	boolean isStarting() {
		return this.starting;
	}

	/**
	 * Returns a number that increases when the records of held locks may need a repair.
	 */
	public int changes() {
		return this.changes.get();
	}

	/**
	 * Returns whether an id is that of the primary that was replaced last.
	 */
	public boolean wasReplacedLast(@Nullable String id) {
		return this.lastReplaced.equals(id);
	}

	/**
	 * Returns whether the pause that a primary has reported may still last at a time.
	 */
	public boolean isAnyPaused(long time) {
		return known().stream().anyMatch((primary) -> primary.clock().at(time) < primary.pauseEnd());
	}

	public @Nullable Primary of(int bucket) {
		Bucket current = this.buckets.get(bucket);
		return (current != null) ? current.primary() : null;
	}

	@Nullable Bucket bucket(int bucket) {
		return this.buckets.get(bucket);
	}

	Set<Primary> known() {
		return this.known.keySet();
	}

	/**
	 * Returns whether a primary has served a bucket so recently that no successor can
	 * have granted a lock.
	 */
	public boolean isConfirmed(int bucket, @Nullable String id, long now) {
		Bucket current = this.buckets.get(bucket);
		return current != null && current.primary().id().equals(id) && (current.confirmedUntil() - now > 0
				|| current.primary().confirms(this.dialect.layout().mark(bucket), now));
	}

	/**
	 * Records the slots that a primary has listed as its own.
	 */
	public void reportedSlots(String id, String slots, long sentAt) {
		find(id).ifPresent(
				(primary) -> primary.reported(ServedSlots.parse(slots, this.replication.readConfirmsUntil(sentAt))));
	}

	/**
	 * Returns the bucket that represents all buckets of the same primary.
	 */
	public int representative(int bucket) {
		Primary primary = of(bucket);
		return (primary != null) ? this.known.getOrDefault(primary, bucket) : bucket;
	}

	/**
	 * Returns one bucket of each primary that was not verified just now.
	 */
	public List<Integer> bucketsToVisit(long now) {
		List<Integer> due = new ArrayList<>();
		this.known.forEach((primary, bucket) -> {
			if (!primary.isTrusted(now)) {
				due.add(bucket);
			}
		});
		return due;
	}

	/**
	 * Returns how many replicas must acknowledge a grant in a bucket.
	 */
	public int demandedReplicas(int bucket) {
		Primary primary = of(bucket);
		if (primary != null || this.known.isEmpty()) {
			return this.replication.demanded(primary);
		}
		return this.known.keySet().stream().mapToInt(this.replication::demanded).max().orElse(0);
	}

	/**
	 * Records that a script has found the server as its view described it.
	 */
	public void confirmed(int bucket, View view, long sentAt, long receivedAt) {
		Primary primary = view.primary();
		Bucket current = view.verifies() ? this.buckets.get(bucket) : null;
		if (primary != null && current != null && current.primary() == primary) {
			this.buckets.compareAndSet(bucket, current, verifiedBucket(primary, sentAt));
			primary.verified(sentAt, receivedAt);
			this.replication.probeIfDue(primary, bucket);
		}
	}

	/**
	 * Makes the next call verify the server, because it may have been replaced.
	 */
	public void distrust(int bucket) {
		Primary primary = of(bucket);
		if (primary != null) {
			primary.distrust();
		}
	}

	/**
	 * Records that a script has not accepted the trust in a primary.
	 */
	public void distrusted(View view, long serverTime, long sentAt, long receivedAt) {
		Primary primary = view.primary();
		if (primary != null) {
			primary.clock().observe(serverTime, sentAt, receivedAt);
			primary.distrust();
		}
	}

	/**
	 * Applies a report.
	 * @return completes when it is known whether acquisitions can wait for replicas
	 */
	public CompletableFuture<?> reported(int bucket, ServerReport report, long sentAt, long receivedAt) {
		Primary primary = register(bucket, report, sentAt, receivedAt);
		if (report.pause().isZero()) {
			primary.verified(sentAt, receivedAt);
		}
		else {
			primary.distrust();
		}
		return this.replication.probeIfDue(primary, bucket);
	}

	private synchronized Primary register(int bucket, ServerReport report, long sentAt, long receivedAt) {
		Primary former = of(bucket);
		Primary primary = find(report.id()).orElseGet(() -> new Primary(report));
		boolean isNew = !this.known.containsKey(primary);
		if (!this.starting && !report.evictionPolicy().equals(primary.evictionPolicy())) {
			this.eviction.changed(report.evictionPolicy());
		}
		primary.reported(report, sentAt, receivedAt);
		this.buckets.set(bucket, verifiedBucket(primary, sentAt));
		if (primary != former) {
			this.known = firstBuckets();
		}
		if (isNew && former != null) {
			this.lastReplaced = former.id();
		}
		boolean beginsToEvict = this.eviction.reported(report.evictionPolicy());
		if ((isNew || beginsToEvict) && !this.starting) {
			this.changes.incrementAndGet();
		}
		if (isNew && !this.starting && !report.pause().isZero()) {
			logger.info("Redis at {} has a new or restarted primary. It grants no lock for {} ms, while holders restore"
					+ " their locks.", this.address, report.pause().toMillis());
		}
		return primary;
	}

	private Optional<Primary> find(String id) {
		return this.known.keySet().stream().filter((candidate) -> candidate.id().equals(id)).findFirst();
	}

	private Bucket verifiedBucket(Primary primary, long sentAt) {
		return new Bucket(primary, sentAt, this.replication.readConfirmsUntil(sentAt));
	}

	private Map<Primary, Integer> firstBuckets() {
		Map<Primary, Integer> first = new LinkedHashMap<>();
		for (int bucket = 0; bucket < this.buckets.length(); bucket++) {
			Primary primary = of(bucket);
			if (primary != null) {
				first.putIfAbsent(primary, bucket);
			}
		}
		return first;
	}

	record Bucket(Primary primary, long verifiedAt, long confirmedUntil) {
	}

}
