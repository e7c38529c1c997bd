package io.distributedlock.spring.expression;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.text.KeyText;
import org.jspecify.annotations.Nullable;

import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.core.ResolvableType;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * What the declared type of a value reveals at startup.
 */
public final class StaticTypes {

	private StaticTypes() {
	}

	/**
	 * Returns whether the values of a type usually belong to a subtype.
	 */
	public static boolean isOpen(Class<?> type) {
		return type == Object.class
				|| (Modifier.isAbstract(type.getModifiers()) && !type.isArray() && !type.isPrimitive());
	}

	/**
	 * Returns the type of a public property or field.
	 * @return the type, or null if there is no such property
	 */
	public static @Nullable ResolvableType property(Class<?> type, String name) {
		String suffix = StringUtils.capitalize(name);
		for (String candidate : List.of("get" + suffix, "get" + name, "is" + suffix, name)) {
			for (Method method : type.getMethods()) {
				if (method.getName().equals(candidate) && method.getParameterCount() == 0 && !method.isBridge()) {
					return ResolvableType.forMethodReturnType(method, type);
				}
			}
		}
		if (Arrays.stream(type.getMethods())
			.anyMatch((method) -> method.getName().equals("get" + suffix)
					|| method.getName().startsWith("get" + suffix + "-"))) {
			// Inherited from a package-private class, or renamed for a Kotlin value
			// class.
			return ResolvableType.forClass(Object.class);
		}
		Field field = ReflectionUtils.findField(type, name);
		return (field != null && Modifier.isPublic(field.getModifiers())) ? ResolvableType.forField(field, type) : null;
	}

	/**
	 * Returns the readable properties of an application class, the likeliest id first.
	 */
	public static List<String> properties(Class<?> type) {
		if (KeyText.isScalar(type) || type.isArray() || type.getName().startsWith("java.")) {
			return List.of();
		}
		Set<String> names = new HashSet<>();
		ReflectionUtils.doWithFields(type, (field) -> names.add(field.getName()),
				(field) -> !Modifier.isStatic(field.getModifiers()));
		Arrays.stream(type.getMethods())
			.map(Method::getName)
			.filter((name) -> name.matches("get[A-Z].*") && !name.equals("getClass"))
			.forEach((name) -> names.add(StringUtils.uncapitalize(name.substring(3))));
		return names.stream()
			.filter((name) -> property(type, name) != null)
			.sorted(Comparator.comparing((String name) -> !name.equals("id"))
				.thenComparing((name) -> !name.matches("(?i).*(id|code|key|no|number)"))
				.thenComparing(Comparator.naturalOrder()))
			.toList();
	}

	/**
	 * Returns the element type of an array or {@code Iterable}, or null for other types.
	 */
	public static @Nullable ResolvableType element(ResolvableType type) {
		if (type.isArray()) {
			return type.getComponentType();
		}
		return Iterable.class.isAssignableFrom(type.toClass()) ? type.as(Iterable.class).getGeneric(0) : null;
	}

	/**
	 * Finds a class that keeps the values of a type from being a part of a key.
	 * @return the type itself or that of a value in it, or null if there is none
	 */
	public static @Nullable Class<?> findUnusable(ResolvableType type, KeyBeans beans) {
		try {
			return findUnusable(type, beans, new HashSet<>());
		}
		catch (LinkageError | TypeNotPresentException ex) {
			// The type refers to a missing class, and the method may never be called.
			return null;
		}
	}

	private static @Nullable Class<?> findUnusable(ResolvableType type, KeyBeans beans, Set<String> visited) {
		Class<?> raw = type.toClass();
		if (raw == void.class) {
			return raw;
		}
		if (KeyText.isScalar(raw) || raw == URI.class || raw == Class.class || raw == Method.class
				|| raw == SimpleKey.class || !visited.add(type.toString())) {
			return null;
		}
		Stream<ResolvableType> parts;
		if (raw.isArray()) {
			parts = Stream.of(type.getComponentType());
		}
		else if (raw == Optional.class || Collection.class.isAssignableFrom(raw) || Map.class.isAssignableFrom(raw)) {
			Class<?> container = Map.class.isAssignableFrom(raw) ? Map.class : Collection.class;
			parts = Arrays.stream(((raw == Optional.class) ? type : type.as(container)).getGenerics());
		}
		else if (isOpen(raw) || beans.mayConvert(raw)) {
			return null;
		}
		else if (KeyText.fields(raw).isEmpty()) {
			return raw;
		}
		else {
			parts = KeyText.fields(raw).stream().map((field) -> ResolvableType.forField(field, type));
		}
		return parts.flatMap((part) -> Stream.<Class<?>>ofNullable(findUnusable(part, beans, visited)))
			.findFirst()
			.orElse(null);
	}

}
