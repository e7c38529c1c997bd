package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

import io.distributedlock.Lease;

import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.AbstractTransactionStatus;

/**
 * What became of the read-write transactions and savepoints that began and ended during
 * one call with {@code keepFor}.
 */
final class InnerTransactions {

	/** The causes of an exception can form a cycle. */
	private static final int MOST_CAUSES = 10;

	private final List<Lease> kept;

	private final Predicate<TransactionExecution> own;

	private boolean committed;

	private boolean unknown;

	private boolean rolledBack;

	private boolean rollbackRequested;

	/** Also set by a transaction that may contain only a part of the call. */
	private boolean anyRollbackRequested;

	private boolean withoutTransaction;

	/** The name of the latest transaction or savepoint that has rolled back. */
	private String lastRolledBack = "";

	/**
	 * Creates an observer.
	 * @param kept the leases whose keys a commit keeps
	 * @param own tests whether a transaction or savepoint contains the whole call. Only
	 * such a rollback undoes the call.
	 */
	InnerTransactions(List<Lease> kept, Predicate<TransactionExecution> own) {
		this.kept = kept;
		this.own = own;
	}

	/** Matches the transactions that Spring names after a method. */
	static Predicate<TransactionExecution> namedAfter(Method method) {
		return (status) -> status.getTransactionName().endsWith("." + method.getName());
	}

	List<Lease> kept() {
		return this.kept;
	}

	/** The call's own savepoint ends last, after any other with the same name. */
	void committing(TransactionExecution status) {
		if (this.own.test(status)) {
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
		this.lastRolledBack = status.getTransactionName();
		boolean requested = status instanceof AbstractTransactionStatus known && known.isLocalRollbackOnly();
		this.anyRollbackRequested |= requested;
		if (this.own.test(status)) {
			this.rolledBack = true;
			this.rollbackRequested |= requested;
		}
	}

	boolean hasRequestedAnyRollback() {
		return this.anyRollbackRequested;
	}

	/**
	 * Returns whether an exception, or one of its causes, is known to come from the
	 * method whose transaction has rolled back last.
	 */
	boolean wasRolledBackFor(Throwable failure) {
		return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
			.limit(MOST_CAUSES)
			.flatMap((each) -> Stream.of(each.getStackTrace()))
			.anyMatch((frame) -> this.lastRolledBack.equals(frame.getClassName() + "." + frame.getMethodName()));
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
