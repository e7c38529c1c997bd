package io.distributedlock.spring.method;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;

import io.distributedlock.text.Printable;
import org.aopalliance.aop.Advice;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.DefaultAdvisorChainFactory;
import org.springframework.aop.interceptor.AsyncExecutionInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;

/**
 * The advice that runs outside the lock of an asynchronous method.
 */
public final class OuterAdvice {

	private static final Logger logger = LoggerFactory.getLogger(OuterAdvice.class);

	private static final String RETRYABLE = "org.springframework.resilience.annotation.Retryable";

	// This advice ignores a returned future.
	private static final Set<String> SYNCHRONOUS = Set.of(RETRYABLE, "org.springframework.retry.annotation.Retryable",
			"org.springframework.resilience.annotation.ConcurrencyLimit");

	// This advice needs a future immediately. A retry that throws would never complete.
	private static final Set<String> ASYNCHRONOUS = Set.of("io.github.resilience4j.retry.annotation.Retry",
			"io.github.resilience4j.timelimiter.annotation.TimeLimiter");

	private OuterAdvice() {
	}

	/**
	 * Warns about advice that the lock disables. This is not a finding of the audit,
	 * which could fail the startup of an existing application.
	 */
	public static void check(Advised proxy, Advice lock, LockOperation operation, Class<?> type) {
		boolean future = operation.style() == MethodStyle.FUTURE;
		if (!future && operation.style() != MethodStyle.REACTIVE) {
			return;
		}
		for (String name : annotations(operation.method(), type, SYNCHRONOUS)) {
			List<Object> all = DefaultAdvisorChainFactory.INSTANCE.getInterceptorsAndDynamicInterceptionAdvice(proxy,
					operation.method(), type);
			List<Object> outer = all.subList(0, all.indexOf(lock) + 1);
			// Each of these interceptors is in the package of its annotation.
			if (outer.stream().anyMatch((advice) -> name.startsWith(advice.getClass().getPackageName() + "."))
					&& !(future ? waitsForResult(outer, operation.method(), type) : name.equals(RETRYABLE))) {
				logger.warn("@{} has no effect on {}, because the call returns before the lock '{}' is acquired."
						+ " Move that annotation to a synchronous method of another bean, and call it from the locked method.",
						ClassUtils.getShortName(name), operation.location(), Printable.of(operation.name()));
			}
		}
	}

	static boolean waitsForResult(List<Object> outer, Method method, Class<?> type) {
		return outer.stream().anyMatch(AsyncExecutionInterceptor.class::isInstance)
				&& !needsFutureImmediately(method, type);
	}

	/**
	 * Returns whether advice prevents the thread of {@code @Async} from running a method.
	 */
	public static boolean needsFutureImmediately(Method method, Class<?> type) {
		return !annotations(AopUtils.getMostSpecificMethod(method, type), type, ASYNCHRONOUS).isEmpty();
	}

	private static List<String> annotations(Method method, Class<?> type, Set<String> names) {
		return names.stream()
			.filter((name) -> MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY).isPresent(name)
					|| MergedAnnotations.from(type, SearchStrategy.TYPE_HIERARCHY).isPresent(name))
			.toList();
	}

}
