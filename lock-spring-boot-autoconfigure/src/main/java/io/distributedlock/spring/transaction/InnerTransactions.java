package io.distributedlock.spring.transaction;

import org.jspecify.annotations.Nullable;

import org.springframework.transaction.TransactionExecution;

/**
 * What became of the read-write transactions and savepoints that began and ended during
 * one call with {@code keepFor}.
 */
final class InnerTransactions {

	private final @Nullable String ownNameSuffix;

	private boolean committed;

	private boolean rolledBack;

	private boolean rollbackRequested;

	private boolean withoutTransaction;

	/**
	 * Creates an observer.
	 * @param methodName the name of the method if it is {@code @Transactional}. Only the
	 * rollback of that transaction, which Spring names after the method, then undoes the
	 * call.
	 */
	InnerTransactions(@Nullable String methodName) {
		this.ownNameSuffix = (methodName != null) ? "." + methodName : null;
	}

	/** Also called for an unknown outcome, because the commit may have succeeded. */
	void committed() {
		this.committed = true;
	}

	void rolledBack(TransactionExecution status) {
		if (this.ownNameSuffix == null || status.getTransactionName().endsWith(this.ownNameSuffix)) {
			this.rolledBack = true;
			this.rollbackRequested |= status.isRollbackOnly();
		}
	}

	void ranWithoutTransaction() {
		this.withoutTransaction = true;
	}

	boolean hasCommitted() {
		return this.committed;
	}

	/**
	 * Returns whether the changes of the call were rolled back. A call that handles the
	 * exception of an inner transaction and returns normally counts as successful.
	 */
	boolean hasUndone(boolean returned) {
		return returned ? this.rollbackRequested : this.rolledBack;
	}

	/** Returns whether the caller's transaction was suspended and none replaced it. */
	boolean hasRunWithoutTransaction() {
		return this.withoutTransaction;
	}

}
