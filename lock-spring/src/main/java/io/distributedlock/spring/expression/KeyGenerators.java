package io.distributedlock.spring.expression;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;

import io.distributedlock.spring.expression.LockExpression.Analysis;
import io.distributedlock.spring.expression.LockExpression.Evaluator;
import org.jspecify.annotations.Nullable;

import org.springframework.cache.interceptor.KeyGenerator;

/**
 * Creates the key of an annotation that names a {@link KeyGenerator}.
 */
public final class KeyGenerators {

	private KeyGenerators() {
	}

	/**
	 * Returns the key that a bean generates.
	 * @throws AnnotationProblem if there is no such generator
	 */
	public static LockExpression bean(String name, ExpressionSite site) {
		Class<?> type = site.beans().typeOf(name);
		if (type == null || !(KeyGenerator.class.isAssignableFrom(type) || type == Object.class)) {
			List<String> names = site.beans().namesOf(KeyGenerator.class);
			throw new AnnotationProblem(
					"the keyGenerator '" + name + "' is "
							+ ((type != null) ? "a " + type.getName() + ", not a KeyGenerator." : "not a bean."),
					(names.isEmpty() ? "" : "Write keyGenerator = \"" + names.get(0) + "\" for the existing bean. ")
							+ "To add a generator, declare a bean of type " + KeyGenerator.class.getName()
							+ " and use its name.");
		}
		return expression(name, site, (target, arguments) -> {
			// An interface proxy, such as an HTTP client, has no target.
			Object bean = Objects.requireNonNullElse(target, site.targetClass());
			@Nullable Object[] declared = site.declaredArguments(arguments);
			Object key = ((KeyGenerator) site.beans().get(name)).generate(bean, site.method(), declared);
			if (key instanceof CharSequence) {
				KeyCalls.checkText(Arrays.asList(bean, declared), key.toString());
				PrintedDates.check(Arrays.asList(declared), key.toString(), site);
			}
			if (key instanceof Integer hash
					&& (hash == Arrays.hashCode(declared) || hash == Arrays.deepHashCode(declared))) {
				KeyCalls.checkIdentity("hash", Arrays.asList(declared), key);
			}
			return key;
		});
	}

	/**
	 * Returns the key for double-submit protection.
	 * @throws AnnotationProblem if the content of a parameter cannot be compared
	 */
	public static LockExpression userAndArguments(String name, ExpressionSite site) {
		return expression(name, site, new RequestDigest(site));
	}

	private static LockExpression expression(String name, ExpressionSite site, Evaluator evaluator) {
		return new LockExpression("keyGenerator " + name, site, evaluator,
				new Analysis(null, -1, "", false, null, null));
	}

}
