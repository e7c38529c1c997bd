package io.distributedlock.spring.transaction;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.SmartTransactionObject;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A transaction for a locked call that is made in an after-commit or after-completion
 * callback. Spring leaves the finished transaction bound to the thread there, so the call
 * would join it, and its changes would be committed after the release (JDBC) or not at
 * all (JPA).
 * <p>
 * The follow-up uses the connection of the finished transaction. A second connection
 * would deadlock as soon as callers in such callbacks hold the whole pool. However, a
 * read-only connection or entity manager cannot commit changes. If the call may write or
 * declares {@code NOT_SUPPORTED}, those resources are suspended, and the call runs as if
 * its caller had no transaction.
 */
@SuppressWarnings("serial")
final class FollowUpTransaction extends AbstractPlatformTransactionManager {

	static final String NAME = FollowUpTransaction.class.getName();

	private final DatabaseResources resources;

	/** The keys of the resources to suspend. Empty if the call uses the resources. */
	private final Set<Object> unbound;

	private final int previousOutcome;

	private final Consumer<TransactionExecution> guard;

	FollowUpTransaction(Collection<Object> holders, Set<Object> unbound, int previousOutcome,
			Consumer<TransactionExecution> guard) {
		this.resources = DatabaseResources.of(holders);
		this.unbound = unbound;
		this.previousOutcome = previousOutcome;
		this.guard = guard;
		addListener(new TransactionExecutionListener() {
			@Override
			public void beforeCommit(TransactionExecution transaction) {
				guard.accept(transaction);
			}
		});
	}

	/**
	 * Runs the call. As in any transaction that code joins, the rollback rules of that
	 * code decide: an exception alone does not roll back.
	 */
	<T extends @Nullable Object, E extends Throwable> T run(boolean readOnly, CallScope.Body<T, E> body) throws E {
		DefaultTransactionDefinition definition = new DefaultTransactionDefinition();
		definition.setName(NAME);
		definition.setReadOnly(readOnly && this.unbound.isEmpty());
		if (!this.unbound.isEmpty()) {
			definition.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
		}
		TransactionStatus status = getTransaction(definition);
		if (status.isNewTransaction()) {
			ThreadTransactions.begun(status, this.guard, false);
		}
		T result;
		try {
			result = body.run();
		}
		catch (Throwable ex) {
			try {
				endAfterFailure(status);
			}
			catch (RuntimeException second) {
				ex.addSuppressed(second);
			}
			throw ex;
		}
		// Throws UnexpectedRollbackException if the call has handled a failure that rolls
		// back.
		commit(status);
		return result;
	}

	private void endAfterFailure(TransactionStatus status) {
		if (status.isRollbackOnly()) {
			rollback(status);
		}
		else {
			commit(status);
		}
	}

	@Override
	protected Object doGetTransaction() {
		return new SmartTransactionObject() {
			@Override
			public boolean isRollbackOnly() {
				return FollowUpTransaction.this.resources.isRollbackOnly();
			}
		};
	}

	@Override
	protected boolean isExistingTransaction(Object transaction) {
		return !this.unbound.isEmpty();
	}

	@Override
	protected Object doSuspend(Object transaction) {
		Map<Object, Object> suspended = new HashMap<>();
		this.unbound.stream()
			.filter(TransactionSynchronizationManager::hasResource)
			.forEach((key) -> suspended.put(key, TransactionSynchronizationManager.unbindResource(key)));
		return suspended;
	}

	@Override
	protected void doResume(@Nullable Object transaction, Object suspended) {
		((Map<?, ?>) suspended).forEach(TransactionSynchronizationManager::bindResource);
	}

	@Override
	protected void doBegin(Object transaction, TransactionDefinition definition) {
		this.resources.begin(this.previousOutcome);
	}

	@Override
	protected void doCommit(DefaultTransactionStatus status) {
		this.resources.commit();
	}

	@Override
	protected void doRollback(DefaultTransactionStatus status) {
		this.resources.rollback();
	}

}
