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
 * Supplies each transaction that begins under a lock in a callback of a finished
 * transaction with a {@link CallbackResource}. Each manager needs a separate instance,
 * because Spring does not pass the manager to its listeners.
 */
public final class ConnectionSupplier implements TransactionExecutionListener {

	private final WarningsOnce warnings = new WarningsOnce(ConnectionSupplier.class.getName());

	private final ResourceTransactionManager manager;

	private final @Nullable BeanFactory beans;

	public ConnectionSupplier(ResourceTransactionManager manager, @Nullable BeanFactory beans) {
		this.manager = manager;
		this.beans = beans;
	}

	@Override
	public void beforeBegin(TransactionExecution transaction) {
		if (!Classpath.JDBC || !ThreadTransactions.hasLockedCallback((_) -> true) || !transaction.isNewTransaction()
				|| !(transaction instanceof DefaultTransactionStatus status)) {
			return;
		}
		Object resource = this.manager.getResourceFactory();
		Lease lease = LockContext.current().orElse(null);
		// The manager uses a resource that is still bound, and needs no connection then.
		if (lease == null || TransactionSynchronizationManager.hasResource(resource)) {
			return;
		}
		if (ThreadTransactions.hasLockedCallback((finished) -> finished.uses(resource)) && !supply(resource, status)) {
			this.warnings.warn(lease.key().name(),
					"{} begins a transaction under the lock '{}' in a callback of another transaction, and needs a"
							+ " second connection. Concurrent callers can exhaust the connection pool. Make the callback"
							+ " asynchronous with @Async, and pass the tenant or routing key to it.",
					status.getTransactionName().isEmpty() ? "The application" : status.getTransactionName());
		}
	}

	private boolean supply(Object key, DefaultTransactionStatus status) {
		CallbackResource resource = CallbackResource.of(key, status.isReadOnly(), this.beans);
		return resource != null && resource.supply(this.manager, status.getTransaction());
	}

}
