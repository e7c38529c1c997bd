package io.distributedlock.boot.autoconfigure.transaction;

import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockCallback;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.MultiLease;
import io.distributedlock.MultiLockCallback;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.hook.AcquisitionHook;
import io.distributedlock.hook.DeferrableLease.Deferral;
import io.distributedlock.hook.Executions;
import io.distributedlock.spring.connection.IdleConnections;
import io.distributedlock.spring.connection.WaitingConnections;
import io.distributedlock.spring.held.HeldLocks;
import io.distributedlock.spring.persistence.EarlierReads;
import io.distributedlock.spring.transaction.BlockingCall;
import io.distributedlock.spring.transaction.CallScope;
import io.distributedlock.spring.transaction.TransactionRule;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@link TransactionRule} of annotated methods to the callbacks and leases of
 * {@link LockTemplate}, and prepares the connections and sessions of each caller.
 */
public final class TransactionalExecutions implements Executions, AcquisitionHook {

	private final TransactionRule rule;

	private final @Nullable IdleConnections idle;

	private final WaitingConnections waiting = new WaitingConnections();

	private final Predicate<String> forgetting;

	/** Null if no lock needs it, because its creation makes Hibernate record loads. */
	private final @Nullable EarlierReads reads;

	/** Each can reject an acquisition with an exception. */
	private final List<Runnable> guards;

	public TransactionalExecutions(TransactionRule rule, DistributedLockProperties properties, List<Runnable> guards) {
		this.rule = rule;
		this.guards = guards;
		this.idle = properties.transaction().releaseIdleConnection() ? new IdleConnections() : null;
		boolean forget = properties.transaction().forgetEarlierReads();
		boolean byName = properties.locks().values().stream().anyMatch((lock) -> lock.forgetEarlierReads() != null);
		this.forgetting = (name) -> byName
				? properties.entryFor(name).map(DistributedLockProperties.Lock::forgetEarlierReads).orElse(forget)
				: forget;
		this.reads = (forget || byName) ? new EarlierReads() : null;
	}

	@Override
	public <T, E extends Exception> T execute(LockTemplate locks, LockRequest request, boolean keep,
			LockCallback<T, E> work) throws E {
		List<LockRequest> requests = List.of(request);
		CallScope scope = this.rule.enter(new BlockingCall("LockTemplate.execute", null, null, locks, requests,
				keep ? requests : List.of(), ((LockEngine) locks)::settings));
		Lease lease = locks.acquire(request);
		return scope.run(new HeldLocks.One(lease), () -> work.call(lease));
	}

	@Override
	public <T, E extends Exception> T executeAll(LockTemplate locks, List<LockRequest> requests, List<LockRequest> kept,
			MultiLockCallback<T, E> work) throws E {
		CallScope scope = this.rule.enter(new BlockingCall("LockTemplate.executeAll", null, null, locks, requests, kept,
				((LockEngine) locks)::settings));
		MultiLease leases = locks.acquireAll(requests);
		return scope.run(new HeldLocks.Several(leases, kept), () -> work.call(leases));
	}

	@Override
	public @Nullable Deferral acquiring(LockTemplate locks, List<LockRequest> requests) {
		return this.rule.acquiring(new BlockingCall("LockTemplate", null, null, locks, requests, List.of(),
				((LockEngine) locks)::settings));
	}

	@Override
	public void beforeAcquire() {
		this.guards.forEach(Runnable::run);
		if (this.idle != null) {
			this.idle.run();
		}
	}

	@Override
	public <T> T await(String name, Supplier<T> acquisition, Function<T, List<Lease>> leases) {
		return (this.idle != null) ? acquisition.get() : this.waiting.run(name, acquisition, leases);
	}

	@Override
	public boolean prepares(String name) {
		return this.forgetting.test(name);
	}

	@Override
	public void beforeWork(Lease lease) {
		Objects.requireNonNull(this.reads).accept(lease);
	}

}
