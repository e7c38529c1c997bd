package io.distributedlock.spring;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import org.slf4j.LoggerFactory;

import org.springframework.core.annotation.AliasFor;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ObjectUtils;

/**
 * Warns about values of composed annotations that do not reach the lock. This is not a
 * finding of the audit, which could fail the startup of an existing application.
 */
final class IgnoredAttributes {

	private final Set<List<?>> reported = ConcurrentHashMap.newKeySet();

	void check(MergedAnnotation<DistributedLock> lock) {
		for (MergedAnnotation<?> own = lock.getMetaSource(); own != null; own = own.getMetaSource()) {
			for (Method attribute : own.getType().getDeclaredMethods()) {
				if (isIgnored(attribute, own, lock)
						&& this.reported.add(List.of(attribute, String.valueOf(lock.getSource())))) {
					LoggerFactory.getLogger(IgnoredAttributes.class)
						.warn("The lock on {} ignores the attribute '{}' of @{}. Declare that attribute with"
								+ " @AliasFor(annotation = DistributedLock.class) and the type that it has in"
								+ " @DistributedLock, or rename it if it has another purpose. If the alias changes the"
								+ " lock's name or key, instances with and without it do not exclude each other.",
								lock.getSource(), attribute.getName(), own.getType().getSimpleName());
				}
			}
		}
	}

	// Values are compared, because Spring 6 also applies most attributes by their name.
	private static boolean isIgnored(Method attribute, MergedAnnotation<?> own, MergedAnnotation<?> lock) {
		String name = attribute.getName();
		AliasFor alias = attribute.getAnnotation(AliasFor.class);
		return (alias == null || alias.annotation() == Annotation.class) && lock.getDefaultValue(name).isPresent()
				&& !values(own, name).isEmpty() && !values(own, name).equals(values(lock, name));
	}

	private static List<String> values(MergedAnnotation<?> annotation, String name) {
		Object value = annotation.getValue(name).orElse("");
		return (ObjectUtils.isArray(value) ? Arrays.stream(ObjectUtils.toObjectArray(value)) : Stream.of(value))
			.map(String::valueOf)
			.filter((text) -> !text.isEmpty())
			.toList();
	}

}
