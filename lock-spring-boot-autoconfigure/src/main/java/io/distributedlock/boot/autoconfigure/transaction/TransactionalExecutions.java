package io.distributedlock.boot.autoconfigure.transaction;

import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockCallback;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.MultiLease;
import io.distributedlock.MultiLockCallback;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.hook.DeferrableLease.Deferral;
import io.distributedlock.hook.Executions;
import io.distributedlock.spring.held.HeldLocks;
import io.distributedlock.spring.transaction.BlockingCall;
import io.distributedlock.spring.transaction.CallScope;
import io.distributedlock.spring.transaction.TransactionRule;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@link TransactionRule} of annotated methods to the callbacks and leases of
 * {@link LockTemplate}.
 */
public final class TransactionalExecutions implements Executions {

	private final TransactionRule rule;

	public TransactionalExecutions(TransactionRule rule) {
		this.rule = rule;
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

}
