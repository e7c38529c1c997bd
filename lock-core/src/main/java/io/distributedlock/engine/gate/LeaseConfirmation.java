package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockStoreException;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.spi.internal.ConfirmingStore;
import org.jspecify.annotations.Nullable;

/**
 * Waits until a {@link ConfirmingStore} has confirmed a lease, or the lease has ended
 * (rule E15).
 * <p>
 * Each poll schedules the next one, so only one thread at a time uses the request. A
 * reply only completes the result, which is safe on any thread.
 */
final class LeaseConfirmation {

	static final long POLL_INTERVAL = Duration.ofMillis(100).toNanos();

	private final LeaseHandle lease;

	private final EngineContext context;

	/** Renewals can keep a lease although every confirmation arrives too late. */
	private final long giveUpAt;

	private final CompletableFuture<@Nullable Void> result = new CompletableFuture<>();

	private CompletableFuture<?> request = CompletableFuture.completedFuture(true);

	private LeaseConfirmation(LeaseHandle lease) {
		this.lease = lease;
		this.context = lease.gate().context();
		long now = this.context.clock().now();
		Grant grant = lease.hold.grant;
		this.giveUpAt = Clock.plus(now, Math.max(grant.remaining(now), grant.ttl));
	}

	static boolean isNeeded(LeaseHandle lease) {
		Grant grant = lease.hold.grant;
		return !grant.local && grant.gate.calls().store() instanceof ConfirmingStore store
				&& !store.isConfirmed(grant.attempt()) && lease.isHeld();
	}

	static CompletableFuture<?> of(LeaseHandle lease) {
		LeaseConfirmation confirmation = new LeaseConfirmation(lease);
		confirmation.poll();
		return confirmation.result;
	}

	private void poll() {
		if (completeIfSettled()) {
			return;
		}
		if (this.context.clock().now() >= this.giveUpAt || this.context.timers().isClosed()) {
			this.result.completeExceptionally(unconfirmed());
			return;
		}
		if (this.request.isDone()) {
			Grant grant = this.lease.hold.grant;
			ConfirmingStore store = (ConfirmingStore) grant.gate.calls().store();
			this.request = store.requestConfirmation(grant.attempt()).toCompletableFuture();
			this.request.thenRun(this::completeIfSettled);
		}
		this.context.timers().scheduleAwaited(this::poll, POLL_INTERVAL);
	}

	private boolean completeIfSettled() {
		if (!isNeeded(this.lease)) {
			this.result.complete(null);
		}
		return this.result.isDone();
	}

	private LockStoreException unconfirmed() {
		return new LockStoreException(this.lease.key(),
				"Lock '" + this.lease.key().toDisplayString()
						+ "': the transaction was rolled back, because the store '" + this.lease.store()
						+ "' did not confirm the lock in time."
						+ " Check the availability and the latency of the store, and retry.",
				null);
	}

}
