package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Gatherers;

import io.distributedlock.LockStoreException;
import io.distributedlock.LossReason;
import io.distributedlock.engine.store.StoreCalls;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.SharedPool;
import org.jspecify.annotations.Nullable;

/**
 * Stores the periods of {@code keepFor} before a commit, so that they survive a crash
 * (rule E10). Each record is renewed until the end of its period, and no later renewal
 * shortens it. The deadline of the lease and its renewals remain as they are.
 * <p>
 * A round begins only after all replies of the previous one, so rounds never overlap.
 */
final class PeriodStorage {

	static final long RETRY_INTERVAL = Duration.ofMillis(50).toNanos();

	static final int BATCH_SIZE = 512;

	private final List<LeaseHandle> leases;

	private final EngineContext context;

	private final long startedAt;

	private final CompletableFuture<@Nullable Void> result = new CompletableFuture<>();

	private final Map<LeaseHandle, StoreException> failures = new ConcurrentHashMap<>();

	private PeriodStorage(List<LeaseHandle> leases) {
		this.leases = leases;
		this.context = leases.getFirst().context();
		this.startedAt = this.context.clock().now();
	}

	static boolean isNeeded(LeaseHandle lease) {
		Grant grant = lease.hold.grant;
		return lease.periodRequired && !grant.local && end(lease) > Math.max(grant.deadline(), grant.periodEnd)
				&& lease.isHeld();
	}

	private static long end(LeaseHandle lease) {
		return Clock.plus(lease.hold.startedAt, lease.asked.keepFor());
	}

	static CompletableFuture<?> of(List<LeaseHandle> leases) {
		PeriodStorage storage = new PeriodStorage(leases);
		storage.beginRound();
		return storage.result;
	}

	private void beginRound() {
		Map<Destination, List<Renewal>> renewals = new LinkedHashMap<>();
		for (LeaseHandle lease : this.leases) {
			Grant grant = lease.hold.grant;
			// A lease with another renewal in flight waits for the next round (rule E18).
			if (isNeeded(lease) && grant.beginTtlCommand()) {
				renewals
					.computeIfAbsent(new Destination(grant.gate.calls(), grant.gate.isShared()),
							(_) -> new ArrayList<>())
					.add(new Renewal(lease, grant));
			}
		}
		List<CompletableFuture<?>> replies = new ArrayList<>();
		renewals.forEach((destination, all) -> all.stream()
			.gather(Gatherers.windowFixed(BATCH_SIZE))
			.forEach((batch) -> replies.add(send(destination, batch))));
		CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new)).whenComplete((_, _) -> endRound());
	}

	private CompletableFuture<?> send(Destination destination, List<Renewal> batch) {
		List<RenewCommand> commands = batch.stream().map(Renewal::begin).toList();
		return destination.store().renew(destination.shared(), commands).whenComplete((replies, thrown) -> {
			for (int i = 0; i < batch.size(); i++) {
				apply(batch.get(i), (replies != null && replies.size() == batch.size()) ? replies.get(i)
						: new RenewReply.Failed(destination.store().failure(thrown)));
			}
		}).toCompletableFuture();
	}

	private void apply(Renewal renewal, RenewReply reply) {
		Grant grant = renewal.grant();
		switch (reply) {
			case RenewReply.Renewed _ -> grant.periodEnd = Math.max(grant.periodEnd, end(renewal.lease()));
			case RenewReply.NotOwner _ -> grant.gate.lost(grant, LossReason.NOT_OWNER);
			case RenewReply.Failed failed -> this.failures.put(renewal.lease(), failed.cause());
		}
		grant.endTtlCommand();
	}

	private void endRound() {
		LeaseHandle lacking = this.leases.stream().filter(PeriodStorage::isNeeded).findFirst().orElse(null);
		if (lacking == null) {
			this.result.complete(null);
			return;
		}
		StoreException failure = this.failures.get(lacking);
		if (failure != null && !failure.isRetryable() || this.context.timers().isClosed()
				|| this.context.clock().now() - this.startedAt >= lacking.hold.terms().ttl()) {
			this.result.completeExceptionally(new LockStoreException(lacking.key(),
					"Lock '" + lacking.key().toDisplayString()
							+ "': the transaction was rolled back, because the store '" + lacking.store()
							+ "' did not record the period of keepFor. Check the availability and the latency"
							+ " of the store, and retry." + (lacking.lacksReserve() ? " " + SharedPool.ADVICE : ""),
					failure));
		}
		else {
			this.context.timers().scheduleAwaited(this::beginRound, RETRY_INTERVAL);
		}
	}

	private record Destination(StoreCalls store, boolean shared) {
	}

	private record Renewal(LeaseHandle lease, Grant grant) {

		RenewCommand begin() {
			long now = this.lease.now();
			long leaseTtl = this.lease.hold.terms().ttl();
			long ttl = Math.max(end(this.lease) - now, leaseTtl);
			this.grant.sendingTtlCommand(ttl, now);
			return new RenewCommand(this.grant.gate.key, this.grant.attempt(), Duration.ofNanos(ttl),
					Duration.ofNanos(this.lease.context().options().commandTimeout(leaseTtl)));
		}

	}

}
