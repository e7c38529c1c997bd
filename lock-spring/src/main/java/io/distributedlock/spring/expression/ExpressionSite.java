package io.distributedlock.spring.expression;

import java.lang.reflect.Method;
import java.util.Arrays;

import io.distributedlock.text.KeyText;
import org.jspecify.annotations.Nullable;

import org.springframework.core.KotlinDetector;
import org.springframework.util.StringValueResolver;

/**
 * The method that an annotation is on, and everything that its expressions can refer to.
 *
 * @param method the method
 * @param targetClass the class of the bean or, for a generated class, its interface
 * @param variables the parameters
 * @param beans the beans of the application
 * @param placeholders resolves placeholders
 */
public record ExpressionSite(Method method, Class<?> targetClass, MethodVariables variables, KeyBeans beans,
		StringValueResolver placeholders) {

	String location() {
		return this.targetClass.getName() + "." + this.method.getName();
	}

	/**
	 * Returns the text of a part of a key, or null if the part is empty.
	 */
	@Nullable String text(@Nullable Object part) {
		return KeyText.of(part, (value) -> this.beans.entities().resolve(this.beans.convert(value), this),
				KeyText.MAX_VALUES);
	}

	/**
	 * Returns a copy of the arguments without the continuation of a suspend function.
	 */
	@Nullable Object[] declaredArguments(@Nullable Object[] arguments) {
		return Arrays.copyOf(arguments, arguments.length - (KotlinDetector.isSuspendingFunction(this.method) ? 1 : 0));
	}

}
