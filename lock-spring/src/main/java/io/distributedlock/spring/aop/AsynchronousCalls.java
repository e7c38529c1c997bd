package io.distributedlock.spring.aop;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.LockTenantResolver;
import io.distributedlock.hook.Internals;
import io.distributedlock.spring.async.CallerTenant;
import io.distributedlock.spring.async.FutureCall;
import io.distributedlock.spring.async.MethodThreads;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.LockedCall;
import io.distributedlock.spring.method.MethodStyle;
import io.distributedlock.spring.reactive.ReactiveCalls;
import io.distributedlock.spring.transaction.TransactionRule;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

/**
 * Runs annotated methods whose work goes on after they have returned, without blocking
 * any thread while they wait for their lock, except that of an {@code @Async} method.
 */
final class AsynchronousCalls {

	private final Supplier<LockTemplate> locks;

	private final Supplier<MethodThreads> threads;

	private final Supplier<TransactionRule> transactions;

	AsynchronousCalls(Supplier<LockTemplate> locks, Supplier<MethodThreads> threads,
			Supplier<TransactionRule> transactions) {
		this.transactions = transactions;
		this.locks = locks;
		this.threads = threads;
	}

	/**
	 * Begins a call.
	 * @param operation the operation of the method, of any style but
	 * {@link MethodStyle#BLOCKING}
	 * @param invocation the call
	 * @param lock the interceptor that got it
	 * @return what the method returns to its caller
	 */
	@Nullable Object invoke(LockOperation operation, MethodInvocation invocation, MethodInterceptor lock) throws Throwable {
		if (operation.style() == MethodStyle.FUTURE) {
			return future(operation, invocation, lock);
		}
		return new ReactiveCalls(this.locks, this.transactions.get()).invoke(operation,
				new LockedCall(invocation, lock));
	}

	private @Nullable Object future(LockOperation operation, MethodInvocation invocation, MethodInterceptor lock)
			throws Throwable {
		List<LockRequest> requests;
		try {
			if (!operation.applies(invocation.getThis(), invocation.getArguments())) {
				requests = null;
			}
			else {
				requests = operation.requests(invocation.getThis(), invocation.getArguments());
			}
		}
		catch (IllegalArgumentException ex) {
			return CompletableFuture.failedFuture(ex);
		}
		if (requests == null) {
			return invocation.proceed();
		}
		LockTemplate template = this.locks.get();
		LockTenantResolver resolver = template.tenantResolver();
		CallerTenant tenant = CallerTenant.capture(resolver);
		try {
			requests = Internals.ACCESS.scope(resolver, requests, tenant::resolve);
		}
		catch (IllegalStateException ex) {
			return CompletableFuture.failedFuture(ex);
		}
		return new FutureCall(operation, new LockedCall(invocation, lock), tenant, this.threads.get(),
				this.transactions.get())
			.start(template, requests);
	}

}
