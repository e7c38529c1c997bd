package io.distributedlock.store.redis.primary;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.replica.ReplicaProbe;
import io.distributedlock.store.redis.replica.ReplicaRule;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how many replicas a grant waits for, and whether it counts afterwards (rule
 * R9). By default, {@code WAIT} is used only after a trial has succeeded, because a proxy
 * can close the connection for a command that it does not know.
 */
public final class Replication {

	private static final Logger logger = LoggerFactory.getLogger(Replication.class);

	private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);

	private static final Duration INTERVAL_AFTER_REJECTION = Duration.ofMinutes(1);

	/** The first probe also creates a client and opens a connection. */
	private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(10);

	private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(true);

	private final ReplicaRule rule;

	private final RedisTransport transport;

	private final RedisDialect dialect;

	private final PrimaryTracker sentinels;

	private final @Nullable String obstacle;

	private final AtomicBoolean warned = new AtomicBoolean();

	private volatile CompletableFuture<?> trial = DONE;

	private volatile Wait wait = Wait.UNTESTED;

	/**
	 * Creates an instance.
	 * @param obstacle why the client cannot send {@code WAIT}, or null if it can
	 */
	public Replication(ReplicaRule rule, RedisTransport transport, RedisDialect dialect, PrimaryTracker sentinels,
			@Nullable String obstacle) {
		this.rule = rule;
		this.transport = transport;
		this.dialect = dialect;
		this.sentinels = sentinels;
		this.obstacle = obstacle;
	}

	public ReplicaRule rule() {
		return this.rule;
	}

	/**
	 * Returns how many of the given number of replicas an acquisition waits for.
	 */
	public int demandedOf(int replicas) {
		if (!this.rule.followsOnlineReplicas()) {
			return this.rule.replicas();
		}
		return (this.wait == Wait.WORKS) ? replicas : 0;
	}

	int demanded(@Nullable Primary primary) {
		return demandedOf((primary != null) ? primary.replicas().awaited() : 0);
	}

	/**
	 * Processes a reply to {@code WAIT} that reports too few replicas.
	 * @return why the grant does not count, or null if it does
	 */
	public @Nullable StoreException timedOut(@Nullable Primary primary, int acknowledged) {
		if (!this.rule.followsOnlineReplicas()) {
			return this.rule.tooFew(acknowledged, this.transport.address());
		}
		if (primary != null) {
			primary.replicas().timedOut(acknowledged);
		}
		return null;
	}

	/**
	 * Processes an error of {@code WAIT}.
	 * @return why the grant does not count, or null if it does
	 */
	public @Nullable StoreException failed(Throwable error) {
		if (this.rule.followsOnlineReplicas() && isRejection(error)) {
			unavailable(error);
			return null;
		}
		if (this.transport.cluster() && RedisErrors.of(error) == RedisErrors.READONLY) {
			// A failover has ended the wait. The caller repeats its attempt on the
			// successor.
			return StoreFailures.asOutcomeUnknown(RedisErrors.paused(Duration.ZERO, this.transport.address()));
		}
		return RedisErrors.unacknowledged(error, this.transport.address());
	}

	private boolean needsSentinels(@Nullable Primary primary) {
		return primary != null && this.rule.followsOnlineReplicas()
				&& primary.replicas().hasLostReplicas(this.sentinels.replicas());
	}

	/**
	 * A primary that has lost replicas may be cut off from them, and may have a
	 * successor.
	 * @return why no grant of the primary counts now, or null if they do
	 */
	public @Nullable StoreException objection(@Nullable Primary primary) {
		if (!needsSentinels(primary) || this.sentinels.isConfirmed(System.nanoTime())) {
			return null;
		}
		return StoreFailures.outcomeUnknownRetryable("The Redis primary has lost replicas, and no majority of the"
				+ " Sentinels in spring.data.redis.sentinel.nodes confirms it, so another server may have replaced it."
				+ " Restore the connection to the Sentinels or the replicas. List exactly the existing Sentinels in"
				+ " that property, and run SENTINEL RESET on each Sentinel if a replica was removed. [server "
				+ this.transport.address() + "]", null);
	}

	/**
	 * Returns until when a grant that counts proves that no successor has granted the
	 * lock.
	 */
	public long grantConfirmsUntil(@Nullable Primary primary, long sentAt) {
		return needsSentinels(primary) ? readConfirmsUntil(sentAt)
				: sentAt + PrimaryTracker.CONFIRMATION_VALIDITY.toNanos();
	}

	/**
	 * Returns the same for a reply that no replica has acknowledged.
	 */
	public long readConfirmsUntil(long sentAt) {
		return this.sentinels.confirmedUntil(sentAt);
	}

	/**
	 * Tests {@code WAIT}, or finds out whether replicas that have timed out acknowledge
	 * again. No caller waits for such a replica.
	 * @return completes when the first trial of {@code WAIT} has ended
	 */
	CompletableFuture<?> probeIfDue(Primary primary, int bucket) {
		int online = primary.replicas().online();
		if (!this.rule.followsOnlineReplicas() || demanded(primary) == online) {
			return DONE;
		}
		if (this.obstacle != null) {
			warn(this.obstacle);
			return DONE;
		}
		Wait before = this.wait;
		if (primary.claimProbe(System.nanoTime(),
				(before == Wait.REJECTED) ? INTERVAL_AFTER_REJECTION : PROBE_INTERVAL)) {
			CompletableFuture<?> probe = probe(primary, bucket, (before == Wait.WORKS) ? online : 0);
			if (before == Wait.UNTESTED) {
				this.trial = probe;
			}
		}
		return this.trial;
	}

	/**
	 * Returns the first trial of {@code WAIT}, which never completes exceptionally.
	 */
	public CompletableFuture<?> trial() {
		return this.trial;
	}

	private CompletableFuture<?> probe(Primary primary, int bucket, int replicas) {
		// A replica that barely meets the timeout would soon miss it again.
		Duration patience = this.rule.timeout().multipliedBy(3).dividedBy(4);
		ReplicaProbe probe = new ReplicaProbe(replicas, patience, System.nanoTime() + PROBE_TIMEOUT.toNanos());
		try {
			this.transport.runAndWait(this.dialect.text(LockScript.REPLICATE), true,
					List.of(this.dialect.layout().server(bucket)), List.of(), probe);
		}
		catch (RuntimeException ex) {
			probe.unknown(ex);
		}
		return probe.acknowledged()
			.orTimeout(PROBE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
			.handle((acknowledged, error) -> {
				if (acknowledged != null) {
					this.wait = Wait.WORKS;
					primary.replicas().probed(Math.min(replicas, acknowledged));
				}
				else if (this.wait != Wait.WORKS) {
					unavailable(error);
				}
				return true;
			});
	}

	private static boolean isRejection(Throwable error) {
		RedisErrors kind = RedisErrors.of(error);
		return kind.isAnswer() && !kind.isRetryable();
	}

	private void unavailable(Throwable error) {
		this.wait = isRejection(error) ? Wait.REJECTED : Wait.FAILED;
		warn("WAIT has failed (" + error.getMessage() + "). If the Redis user lacks the permission, grant +wait");
	}

	private void warn(String reason) {
		if (!this.warned.getAndSet(true)) {
			logger.warn(
					"Acquisitions do not wait for the replicas of Redis at {}, so a failover can lose kept keys,"
							+ " detached locks, and the locks of a holder that is paused. {}.",
					this.transport.address(), reason);
		}
	}

	private enum Wait {

		UNTESTED, WORKS, FAILED, REJECTED

	}

}
