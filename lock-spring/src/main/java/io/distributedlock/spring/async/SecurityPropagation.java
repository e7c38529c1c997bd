package io.distributedlock.spring.async;

import java.lang.reflect.Constructor;
import java.util.Optional;

import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.TypeReference;
import org.springframework.beans.BeanUtils;
import org.springframework.core.task.TaskDecorator;
import org.springframework.util.ClassUtils;

/**
 * Copies the context of Spring Security, which is not a dependency of this module.
 */
public final class SecurityPropagation {

	private static final String WRAPPER = "org.springframework.security.concurrent.DelegatingSecurityContextRunnable";

	private SecurityPropagation() {
	}

	static Optional<TaskDecorator> decorator() {
		ClassLoader loader = SecurityPropagation.class.getClassLoader();
		if (!ClassUtils.isPresent(WRAPPER, loader)) {
			return Optional.empty();
		}
		try {
			Constructor<?> wrapper = ClassUtils.resolveClassName(WRAPPER, loader).getConstructor(Runnable.class);
			return Optional.of((task) -> (Runnable) BeanUtils.instantiateClass(wrapper, task));
		}
		catch (NoSuchMethodException ex) {
			throw new IllegalStateException("This version of Spring Security is not supported", ex);
		}
	}

	public static void registerHints(ReflectionHints hints) {
		hints.registerType(TypeReference.of(WRAPPER), MemberCategory.INVOKE_PUBLIC_CONSTRUCTORS);
	}

}
