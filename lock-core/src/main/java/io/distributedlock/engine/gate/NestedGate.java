package io.distributedlock.engine.gate;

import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LossReason;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * The wait queue of callers that may re-enter a hold but conflict with another call that
 * has re-entered it (rule E19). This gate has no grant and never contacts the store: the
 * leases that it grants belong to the gate of the hold.
 * <p>
 * A caller leaves the queue in one of three ways. It receives a nested lease when
 * {@link Hold#conflict} finds none. It is told to {@linkplain Waiter#mustRetry retry}
 * when its enclosing lease is closed or lost, or when it wants to write and the hold is
 * downgraded. Or it cancels its own wait.
 * <p>
 * No wake-up is missed. All gates of a key share one mutex, so a caller is queued in the
 * same step that finds the conflict. A conflict ends only when a lease is closed, the
 * hold is lost, or a keep period expires, and {@link #advance} follows each of these.
 */
final class NestedGate extends KeyGate {

	private final GateId id;

	/** The callers in the order of arrival, each with the hold that it re-enters. */
	private final Map<Waiter, Hold> line = new LinkedHashMap<>();

	NestedGate(StoreGates gates, LockKey key, GateId id) {
		super(gates, key);
		this.id = id;
	}

	/** Queues a caller, or rejects it if it does not wait. Called under the mutex. */
	void queueUp(Waiter waiter, Hold hold, Effects effects) {
		waiter.busy = true;
		this.line.put(waiter, hold);
		if (!waiter.waits()) {
			refuse(waiter, effects, busy(waiter));
		}
		advance(effects);
	}

	/** Decides again about every waiting caller. Called under the mutex. */
	void advance(Effects effects) {
		long now = now();
		long keepEnd = Clock.NEVER;
		Iterator<Map.Entry<Waiter, Hold>> entries = this.line.entrySet().iterator();
		while (entries.hasNext()) {
			Map.Entry<Waiter, Hold> entry = entries.next();
			NestedLease kept = entry.getValue().keptAgainst(entry.getKey(), now);
			if (decide(entry.getKey(), entry.getValue(), now, effects)) {
				entries.remove();
			}
			else if (kept != null) {
				keepEnd = Math.min(keepEnd, kept.keepEnd);
			}
		}
		if (keepEnd != Clock.NEVER) {
			later(keepEnd - now, this::advance);
		}
		dieIfIdle();
	}

	/** Returns true if the caller leaves the queue. */
	private boolean decide(Waiter waiter, Hold hold, long now, Effects effects) {
		if (!waiter.isWaiting()) {
			return true;
		}
		if (!hold.grant.gate.mayReenter(hold, waiter, now)) {
			waiter.mustRetry = true;
			refuse(waiter, effects, busy(waiter));
			return true;
		}
		if (hold.conflict(waiter, now) == null) {
			nest(hold, waiter, effects);
			return true;
		}
		return false;
	}

	@Override
	protected void dieIfIdle() {
		if (this.line.isEmpty()) {
			die();
		}
	}

	@Override
	public void left(Waiter waiter) {
		transition((effects) -> {
			this.line.remove(waiter);
			dieIfIdle();
		});
	}

	@Override
	protected LockNotAcquiredException refusal(Reason reason, Waiter waiter) {
		Hold hold = this.line.get(waiter);
		LeaseHandle conflict = (hold != null) ? hold.conflict(waiter, now()) : null;
		if (conflict instanceof NestedLease nested && nested.isKept()) {
			return refusal(reason, waiter, Refusals.kept(nested.keepEnd - now()));
		}
		return refusal(reason, waiter, (conflict != null) ? Refusals.reenteredBy(conflict.owner()) : Obstacle.UNKNOWN);
	}

	@Override
	protected boolean isAnswered(Waiter waiter) {
		return true;
	}

	@Override
	protected @Nullable StoreException outage(Waiter waiter) {
		return null;
	}

	@Override
	public void shutDown() {
		// The enclosing calls cannot finish unless these callers get their turn.
	}

	@Override
	protected int waiters() {
		return this.line.size();
	}

	@Override
	protected @Nullable Waiter firstWaiter() {
		return this.line.isEmpty() ? null : this.line.keySet().iterator().next();
	}

	@Override
	protected void leaveRegistry() {
		this.gates.remove(this.id, this);
	}

	// ---- Grants and leases, of which this gate has none

	@Override
	protected void takeIn(Waiter waiter, Effects effects) {
		throw new IllegalStateException("Callers reach this gate through the gate of their hold");
	}

	@Override
	protected Closing close(LeaseHandle lease, Effects effects) {
		throw new IllegalStateException("Leases are closed at the gate of their hold");
	}

	@Override
	protected Collection<Hold> holds() {
		return List.of();
	}

	@Override
	protected boolean isSettled() {
		return true;
	}

	@Override
	void signalled(@Nullable AttemptId signalled) {
	}

	@Override
	void revoked(AttemptId revoked, LossReason reason) {
	}

	@Override
	void lost(Grant lost, LossReason reason) {
	}

}
