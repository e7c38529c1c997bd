package io.distributedlock.engine.acquire;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockException;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.concurrent.Futures;
import io.distributedlock.engine.deadlock.LongWait;
import io.distributedlock.engine.gate.KeyGate;
import io.distributedlock.engine.gate.LeaseHandle;
import io.distributedlock.engine.gate.Refusals;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.engine.gate.Waiter;
import io.distributedlock.engine.settings.Profile;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.hook.Internals;
import org.jspecify.annotations.Nullable;

/**
 * One acquisition that blocks nobody. The gate decides the fate of the {@link Waiter};
 * what the caller sees follows on a thread of the context.
 * <p>
 * Whoever has the result can cancel it at any moment, or complete it otherwise, such as
 * by {@link CompletableFuture#orTimeout}. Either the waiter is cancelled first, then the
 * gate never grants it; or the grant came first, then completing the result fails and the
 * lease is released (rule E13).
 */
public final class AsyncAcquire {

	private final AcquireContext context;

	private final StoreGates gates;

	private final LockRequest request;

	private final Profile profile;

	private final LockOwner owner;

	private final CompletableFuture<LeaseHandle> fate = new CompletableFuture<>();

	private final CompletableFuture<Lease> result;

	private final Waiter waiter;

	private volatile @Nullable Future<?> timeout;

	private volatile boolean waiting;

	private volatile @Nullable Future<?> suspicion;

	private volatile @Nullable LongWait suspected;

	public AsyncAcquire(AcquireContext context, StoreGates gates, LockRequest request, Profile profile) {
		this.context = context;
		this.gates = gates;
		this.request = request;
		this.profile = profile;
		this.result = new CompletableFuture<>();
		LockOwner bound = LockContext.boundOwner();
		LockOwner given = (request.owner() != null || bound == null) ? request.owner()
				: Internals.ACCESS.forCall(bound, "async");
		this.owner = (given != null) ? given : LockOwner.create("async");
		this.waiter = waiter(given != null, context.clock().now());
	}

	/** Creates a retry that has the same deadline and completes the same result. */
	private AsyncAcquire(AsyncAcquire previous) {
		this.context = previous.context;
		this.gates = previous.gates;
		this.request = previous.request;
		this.profile = previous.profile;
		this.result = previous.result;
		this.owner = previous.owner;
		this.waiter = waiter(previous.waiter.sharesOwner(), previous.waiter.enteredAt());
	}

	private Waiter waiter(boolean sharesOwner, long enteredAt) {
		return Waiter.asynchronous(this.owner, sharesOwner, this.profile, enteredAt,
				this.context.options().lastAnswer(this.profile.ttl()), this.fate);
	}

	private boolean admitted() {
		return this.context.admits(this.gates, this.request.key(), this.owner);
	}

	public CompletableFuture<Lease> start() {
		if (admitted()) {
			enter();
		}
		else {
			this.fate.completeExceptionally(refusal(Reason.SHUTTING_DOWN));
		}
		this.fate.whenCompleteAsync(this::decided, this.context.callbacks());
		return this.result;
	}

	private void enter() {
		KeyGate gate = this.gates.enter(this.request.key(), this.waiter);
		if (this.waiter.isWaiting()) {
			this.waiting = true;
			this.gates.waitBegan();
			this.context.listeners().notify((listener) -> listener.onWaiting(this.request.key(), this.gates.name()));
			// The gate itself refuses a caller that does not wait; this is for its
			// silence.
			long end = this.profile.waits() ? this.waiter.deadline() : this.waiter.limit();
			this.timeout = this.context.timers().schedule(() -> timedOut(gate), end - this.context.clock().now());
			long suspicious = this.context.deadlocks().suspiciousAt(this.waiter);
			if (suspicious != Clock.NEVER) {
				this.suspicion = this.context.timers()
					.schedule(() -> suspect(gate), suspicious - this.context.clock().now());
			}
			if (!admitted() && this.waiter.cancel()) {
				gate.left(this.waiter);
				this.fate.completeExceptionally(refusal(Reason.SHUTTING_DOWN));
			}
		}
		this.result.whenComplete((lease, thrown) -> {
			// Who waits still has a result only if somebody else has completed it.
			if (this.waiter.cancel()) {
				gate.left(this.waiter);
				this.fate.cancel(false);
			}
		});
	}

	private void suspect(KeyGate gate) {
		if (this.waiter.isWaiting()) {
			LongWait wait = this.context.deadlocks().suspect(this.gates, gate, this.waiter);
			this.suspected = wait;
			// Its end may have come between the two.
			if (!this.waiter.isWaiting()) {
				this.context.deadlocks().ended(wait);
			}
		}
	}

	private void trustAgain() {
		Future<?> pending = this.suspicion;
		if (pending != null) {
			pending.cancel(false);
		}
		LongWait wait = this.suspected;
		if (wait != null) {
			this.context.deadlocks().ended(wait);
		}
	}

	private void timedOut(KeyGate gate) {
		if (!this.waiter.isWaiting()) {
			return;
		}
		LockException failure = gate.timedOut(this.waiter);
		if (failure != null) {
			this.fate.completeExceptionally(failure);
		}
		else if (this.waiter.isWaiting()) {
			// No answer yet: a refusal may come at any moment until the limit.
			long now = this.context.clock().now();
			long next = Math.max(now + 5_000_000, this.gates.calls().answers().pauseEnd());
			this.timeout = this.context.timers().schedule(() -> timedOut(gate), next - now);
		}
	}

	private void decided(@Nullable LeaseHandle lease, @Nullable Throwable thrown) {
		Future<?> pending = this.timeout;
		if (pending != null) {
			pending.cancel(false);
		}
		trustAgain();
		if ((this.waiting && this.waiter.isBusy()) || this.waiter.hasWaitedForGrant()) {
			this.context.hasWaited(this.request.key(), this.gates, this.waiter.enteredAt());
		}
		if (this.waiting) {
			this.gates.waitEnded();
			this.context.listeners()
				.notify((listener) -> listener.onWaitingEnded(this.request.key(), this.gates.name()));
		}
		if (this.waiter.mustRetry()) {
			retry();
			return;
		}
		Duration waited = Duration.ofNanos(this.context.clock().now() - this.waiter.enteredAt());
		LockLostException lost = this.gates.lostBefore(this.request.key(), this.waiter);
		if (lease != null && lost != null) {
			lease.discard()
				.whenCompleteAsync((given, never) -> this.result.completeExceptionally(lost), this.context.callbacks());
			return;
		}
		if (lease != null) {
			granted(lease, waited);
			return;
		}
		Throwable failure = Futures.cause((thrown != null) ? thrown : new IllegalStateException("No lease"));
		if (lost != null && AcquireContext.isContention(failure)) {
			failure = lost;
		}
		this.context.tellOfFailure(this.request.key(), this.gates.name(), failure, waited);
		this.result.completeExceptionally(failure);
	}

	private void retry() {
		try {
			new AsyncAcquire(this).start();
		}
		catch (RuntimeException ex) {
			this.result.completeExceptionally(ex);
		}
	}

	private void granted(LeaseHandle lease, Duration waited) {
		lease.open();
		if (!lease.isNested()) {
			this.context.listeners().acquired(lease, waited);
			complete(lease);
		}
		else if (!lease.wantsLonger(this.profile)) {
			complete(lease);
		}
		else {
			lease.lengthen(this.profile.storeTtl()).whenCompleteAsync((done, thrown) -> {
				if (thrown == null) {
					complete(lease);
				}
				else {
					lease.cancelMinHold();
					lease.releaseAsync();
					this.result.completeExceptionally(Futures.cause(thrown));
				}
			}, this.context.callbacks());
		}
	}

	private void complete(LeaseHandle lease) {
		if (!this.result.complete(lease)) {
			lease.cancelMinHold();
			lease.releaseAsync();
		}
	}

	private LockNotAcquiredException refusal(Reason reason) {
		return Refusals.refused(this.request.key(), reason, Duration.ZERO);
	}

}
