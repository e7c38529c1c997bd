package io.distributedlock.spring.method;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.DefaultAdvisorChainFactory;
import org.springframework.aop.framework.ReflectiveMethodInvocation;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.aop.support.AopUtils;

/**
 * What stands behind the lock in the call of a proxy: the rest of the advice, and the
 * method. It runs when the lock is there, which may be on another thread, after the call
 * has returned, and more than once.
 * <p>
 * Spring's own invocation can be proceeded with once only, and advice looks for it in
 * variables of the thread: an aspect that binds an argument finds it there, and
 * {@code AopContext.currentProxy()} the proxy. So each run has an invocation of its own,
 * with the same advice, and is exposed to the thread that it runs on like the one of the
 * caller. It also lets the lock see what the method itself returns, which the advice in
 * between may have changed.
 */
public final class LockedCall {

	private final ProxyMethodInvocation invocation;

	private final Map<String, Object> attributes;

	// What exposes the call to its thread.
	private final List<Object> exposure = new ArrayList<>(2);

	// Null if the proxy does not tell; then all that follows counts as the method.
	private final @Nullable List<Object> advice;

	private final List<Object> outer;

	/**
	 * Remembers a call.
	 * @param invocation the call, as the interceptor of the lock got it
	 * @param lock that interceptor
	 */
	public LockedCall(MethodInvocation invocation, MethodInterceptor lock) {
		if (!(invocation instanceof ProxyMethodInvocation proxied)) {
			throw new IllegalStateException("The invocation does not come from a Spring AOP proxy: " + invocation);
		}
		// A copy knows how far along the advice the call is.
		this.invocation = (ProxyMethodInvocation) proxied.invocableClone();
		this.attributes = (proxied instanceof ReflectiveMethodInvocation reflective)
				? Map.copyOf(reflective.getUserAttributes()) : Map.of();
		List<Object> all = advice(proxied);
		int position = all.indexOf(lock);
		this.outer = all.subList(0, position + 1);
		this.advice = (position >= 0) ? List.copyOf(all.subList(position + 1, all.size())) : null;
		if (proxied.getProxy() instanceof Advised advised && advised.isExposeProxy()) {
			this.exposure.add(new ProxyExposure());
		}
		if (position < 0 || all.contains(ExposeInvocationInterceptor.INSTANCE)) {
			this.exposure.add(ExposeInvocationInterceptor.INSTANCE);
		}
	}

	private static List<Object> advice(ProxyMethodInvocation invocation) {
		Object target = invocation.getThis();
		return (invocation.getProxy() instanceof Advised advised)
				? DefaultAdvisorChainFactory.INSTANCE.getInterceptorsAndDynamicInterceptionAdvice(advised,
						invocation.getMethod(), (target != null) ? target.getClass() : null)
				: List.of();
	}

	/**
	 * Returns the invocation, for its user attributes.
	 */
	public MethodInvocation invocation() {
		return this.invocation;
	}

	/**
	 * Returns whether {@code @Async} blocks this thread until the future completes.
	 */
	public boolean isAwaited() {
		return OuterAdvice.waitsForResult(this.outer, this.invocation.getMethod(),
				AopUtils.getTargetClass(this.invocation.getProxy()));
	}

	public @Nullable Object[] arguments() {
		return this.invocation.getArguments().clone();
	}

	/**
	 * Runs the advice and the method.
	 * @param arguments arguments of the method
	 * @param guard stands right before the method
	 */
	public @Nullable Object proceed(@Nullable Object[] arguments, Guard guard) throws Throwable {
		List<Object> chain = new ArrayList<>(this.exposure);
		if (this.advice != null) {
			chain.addAll(this.advice);
		}
		return new Run(chain, arguments, guard).proceed();
	}

	/**
	 * Runs a fallback instead, exposed to the thread like the method.
	 */
	public @Nullable Object answer(FallbackMethods fallback, @Nullable Object[] arguments,
			io.distributedlock.LockException refusal) throws Throwable {
		return new Run(this.exposure, arguments,
				(method) -> fallback.answer(this.invocation.getThis(), arguments, refusal))
			.proceed();
	}

	/**
	 * Stands between the advice and the method.
	 */
	@FunctionalInterface
	public interface Guard {

		/**
		 * Calls the method.
		 * @param method the call, which can be made on any thread
		 * @return what the advice gets
		 */
		@Nullable Object call(Body method) throws Throwable;

	}

	/**
	 * The method, without any advice.
	 */
	@FunctionalInterface
	public interface Body {

		@Nullable Object call() throws Throwable;

	}

	private final class Run extends ReflectiveMethodInvocation {

		private final Guard guard;

		Run(List<Object> chain, @Nullable Object[] arguments, Guard guard) {
			super(LockedCall.this.invocation.getProxy(), LockedCall.this.invocation.getThis(),
					LockedCall.this.invocation.getMethod(), arguments, targetClass(), chain);
			this.guard = guard;
			LockedCall.this.attributes.forEach(this::setUserAttribute);
		}

		@Override
		protected @Nullable Object invokeJoinpoint() throws Throwable {
			return this.guard.call(this::method);
		}

		private @Nullable Object method() throws Throwable {
			return (LockedCall.this.advice != null) ? super.invokeJoinpoint()
					: LockedCall.this.invocation.invocableClone(this.arguments).proceed();
		}

	}

	private @Nullable Class<?> targetClass() {
		Object target = this.invocation.getThis();
		return (target != null) ? target.getClass() : null;
	}

}
