package io.distributedlock.spring.aop;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;

import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.async.SecurityPropagation;
import io.distributedlock.spring.expression.ExpressionHints;
import io.distributedlock.spring.expression.LockExpressionRoot;
import io.distributedlock.spring.method.FallbackMethods;
import io.distributedlock.spring.method.ProxyExposure;
import org.jspecify.annotations.Nullable;

import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.aot.BeanRegistrationAotContribution;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.support.RegisteredBean;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;

/**
 * Tells native images what annotations reach by reflection: fallback methods, and the
 * members that expressions use.
 */
final class DistributedLockAotProcessor implements BeanRegistrationAotProcessor {

	// The last parameter of suspend functions, which no expression reads.
	private static final String CONTINUATION = "kotlin.coroutines.Continuation";

	private final BindingReflectionHintsRegistrar binding = new BindingReflectionHintsRegistrar();

	@Override
	public @Nullable BeanRegistrationAotContribution processAheadOfTime(RegisteredBean registeredBean) {
		Class<?> type = ClassUtils.getUserClass(registeredBean.getBeanClass());
		List<AnnotatedElement> annotated = LockAnnotations.elements(type);
		if (annotated.isEmpty()) {
			return null;
		}
		return (context, code) -> {
			ReflectionHints hints = context.getRuntimeHints().reflection();
			hints.registerType(LockExpressionRoot.class, MemberCategory.INVOKE_PUBLIC_METHODS);
			SecurityPropagation.registerHints(hints);
			ProxyExposure.registerHints(context.getRuntimeHints());
			for (AnnotatedElement element : annotated) {
				MergedAnnotations.from(element)
					.stream(DistributedLock.class)
					.flatMap((annotation) -> FallbackMethods
						.named(annotation.getString("fallback"), type, registeredBean.getBeanFactory())
						.stream())
					.forEach((fallback) -> hints.registerMethod(fallback, ExecutableMode.INVOKE));
			}
			ExpressionHints expressions = new ExpressionHints(context.getRuntimeHints(),
					registeredBean.getBeanFactory());
			for (Method method : LockAnnotations.methods(type)) {
				LockAnnotations.find(method, method, type)
					.stream()
					.map(LockAnnotations.Placement::annotation)
					.map(MergedAnnotation::synthesize)
					.forEach(
							(lock) -> expressions.register(method, type, lock.key(), lock.lockAll(), lock.condition()));
			}
			LockAnnotations.methods(type)
				.stream()
				.filter((method) -> !LockAnnotations.find(method, method, type).isEmpty())
				.flatMap((method) -> Arrays.stream(method.getParameterTypes()))
				.filter((parameter) -> !BeanUtils.isSimpleProperty(parameter)
						&& !parameter.getName().equals(CONTINUATION))
				.forEach((parameter) -> this.binding.registerReflectionHints(hints, parameter));
		};
	}

}
