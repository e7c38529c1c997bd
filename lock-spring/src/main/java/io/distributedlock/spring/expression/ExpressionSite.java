package io.distributedlock.spring.expression;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.function.Consumer;

import io.distributedlock.text.KeyPart;
import io.distributedlock.text.KeyText;
import org.jspecify.annotations.Nullable;

import org.springframework.core.KotlinDetector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.StringValueResolver;

/**
 * The method that an annotation is on, and everything that its expressions can refer to.
 *
 * @param method the method
 * @param targetClass the class of the bean or, for a generated class, its interface
 * @param variables the parameters
 * @param beans the beans of the application
 * @param placeholders resolves placeholders
 * @param confirmation whether a key that is probably a mistake is accepted
 */
public record ExpressionSite(Method method, Class<?> targetClass, MethodVariables variables, KeyBeans beans,
		StringValueResolver placeholders, Confirmation confirmation) {

	/**
	 * Creates a site that accepts every valid key.
	 */
	public ExpressionSite(Method method, Class<?> targetClass, MethodVariables variables, KeyBeans beans,
			StringValueResolver placeholders) {
		this(method, targetClass, variables, beans, placeholders, Confirmation.GIVEN);
	}

	public ExpressionSite with(Confirmation confirmation) {
		return new ExpressionSite(this.method, this.targetClass, this.variables, this.beans, this.placeholders,
				confirmation);
	}

	public boolean isScheduled() {
		return !AnnotatedElementUtils.findMergedRepeatableAnnotations(this.method, Scheduled.class).isEmpty();
	}

	String location() {
		return this.targetClass.getName() + "." + this.method.getName();
	}

	/**
	 * Converts a value to a part of a key.
	 * @param objects receives the value and each value in it, after their conversion
	 * @return the part, or null if the value is empty
	 */
	@Nullable KeyPart part(@Nullable Object value, Consumer<Object> objects) {
		KeyPart part = KeyText.part(value, (each) -> {
			Object converted = EntityKeys.resolve(this.beans.convert(each), this);
			objects.accept(converted);
			return converted;
		});
		// The form of a confirmed key is not compared with the other keys of its name.
		return (part != null && this.confirmation.given()) ? new KeyPart(part.text(), null) : part;
	}

	/**
	 * Returns a copy of the arguments without the continuation of a suspend function.
	 */
	@Nullable Object[] declaredArguments(@Nullable Object[] arguments) {
		return Arrays.copyOf(arguments, arguments.length - (KotlinDetector.isSuspendingFunction(this.method) ? 1 : 0));
	}

}
