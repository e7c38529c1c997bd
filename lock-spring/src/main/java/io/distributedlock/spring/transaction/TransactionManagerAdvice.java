package io.distributedlock.spring.transaction;

import java.util.function.Consumer;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.CallbackPreferringPlatformTransactionManager;
import org.springframework.transaction.support.TransactionCallback;

/**
 * Guards the commits of a transaction manager that calls no listeners, such as one that
 * an application has written around another. The check comes before the callbacks of the
 * transaction here, since nothing tells when those are over.
 */
public final class TransactionManagerAdvice implements MethodInterceptor {

	private final Consumer<TransactionExecution> guard;

	/**
	 * Makes the advice.
	 * @param guard throws if a transaction must not commit
	 */
	public TransactionManagerAdvice(Consumer<TransactionExecution> guard) {
		this.guard = guard;
	}

	@Override
	public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
		@Nullable Object[] arguments = invocation.getArguments();
		String method = invocation.getMethod().getName();
		if (method.equals("getTransaction") && arguments.length == 1) {
			Object begun = invocation.proceed();
			if (begun instanceof TransactionStatus status && status.isNewTransaction()) {
				ThreadTransactions.begun(status, this.guard, false);
			}
			return begun;
		}
		if (method.equals("commit") && arguments.length == 1 && arguments[0] instanceof TransactionStatus status
				&& invocation.getThis() instanceof PlatformTransactionManager manager) {
			requireLocks(manager, status);
		}
		else if (method.equals("execute") && arguments.length == 2
				&& arguments[1] instanceof TransactionCallback<?> callback
				&& invocation.getThis() instanceof CallbackPreferringPlatformTransactionManager manager) {
			return manager.execute((TransactionDefinition) arguments[0], (status) -> call(callback, status));
		}
		return invocation.proceed();
	}

	private void requireLocks(PlatformTransactionManager manager, TransactionStatus status) {
		boolean decides = status.isNewTransaction() || status.hasSavepoint();
		if (!decides || status.isCompleted() || status.isRollbackOnly()) {
			return;
		}
		try {
			this.guard.accept(status);
		}
		catch (RuntimeException lost) {
			try {
				manager.rollback(status);
			}
			catch (RuntimeException ex) {
				lost.addSuppressed(ex);
			}
			throw lost;
		}
	}

	// What it throws rolls back.
	private @Nullable Object call(TransactionCallback<?> callback, TransactionStatus status) {
		if (status.isNewTransaction()) {
			ThreadTransactions.begun(status, this.guard, false);
		}
		Object result = callback.doInTransaction(status);
		if (!status.isRollbackOnly()) {
			this.guard.accept(status);
		}
		return result;
	}

}
