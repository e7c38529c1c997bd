package io.distributedlock.spring.transaction;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.spring.connection.Classpath;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Obtains a {@link Loan} for each transaction that begins under a lock in a callback of a
 * finished transaction. Each manager needs a separate instance, because Spring does not
 * pass the manager to its listeners.
 * <p>
 * Two transactions never share uncommitted statements. Only the innermost transaction on
 * a database lends its connection, and only while no statement on it is uncommitted.
 */
public final class ConnectionLender implements TransactionExecutionListener {

	private final WarningsOnce warnings = new WarningsOnce(ConnectionLender.class.getName());

	private final ResourceTransactionManager manager;

	private final @Nullable BeanFactory beans;

	public ConnectionLender(ResourceTransactionManager manager, @Nullable BeanFactory beans) {
		this.manager = manager;
		this.beans = beans;
	}

	@Override
	public void beforeBegin(TransactionExecution transaction) {
		if (!Classpath.JDBC || !ThreadTransactions.hasLockedCallback() || !transaction.isNewTransaction()
				|| !(transaction instanceof DefaultTransactionStatus status)) {
			return;
		}
		Object resource = this.manager.getResourceFactory();
		Lease lease = LockContext.current().orElse(null);
		// The manager uses a resource that is still bound, and needs no connection then.
		if (lease == null || TransactionSynchronizationManager.hasResource(resource)) {
			return;
		}
		ThreadTransaction owner = ThreadTransactions.innermostOn(resource).orElse(null);
		if (owner != null && owner.hasLockedCallback() && !lend(owner, status)) {
			this.warnings.warn(lease.key().name(),
					"{} begins a transaction under the lock '{}' in a callback of a transaction whose connection it"
							+ " cannot use. Concurrent callers can exhaust the connection pool. Make the callback"
							+ " asynchronous with @Async, and pass the tenant or routing key to it.",
					status.getTransactionName().isEmpty() ? "The application" : status.getTransactionName());
		}
	}

	private boolean lend(ThreadTransaction owner, DefaultTransactionStatus status) {
		IdleConnection connection = owner.idleConnection(this.beans);
		Loan loan = (connection != null && connection.suits(this.manager)) ? connection.lendTo(status.getTransaction())
				: null;
		if (loan != null) {
			owner.lent(status, loan);
		}
		return loan != null;
	}

}
