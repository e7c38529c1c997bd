package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import io.distributedlock.LockStoreException;
import io.distributedlock.LossReason;
import io.distributedlock.engine.settings.Profile;
import io.distributedlock.engine.store.StoreCalls;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;

/**
 * Makes the store keep a lease's grant for at least some time (rule E11): for
 * {@link io.distributedlock.Lease#extend}, and for a nested lease that asks for more than
 * the grant has left.
 */
final class LeaseExtension {

	/** How long to wait while another command sets the grant's ttl. */
	private static final long PAUSE = 1_000_000;

	private final LeaseHandle lease;

	private final EngineContext context;

	private final StoreCalls store;

	/** Completes when the extension is certain, or with the reason why it is not. */
	private final CompletableFuture<Void> result = new CompletableFuture<>();

	private final long giveUpAt;

	private LeaseExtension(LeaseHandle lease) {
		this.lease = lease;
		this.context = lease.gate().context();
		this.store = lease.gate().calls();
		this.giveUpAt = now() + this.context.options().commandTimeout();
	}

	/**
	 * Extends a lease.
	 * @return completes when that is certain, or with the reason why not
	 */
	static CompletableFuture<Void> of(LeaseHandle lease, long nanos) {
		long now = lease.gate().now();
		lease.hold.raiseFloor(Clock.plus(now, nanos));
		if (lease.hold.grant.remaining(now) >= nanos) {
			return CompletableFuture.completedFuture(null);
		}
		LeaseExtension extension = new LeaseExtension(lease);
		extension.send();
		return extension.result;
	}

	/**
	 * Extends the grant for a nested lease. One that is past its max-hold is not
	 * prolonged for it.
	 * @return completes when the lease may begin, or with the reason why not
	 */
	static CompletableFuture<Void> forNested(LeaseHandle nested, long nanos) {
		Hold hold = nested.hold;
		long now = nested.gate().now();
		boolean over = hold.terms().renew() && hold.isOverMaxHold(now)
				&& hold.grant.remaining(now) < nanos - Profile.drift(nanos);
		return over ? CompletableFuture.failedFuture(Refusals.pastMaxHold(nested)) : of(nested, nanos);
	}

	private long now() {
		return this.context.clock().now();
	}

	private void send() {
		Hold hold = this.lease.hold;
		Grant grant = hold.grant;
		long sentAt = now();
		if (!hold.isHeld(sentAt)) {
			refuse();
			return;
		}
		if (!grant.beginTtlCommand()) {
			if (sentAt < this.giveUpAt && !this.context.timers().isClosed()) {
				this.context.timers().scheduleAwaited(this::send, PAUSE);
			}
			else {
				this.result.completeExceptionally(failed(StoreFailures
					.outcomeUnknownRetryable("The store '" + this.store.name() + "' did not respond in time.", null)));
			}
			return;
		}
		if (hold.grant != grant || !hold.isHeld(now())) {
			// It has ended, or gone over to a share, before the right was ours.
			grant.endTtlCommand();
			send();
			return;
		}
		long ttl = grant.renewalTtl(hold, sentAt);
		grant.sendingTtlCommand(ttl, sentAt);
		RenewCommand command = new RenewCommand(grant.gate.key, grant.attempt(), Duration.ofNanos(ttl),
				Duration.ofNanos(this.context.options().commandTimeout(hold.terms().ttl())));
		CompletionStage<List<RenewReply>> answer = grant.local
				? CompletableFuture.completedFuture(List.of(RenewReply.RENEWED))
				: this.store.renew(grant.gate.isShared(), List.of(command));
		answer.whenComplete((replies, thrown) -> answered(grant, ttl, sentAt, (replies != null && !replies.isEmpty())
				? replies.get(0) : new RenewReply.Failed(this.store.failure(thrown))));
	}

	private void answered(Grant grant, long ttl, long sentAt, RenewReply reply) {
		boolean certain = grant.certain(ttl) == ttl;
		boolean prolonged = grant.endTtlCommand(Grant.Outcome.of(reply, null), ttl, sentAt, now());
		switch (reply) {
			case RenewReply.Renewed _ -> renewed(prolonged, certain);
			case RenewReply.NotOwner _ -> {
				grant.gate.lost(grant, LossReason.NOT_OWNER);
				refuse();
			}
			case RenewReply.Failed silent -> this.result.completeExceptionally(failed(silent.cause()));
		}
	}

	private void renewed(boolean prolonged, boolean certain) {
		if (!prolonged || !this.lease.hold.isHeld(now())) {
			refuse();
		}
		else if (certain) {
			this.result.complete(null);
		}
		else {
			this.result.completeExceptionally(
					failed(StoreFailures.outcomeUnknown("An earlier renewal received no response from the store '"
							+ this.store.name() + "' and may still be executed after the extension.", null)));
		}
	}

	/**
	 * The lease was closed or lost meanwhile. The grant may live on and serve the next
	 * caller.
	 */
	private void refuse() {
		Grant grant = this.lease.hold.grant;
		if (!grant.isAlive(now())) {
			grant.gate.lost(grant, LossReason.EXPIRED);
		}
		this.result
			.completeExceptionally((this.lease.hold.state == Hold.State.LOST) ? this.lease.lost() : this.lease.over());
	}

	private LockStoreException failed(StoreException cause) {
		return this.store.outage(this.lease.key(),
				"the lease could not be extended and is valid at most until its previous deadline", cause);
	}

}
