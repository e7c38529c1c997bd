package io.distributedlock.store.redis.primary;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;

import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows the primary of each bucket, and adapts the scripts to it (rules R18 and R19).
 * <p>
 * The server decides about every pause and every restoration, and rejects a call whose
 * {@link View} is outdated. Outdated knowledge here therefore costs a round trip. Reports
 * are applied under the monitor, and calls read the result without a lock.
 */
public final class Primaries {

	private static final Logger logger = LoggerFactory.getLogger(Primaries.class);

	/** Limits the trust after a slot has moved, if scripts cannot identify the node. */
	private static final long BUCKET_TRUST = Duration.ofSeconds(10).toNanos();

	private final RedisDialect dialect;

	private final String address;

	private final String instanceId;

	private final Replication replication;

	private final AtomicReferenceArray<@Nullable Bucket> buckets;

	private final AtomicBoolean identifiable;

	private final AtomicInteger changes = new AtomicInteger();

	/** The distinct primaries of all buckets, each with its first bucket. */
	private volatile Map<Primary, Integer> known = Map.of();

	private volatile String lastReplaced = "";

	private volatile boolean starting = true;

	/** Never reset, because a release that ignored the copies would leave one behind. */
	private volatile boolean evicting;

	public Primaries(RedisDialect dialect, String address, String instanceId, Replication replication) {
		this.dialect = dialect;
		this.address = address;
		this.instanceId = instanceId;
		this.replication = replication;
		this.buckets = new AtomicReferenceArray<>(dialect.layout().buckets());
		this.identifiable = new AtomicBoolean(true);
	}

	public RedisDialect dialect() {
		return this.dialect;
	}

	public Replication replication() {
		return this.replication;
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
	 * Returns whether a {@code maxmemory-policy} can evict locks despite their copies.
	 */
	public boolean evictsLocks(String policy) {
		return areIdentifiable() ? policy.startsWith("allkeys-") : !policy.equals("noeviction");
	}

	public boolean keepsCopies() {
		return this.evicting;
	}

	/**
	 * Ends the startup. From now on, an unknown primary may have lost locks.
	 */
	public void started() {
		this.starting = false;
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

	public @Nullable Primary of(int bucket) {
		Bucket current = this.buckets.get(bucket);
		return (current != null) ? current.primary() : null;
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
	 * Returns whether the primary of a bucket has had a replica that no longer
	 * acknowledges its writes.
	 */
	public boolean hasLostReplicas(int bucket) {
		Primary primary = of(bucket);
		return primary != null && this.replication.hasLostReplicas(primary);
	}

	/**
	 * Returns the view for a call that can create a holder, or null if none is needed.
	 * @param mustVerify whether a recent verification is not sufficient
	 */
	public @Nullable View view(int bucket, long now, boolean mustVerify) {
		if (!areIdentifiable()) {
			return null;
		}
		Bucket current = this.buckets.get(bucket);
		if (current == null) {
			return new View(null, Ascii.bytes("0 " + knowledge()), true);
		}
		Primary primary = current.primary();
		View trusted = (!mustVerify && now - current.verifiedAt() < BUCKET_TRUST) ? primary.trusted(now) : null;
		return (trusted != null) ? trusted
				: new View(primary, Ascii.bytes("0" + primary.view() + ' ' + knowledge()), true);
	}

	private String knowledge() {
		Map<Primary, Integer> current = this.known;
		StringBuilder text = new StringBuilder((this.starting || current.isEmpty()) ? "s" : "r");
		current.keySet()
			.forEach((primary) -> text.append(primary.id()).append('=').append(primary.pauseEnd()).append(','));
		return text.toString();
	}

	/**
	 * Adds the keys and arguments that the server requires, and selects the text.
	 */
	public ScriptText complete(LockScript script, int bucket, @Nullable View view, List<byte[]> keys,
			List<byte[]> arguments) {
		this.dialect.complete(script, bucket, keys);
		if (view != null || script == LockScript.RECOVER) {
			keys.add(this.dialect.layout().server(bucket));
			arguments.add((view != null) ? view.argument() : Ascii.bytes(knowledge()));
		}
		boolean copies = this.evicting;
		if (copies) {
			this.dialect.addCopies(script, bucket, this.instanceId, keys, arguments);
		}
		return script.text(this.dialect.clock(), view != null, copies);
	}

	/**
	 * Records that a script has found the server as its view described it.
	 */
	public void confirmed(int bucket, View view, long sentAt, long receivedAt) {
		Primary primary = view.primary();
		Bucket current = view.verifies() ? this.buckets.get(bucket) : null;
		if (primary != null && current != null && current.primary() == primary) {
			this.buckets.compareAndSet(bucket, current, new Bucket(primary, sentAt));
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
		Primary primary = this.known.keySet()
			.stream()
			.filter((candidate) -> candidate.id().equals(report.id()))
			.findFirst()
			.orElseGet(() -> new Primary(report));
		boolean isNew = !this.known.containsKey(primary);
		primary.reported(report, sentAt, receivedAt);
		this.buckets.set(bucket, new Bucket(primary, sentAt));
		if (primary != former) {
			this.known = firstBuckets();
		}
		if (isNew && former != null) {
			this.lastReplaced = former.id();
		}
		boolean beginsToEvict = !this.evicting && !report.evictionPolicy().isEmpty();
		this.evicting |= beginsToEvict;
		if ((isNew || beginsToEvict) && !this.starting) {
			this.changes.incrementAndGet();
		}
		if (isNew && !this.starting && !report.pause().isZero()) {
			logger.info("Redis at {} has a new or restarted primary. It grants no lock for {} ms, while holders restore"
					+ " their locks.", this.address, report.pause().toMillis());
		}
		return primary;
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

	private record Bucket(Primary primary, long verifiedAt) {
	}

}
