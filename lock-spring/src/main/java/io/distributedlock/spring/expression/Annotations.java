package io.distributedlock.spring.expression;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Finds annotations of optional libraries by their names, also as meta-annotations.
 */
final class Annotations {

	private Annotations() {
	}

	static boolean isOn(AnnotatedElement element, Set<String> names) {
		return on(element, names).findAny().isPresent();
	}

	static Stream<MergedAnnotation<Annotation>> on(AnnotatedElement element, Set<String> names) {
		return named(MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY), names);
	}

	static Stream<MergedAnnotation<Annotation>> named(MergedAnnotations annotations, Set<String> names) {
		return annotations.stream().filter((annotation) -> names.contains(annotation.getType().getName()));
	}

	/**
	 * Finds an annotation on a field, or on the getter or setter that a type has for it.
	 */
	static Optional<MergedAnnotation<Annotation>> find(Class<?> type, Field field, Set<String> names) {
		String suffix = StringUtils.capitalize(field.getName());
		return Stream
			.<@Nullable AnnotatedElement>of(field, ReflectionUtils.findMethod(type, "get" + suffix),
					ReflectionUtils.findMethod(type, "is" + suffix),
					ReflectionUtils.findMethod(type, "set" + suffix, field.getType()))
			.flatMap((member) -> (member != null) ? on(member, names) : Stream.empty())
			.findFirst();
	}

}
