package io.distributedlock.spring.lint;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.AnnotationProblem;

import org.springframework.core.annotation.AliasFor;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ObjectUtils;

/**
 * Finds the values of composed annotations that do not reach the lock.
 */
final class IgnoredAttributes {

	private static final Pattern EXPRESSION = Pattern.compile("#[\\p{L}{]|^(@\\w+\\.|T\\(|'.*'$)");

	// The names that other libraries give the attribute of the key.
	private static final Pattern KEY = Pattern.compile("(?i).*(key|expression).*");

	private IgnoredAttributes() {
	}

	/**
	 * Checks the annotations that a lock is declared through.
	 * @return the warnings about attributes that often have another purpose
	 * @throws AnnotationProblem if another attribute is ignored
	 */
	static List<AnnotationProblem> check(MergedAnnotation<?> lock) {
		List<AnnotationProblem> warnings = new ArrayList<>();
		for (MergedAnnotation<?> own = lock.getMetaSource(); own != null; own = own.getMetaSource()) {
			for (Method attribute : own.getType().getDeclaredMethods()) {
				AliasFor alias = attribute.getAnnotation(AliasFor.class);
				if (alias == null || alias.annotation() == Annotation.class) {
					check(attribute.getName(), own, lock).ifPresent(warnings::add);
				}
			}
		}
		return warnings;
	}

	private static Optional<AnnotationProblem> check(String name, MergedAnnotation<?> own, MergedAnnotation<?> lock) {
		List<String> values = values(own, name);
		boolean expression = values.stream().anyMatch(EXPRESSION.asPredicate());
		if (lock.getDefaultValue(name).isEmpty()) {
			if (expression && KEY.matcher(name).matches()
					&& Stream.of("key", "lockAll", "keyGenerator").allMatch((key) -> values(lock, key).isEmpty())) {
				throw problem(name, own, "key");
			}
			return Optional.empty();
		}
		// Values are compared, because Spring 6 also applies most attributes by their
		// name.
		if (values.isEmpty() || values.equals(values(lock, name))) {
			return Optional.empty();
		}
		if (name.equals("message") || (name.equals("value") && !expression)) {
			return Optional.of(problem(name, own, name));
		}
		throw problem(name, own, name);
	}

	private static AnnotationProblem problem(String name, MergedAnnotation<?> own, String target) {
		return new AnnotationProblem(
				"the lock ignores the attribute '" + name + "' of @" + own.getType().getSimpleName() + ".",
				"Declare that attribute with @AliasFor(annotation = DistributedLock.class, attribute = \"" + target
						+ "\") and the type that it has in @DistributedLock. To keep the current lock, remove the"
						+ " attribute, or rename it, for example to 'note'.");
	}

	private static List<String> values(MergedAnnotation<?> annotation, String name) {
		Object value = annotation.getValue(name).orElse("");
		return (ObjectUtils.isArray(value) ? Arrays.stream(ObjectUtils.toObjectArray(value)) : Stream.of(value))
			.map(String::valueOf)
			.filter((text) -> !text.isEmpty())
			.toList();
	}

}
