package io.distributedlock.spring.job;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.LockKey;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.AopProxyUtils;

/**
 * A call that the scheduler has made. It becomes an attribute of the invocation, so it
 * follows the call to the thread of {@code @Async} and into retries, but not into other
 * calls that the job makes.
 *
 * @param jobs the jobs of the application
 * @param job the job that is called
 * @param target the bean without its proxies
 * @param firing the trigger
 * @param started the locks for which a run has started, because outer advice can proceed
 * several times, for a retry or for each tenant
 */
record TriggeredCall(Jobs jobs, Job job, Object target, Firing firing, Set<List<LockKey>> started) {

	/** Takes over the trigger before other advice can move the call to another thread. */
	static final MethodInterceptor FIRST_ADVICE = (invocation) -> {
		of(invocation);
		return invocation.proceed();
	};

	private static final String ATTRIBUTE = TriggeredCall.class.getName();

	private static final ThreadLocal<@Nullable Pending> pending = new ThreadLocal<>();

	static void fire(Runnable task, Firing firing, Jobs jobs) {
		pending.set(new Pending(task.toString(), firing, jobs));
		try {
			task.run();
		}
		finally {
			pending.remove();
		}
	}

	/**
	 * Returns null for a direct call.
	 */
	static @Nullable TriggeredCall of(MethodInvocation invocation) {
		Object bean = invocation.getThis();
		if (bean == null || !(invocation instanceof ProxyMethodInvocation proxied)) {
			return null;
		}
		Pending call = pending.get();
		if (call != null && invocation.getMethod().getParameterCount() == 0) {
			Object target = withoutProxies(bean);
			call.jobs().find(call.task(), target, invocation.getMethod().getName()).ifPresent((job) -> {
				pending.remove();
				proxied.setUserAttribute(ATTRIBUTE,
						new TriggeredCall(call.jobs(), job, target, call.firing(), ConcurrentHashMap.newKeySet()));
			});
		}
		return (TriggeredCall) proxied.getUserAttribute(ATTRIBUTE);
	}

	/**
	 * Returns the object behind any number of proxies.
	 */
	static Object withoutProxies(Object bean) {
		Object target = AopProxyUtils.getSingletonTarget(bean);
		return (target != null) ? withoutProxies(target) : bean;
	}

	private record Pending(String task, Firing firing, Jobs jobs) {
	}

}
