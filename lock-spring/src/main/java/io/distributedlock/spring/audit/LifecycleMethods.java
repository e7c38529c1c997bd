package io.distributedlock.spring.audit;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.SpringCalls;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds locked methods that a bean definition makes Spring call on the bean itself. An
 * annotation on a type is not meant for {@code close()} or {@code shutdown()}, so it is
 * reported only for methods that the definition names.
 */
public final class LifecycleMethods {

	private static final Set<String> INJECTION_ANNOTATIONS = Set.of("Autowired", "Inject", "Resource", "Value");

	private LifecycleMethods() {
	}

	/**
	 * Returns whether a bean has an init method or a lifecycle callback.
	 */
	public static boolean hasCallbacks(Class<?> type, @Nullable BeanDefinition definition) {
		return (definition != null && definition.getInitMethodName() != null)
				|| Arrays.stream(ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS))
					.anyMatch(SpringCalls::isLifecycle);
	}

	/**
	 * Returns whether Spring may call a method while it creates or destroys the bean.
	 */
	static boolean mayRunWithoutProxy(Method method, AuditedBean bean) {
		if (SpringCalls.isLifecycle(method) || mayInject(method)) {
			return true;
		}
		return bean.definition() instanceof AbstractBeanDefinition definition
				&& (isNamed(method, definition.getInitMethodNames())
						|| isNamed(method, definition.getDestroyMethodNames())
						|| isNamed(method, inferredDestroyMethod(definition, bean.type())));
	}

	// Properties and the Aware interfaces have setters without an annotation.
	private static boolean mayInject(Method method) {
		return method.getName().matches("set[A-Z].*") || Arrays.stream(method.getAnnotations())
			.anyMatch((annotation) -> INJECTION_ANNOTATIONS.contains(annotation.annotationType().getSimpleName()));
	}

	static Stream<Finding> check(AuditedBean bean) {
		if (!(bean.definition() instanceof AbstractBeanDefinition definition)) {
			return Stream.empty();
		}
		return bean.locks().stream().flatMap((lock) -> Stream.ofNullable(check(lock, definition, bean)));
	}

	private static @Nullable Finding check(MethodLock lock, AbstractBeanDefinition definition, AuditedBean bean) {
		Method method = lock.operation().method();
		if (isNamed(method, definition.getInitMethodNames())) {
			return Finding.error(lock.operation().location(), problem("init", bean),
					"Replace the annotation with LockTemplate.execute, as described in docs/reference/recipes.md"
							+ " (Migration at startup).");
		}
		if (!definition.isPrototype() && (isNamed(method, definition.getDestroyMethodNames())
				|| (lock.onMethod() && isNamed(method, inferredDestroyMethod(definition, bean.type()))))) {
			return Finding.error(lock.operation().location(), problem("destroy", bean),
					"Declare the bean with @Bean(destroyMethod = \"\") and call the method from another bean's listener"
							+ " for ContextClosedEvent, or replace the annotation with LockTemplate.execute.");
		}
		return null;
	}

	private static String problem(String kind, AuditedBean bean) {
		return "it is the " + kind + " method of bean '" + bean.name()
				+ "'. Spring calls it on the bean itself, not on the proxy, so that call is not locked.";
	}

	private static boolean isNamed(Method method, String @Nullable ... names) {
		return names != null && method.getParameterCount() == 0 && Arrays.asList(names).contains(method.getName());
	}

	// The rules of DisposableBeanAdapter, which is not public.
	private static String[] inferredDestroyMethod(AbstractBeanDefinition definition, Class<?> type) {
		String declared = definition.getDestroyMethodName();
		boolean inferred = AbstractBeanDefinition.INFER_METHOD.equals(declared)
				|| (declared == null && AutoCloseable.class.isAssignableFrom(type));
		List<String> names = (inferred && !DisposableBean.class.isAssignableFrom(type)) ? List.of("close", "shutdown")
				: List.of();
		return names.stream().filter((name) -> ClassUtils.hasMethod(type, name)).limit(1).toArray(String[]::new);
	}

}
