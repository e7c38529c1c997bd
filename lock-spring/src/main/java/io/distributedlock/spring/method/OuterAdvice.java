package io.distributedlock.spring.method;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;

import org.aopalliance.aop.Advice;

import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.DefaultAdvisorChainFactory;
import org.springframework.aop.interceptor.AsyncExecutionInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;

/**
 * The advice that runs outside the lock of an asynchronous method.
 */
public final class OuterAdvice {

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
	 * Returns the names of the annotations whose advice the lock disables.
	 */
	public static List<String> findDisabled(Advised proxy, Advice lock, LockOperation operation, Class<?> type) {
		boolean future = operation.style() == MethodStyle.FUTURE;
		List<String> names = (future || operation.style() == MethodStyle.REACTIVE)
				? annotations(operation.method(), type, SYNCHRONOUS) : List.of();
		if (names.isEmpty()) {
			return names;
		}
		List<Object> all = DefaultAdvisorChainFactory.INSTANCE.getInterceptorsAndDynamicInterceptionAdvice(proxy,
				operation.method(), type);
		List<Object> outer = all.subList(0, all.indexOf(lock) + 1);
		// Each of these interceptors is in the package of its annotation.
		return names.stream()
			.filter((name) -> outer.stream()
				.anyMatch((advice) -> name.startsWith(advice.getClass().getPackageName() + ".")))
			.filter((name) -> !(future ? waitsForResult(outer, operation.method(), type) : name.equals(RETRYABLE)))
			.toList();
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
