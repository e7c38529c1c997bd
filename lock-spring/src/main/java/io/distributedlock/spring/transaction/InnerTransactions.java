package io.distributedlock.spring.transaction;

import java.util.List;

import io.distributedlock.Lease;
import org.jspecify.annotations.Nullable;

import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.AbstractTransactionStatus;

/**
 * What became of the read-write transactions and savepoints that began and ended during
 * one call with {@code keepFor}.
 */
final class InnerTransactions {

	private final List<Lease> kept;

	private final @Nullable String ownNameSuffix;

	private final boolean nested;

	private boolean committed;

	private boolean unknown;

	private boolean rolledBack;

	private boolean rollbackRequested;

	private boolean withoutTransaction;

	/**
	 * Creates an observer.
	 * @param kept the leases whose keys a commit keeps
	 * @param methodName the name of the method if it is {@code @Transactional}. Only the
	 * rollback of that transaction, which Spring names after the method, then undoes the
	 * call. Otherwise, each rollback does.
	 * @param nested whether that method declares a savepoint
	 */
	InnerTransactions(List<Lease> kept, @Nullable String methodName, boolean nested) {
		this.kept = kept;
		this.ownNameSuffix = (methodName != null) ? "." + methodName : null;
		this.nested = nested;
	}

	private boolean isOwn(TransactionExecution status) {
		return this.ownNameSuffix == null || status.getTransactionName().endsWith(this.ownNameSuffix)
				&& (status.isNewTransaction() || this.nested);
	}

	List<Lease> kept() {
		return this.kept;
	}

	/** The call's own savepoint ends last, after any other with the same name. */
	void committing(TransactionExecution status) {
		if (this.nested && isOwn(status)) {
			this.rolledBack = false;
			this.rollbackRequested = false;
		}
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
		if (isOwn(status)) {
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
