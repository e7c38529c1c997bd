package io.distributedlock.spring.transaction;

import org.jspecify.annotations.Nullable;

import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.AbstractTransactionStatus;

/**
 * What became of the read-write transactions and savepoints that began and ended during
 * one call with {@code keepFor}.
 */
final class InnerTransactions {

	private final @Nullable String ownNameSuffix;

	private boolean committed;

	private boolean unknown;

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

	/**
	 * Records an attempt to commit.
	 * @param certain false if the outcome is unknown
	 */
	void committed(boolean certain) {
		this.committed |= certain;
		this.unknown |= !certain;
	}

	/**
	 * Records the exception of the call. Spring reports an unknown outcome if JPA rolls
	 * back during the commit, for example because an entity is invalid.
	 */
	void failed(Throwable failure) {
		Throwable cause = failure.getCause();
		if (this.unknown && cause != null
				&& cause.getClass().getName().equals("jakarta.persistence.RollbackException")) {
			this.unknown = false;
			this.rolledBack = true;
		}
	}

	void rolledBack(TransactionExecution status) {
		if (this.ownNameSuffix == null || status.getTransactionName().endsWith(this.ownNameSuffix)) {
			this.rolledBack = true;
			this.rollbackRequested |= status instanceof AbstractTransactionStatus known && known.isLocalRollbackOnly();
		}
	}

	void ranWithoutTransaction() {
		this.withoutTransaction = true;
	}

	/** Also true after an unknown outcome, because the commit may have succeeded. */
	boolean hasCommitted() {
		return this.committed || this.unknown;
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
