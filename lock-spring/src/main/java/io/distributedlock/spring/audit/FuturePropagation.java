package io.distributedlock.spring.audit;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.spring.async.CallerTenant.Propagation;
import io.distributedlock.spring.async.MethodThreads;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.MethodStyle;
import io.distributedlock.spring.method.OuterAdvice;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.AsyncAnnotationBeanPostProcessor;

/**
 * Rejects methods that the lock moves to another thread, unless the application has
 * declared which thread-local values follow them. The library cannot know which values a
 * method reads, and a tenant filter that finds no tenant may change all tenants' rows.
 */
final class FuturePropagation {

	private static final String ACTION = "Declare a TaskDecorator bean named " + MethodThreads.DECORATOR_BEAN
			+ " that copies these values. The library copies Spring Security's context, and applies the other"
			+ " TaskDecorator beans too. Keep those beans, because @Async methods do not use this one."
			+ " For a ThreadLocal<String> TENANT, write: " + Propagation.DECORATOR
			+ " If there is nothing else to copy, write: @Bean(defaultCandidate = false) TaskDecorator "
			+ MethodThreads.DECORATOR_BEAN + "() { return (task) -> task; }";

	private FuturePropagation() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		Class<?> type = bean.type();
		List<LockOperation> moved = bean.operations()
			.filter((operation) -> operation.style() == MethodStyle.FUTURE)
			.filter((operation) -> !runsOnAsyncExecutor(operation.method(), type, bean.factory()))
			.toList();
		// Any other decorator may have been written for logging or tracing alone.
		if (moved.isEmpty() || !bean.advisor().isEnabled()
				|| bean.factory().containsBean(MethodThreads.DECORATOR_BEAN)) {
			return Stream.empty();
		}
		String methods = moved.stream()
			.map((operation) -> operation.method().getName())
			.distinct()
			.sorted()
			.collect(Collectors.joining(", "));
		String problem = "a locked method that returns a future (" + methods + ") runs on another thread, without"
				+ " the caller's thread-local values, such as the tenant or the key of a data source.";
		if (moved.stream().anyMatch((operation) -> hasAsync(operation.method(), type))) {
			problem += " @Async prevents that only with @EnableAsync, and without Resilience4j's @Retry and"
					+ " @TimeLimiter.";
		}
		return Stream.of(Finding.error(type.getName(), problem, ACTION));
	}

	private static boolean runsOnAsyncExecutor(Method method, Class<?> type, ListableBeanFactory beans) {
		return hasAsync(method, type) && !OuterAdvice.needsFutureImmediately(method, type)
				&& beans.getBeanNamesForType(AsyncAnnotationBeanPostProcessor.class, true, false).length > 0;
	}

	private static boolean hasAsync(Method method, Class<?> type) {
		return AnnotatedElementUtils.hasAnnotation(method, Async.class)
				|| AnnotatedElementUtils.hasAnnotation(type, Async.class);
	}

}
