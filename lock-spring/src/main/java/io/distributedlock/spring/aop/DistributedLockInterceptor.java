package io.distributedlock.spring.aop;

import java.lang.reflect.Method;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.BaseStream;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.hook.Internals;
import io.distributedlock.spring.held.HeldLocks;
import io.distributedlock.spring.held.LossInterrupter;
import io.distributedlock.spring.job.JobCall;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.MethodStyle;
import io.distributedlock.spring.method.ReturnTypes;
import io.distributedlock.spring.method.ReturnedStreams;
import io.distributedlock.spring.method.SkippedCalls;
import io.distributedlock.spring.transaction.BlockingCall;
import io.distributedlock.spring.transaction.CallScope;
import io.distributedlock.spring.transaction.TransactionRule;
import io.distributedlock.text.Printable;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.support.AopUtils;

/**
 * Runs annotated methods under their lock; those whose work goes on after they have
 * returned through {@link AsynchronousCalls}.
 * <p>
 * Only a failure of this call's own acquisition is answered by {@code fallback} and
 * {@code onFailure}: what the method throws, locks that it takes itself included, goes to
 * the caller as it is.
 */
final class DistributedLockInterceptor implements MethodInterceptor {

	private final LockOperationSource source;

	private final Supplier<LockTemplate> locks;

	private final Supplier<AspectSettings> settings;

	private final AsynchronousCalls asynchronous;

	private final Supplier<TransactionRule> transactions;

	private final BooleanSupplier stopped;

	DistributedLockInterceptor(LockOperationSource source, Supplier<LockTemplate> locks,
			Supplier<AspectSettings> settings, AsynchronousCalls asynchronous, Supplier<TransactionRule> transactions,
			BooleanSupplier stopped) {
		this.stopped = stopped;
		this.transactions = transactions;
		this.source = source;
		this.locks = locks;
		this.settings = settings;
		this.asynchronous = asynchronous;
	}

	@Override
	public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
		Object target = invocation.getThis();
		Method method = invocation.getMethod();
		Class<?> targetClass = (target != null) ? AopUtils.getTargetClass(target) : method.getDeclaringClass();
		LockOperation operation = this.source.find(method, targetClass,
				(target != null) ? target.getClass() : targetClass);
		AspectSettings aspect = this.settings.get();
		if (operation == null || !aspect.enabled() || isForSpy(target, operation, invocation)) {
			return invocation.proceed();
		}
		if (operation.style() != MethodStyle.BLOCKING) {
			this.transactions.get().checkAsynchronous(operation.location(), operation.name());
			return this.asynchronous.invoke(operation, invocation, this);
		}
		if (!operation.applies(invocation.getThis(), invocation.getArguments())) {
			return invocation.proceed();
		}
		return operation.scheduled() ? invokeJob(operation, invocation, targetClass)
				: invokeLocked(operation, invocation, targetClass, null);
	}

	private @Nullable Object invokeJob(LockOperation operation, MethodInvocation invocation, Class<?> targetClass)
			throws Throwable {
		JobCall job = new JobCall(invocation, this.stopped);
		boolean failed = true;
		try {
			Object result = invokeLocked(operation, invocation, targetClass, job);
			failed = false;
			return result;
		}
		finally {
			job.end(failed);
		}
	}

	private @Nullable Object invokeLocked(LockOperation operation, MethodInvocation invocation, Class<?> targetClass,
			@Nullable JobCall job) throws Throwable {
		List<LockRequest> requests = operation.requests(invocation.getThis(), invocation.getArguments());
		LockTemplate locks = this.locks.get();
		// The transaction rule needs the final keys. The engine does not scope them
		// again.
		requests = Internals.ACCESS.scope(locks.tenantResolver(), requests);
		CallScope scope;
		HeldLocks held;
		try {
			TransactionRule rule = this.transactions.get();
			BlockingCall call = new BlockingCall(operation.location(), operation.method(), targetClass, locks, requests,
					operation.kept(requests), (name) -> LockSettings.NONE);
			scope = rule.enter(call);
			held = rule.acquire(call,
					() -> (job != null)
							? job.acquire(locks, call.requests(), () -> acquire(operation, locks, call.requests()))
							: acquire(operation, locks, call.requests()));
		}
		catch (LockNotAcquiredException ex) {
			return refused(operation, invocation, (LockNotAcquiredException) operation.forCaller(ex));
		}
		catch (LockStoreException ex) {
			if (!operation.fallback().answers(ex)) {
				throw ex;
			}
			return operation.fallback().answer(invocation.getThis(), invocation.getArguments(), ex);
		}
		if (held == null) {
			return JobCall.skippedResult(invocation.getMethod());
		}
		try {
			return scope.run(held, () -> run(held, operation, invocation));
		}
		catch (Throwable ex) {
			SkippedCalls.failed(operation, invocation, ex);
			throw ex;
		}
	}

	/**
	 * Returns whether a test is stubbing a spy, or passes matchers that form no key.
	 */
	private static boolean isForSpy(@Nullable Object target, LockOperation operation, MethodInvocation call) {
		return target != null && TestDoubles.isMock(target)
				&& (TestDoubles.isBeingStubbed(target) || !operation.hasKey(target, call.getArguments()));
	}

	private @Nullable Object refused(LockOperation operation, MethodInvocation invocation, LockNotAcquiredException ex)
			throws Throwable {
		if (operation.fallback().answers(ex)) {
			return operation.fallback().answer(invocation.getThis(), invocation.getArguments(), ex);
		}
		if (operation.skips(ex)) {
			return SkippedCalls.skip(operation, invocation, ex);
		}
		throw ex;
	}

	private static HeldLocks acquire(LockOperation operation, LockTemplate locks, List<LockRequest> requests) {
		return operation.locksSeveral() ? new HeldLocks.Several(locks.acquireAll(requests), requests)
				: new HeldLocks.One(locks.acquire(requests.get(0)));
	}

	private static @Nullable Object run(HeldLocks held, LockOperation operation, MethodInvocation invocation)
			throws Throwable {
		if (!operation.interruptsLost()) {
			return ended(operation, invocation.proceed());
		}
		LossInterrupter interrupter = LossInterrupter.watch(held);
		try {
			return ended(operation, invocation.proceed());
		}
		finally {
			interrupter.close();
		}
	}

	// Of a method that may return anything, start-up could not tell.
	private static @Nullable Object ended(LockOperation operation, @Nullable Object returned) {
		if (returned != null && operation.returnType() == Object.class && ReturnTypes.goesOn(returned)) {
			throw new IllegalStateException(operation.location() + " returned a " + returned.getClass().getName()
					+ ", whose asynchronous processing continues without the lock '" + Printable.of(operation.name())
					+ "'. The lock is released now, because the declared return type"
					+ " is Object. Declare the actual return type: CompletableFuture,"
					+ " CompletionStage, Mono, Flux or a synchronous result type.");
		}
		return (returned instanceof BaseStream<?, ?> lazy) ? ReturnedStreams.collect(operation, lazy) : returned;
	}

}
