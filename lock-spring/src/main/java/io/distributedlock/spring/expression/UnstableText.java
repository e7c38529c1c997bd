package io.distributedlock.spring.expression;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Hashtable;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.Spliterator;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Pattern;

import io.distributedlock.text.KeyText;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the reason why equal values can have different string representations, which
 * would give them different locks: an identity hash code, or the iteration order of a
 * collection.
 */
public final class UnstableText {

	// Four digits exclude nearly all email addresses, and one hash code in 500,000.
	private static final Pattern HASH_CODE = Pattern.compile("@[0-9a-f]{4}");

	// Allows for objects that are on the way to a printed one, such as those of a proxy.
	private static final int UNPRINTED_OBJECTS = 256;

	// Compared with the nest host, which includes views such as keySet() and values().
	private static final Set<Class<?>> HASH_TABLES = Set.of(HashSet.class, HashMap.class, Hashtable.class,
			ConcurrentHashMap.class, IdentityHashMap.class, WeakHashMap.class, Set.of().getClass().getNestHost());

	private UnstableText() {
	}

	/**
	 * Finds an object whose identity hash code is part of the text of a value. The search
	 * follows elements and fields, because any {@code toString()} can include that of
	 * another object. An object that is not printed is never reported, and neither is a
	 * string that only looks like a hash code.
	 * @param value the value
	 * @param text its string representation
	 * @return the value or an object that it refers to, or null if there is none
	 */
	public static @Nullable Object findIdentity(Object value, String text) {
		if (text.indexOf('@') < 0 || !HASH_CODE.matcher(text).find()) {
			return null;
		}
		// JPA entities often return getClass().hashCode() as their hash code.
		return find(value, text,
				(candidate) -> showsIdentity(text, candidate) || showsIdentity(text, candidate.getClass())
						|| (showsHashCode(text, candidate) && findIdentityHash(candidate, false) != null));
	}

	/**
	 * Returns whether the text of a value contains the result of
	 * {@link Object#toString()}, which different objects can share.
	 */
	static boolean containsDefaultText(Object value, String text) {
		return text.indexOf('@') >= 0 && find(value, text, (candidate) -> showsHashCode(text, candidate)) != null;
	}

	private static boolean showsHashCode(String text, Object candidate) {
		// The hash code of an object that is not printed must not be computed.
		String prefix = candidate.getClass().getName() + "@";
		return text.contains(prefix) && text.contains(prefix + Integer.toHexString(candidate.hashCode()));
	}

	static @Nullable Object find(Object value, String text, Predicate<Object> shown) {
		Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
		List<Object> queue = new ArrayList<>(List.of(value));
		int limit = text.length() + UNPRINTED_OBJECTS;
		for (int i = 0; i < queue.size(); i++) {
			Object candidate = queue.get(i);
			if (shown.test(candidate)) {
				return candidate;
			}
			try {
				parts(candidate, i == 0).stream()
					.limit(limit)
					.filter((part) -> part != null && !(part instanceof String))
					.filter((part) -> queue.size() < limit && visited.add(part))
					.forEach(queue::add);
			}
			catch (RuntimeException ex) {
				// A collection that cannot be iterated (it is lazy, or another thread is
				// changing it) is not one that toString() has just printed.
			}
		}
		return null;
	}

	/**
	 * Finds an object whose identity hash code enters the hash code of a value. Enum
	 * constants and classes are such objects.
	 * @param arrayIdentity whether the value is hashed by identity if it is an array
	 * @return the value or a part of it, or null if there is none
	 */
	static @Nullable Object findIdentityHash(Object value, boolean arrayIdentity) {
		Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
		List<Object> queue = new ArrayList<>(List.of(value));
		for (int i = 0; i < queue.size(); i++) {
			Object candidate = queue.get(i);
			boolean array = candidate.getClass().isArray();
			if (array ? (arrayIdentity && (i == 0 || value instanceof Record || value instanceof Collection))
					: (candidate.hashCode() == System.identityHashCode(candidate)
							|| candidate.hashCode() == candidate.getClass().hashCode())) {
				return candidate;
			}
			List<@Nullable Object> parts = new ArrayList<>();
			Collection<?> elements = elements(candidate);
			if (elements != null) {
				parts.addAll(elements);
			}
			KeyText.hashFields(candidate.getClass())
				.forEach((field) -> parts.add(ReflectionUtils.getField(field, candidate)));
			parts.stream().filter((part) -> part != null && visited.add(part)).forEach(queue::add);
		}
		return null;
	}

	private static boolean showsIdentity(String text, Object candidate) {
		return text.contains("@" + Integer.toHexString(System.identityHashCode(candidate)));
	}

	/**
	 * Finds a collection or map that is printed in an order that its contents do not
	 * determine. A {@code toString()} that the application has written is trusted.
	 * @param value the value
	 * @return the value or a part of it, or null if there is none
	 */
	static @Nullable Object findUnordered(@Nullable Object value) {
		if (value == null || value instanceof Number || value instanceof String || !printsAllParts(value)) {
			return null;
		}
		if (isUnordered(value)) {
			return value;
		}
		for (Object part : parts(value, true)) {
			Object unordered = (part != value) ? findUnordered(part) : null;
			if (unordered != null) {
				return unordered;
			}
		}
		return null;
	}

	private static boolean printsAllParts(Object value) {
		if (!(value instanceof Record || value instanceof Map)) {
			return elements(value) != null;
		}
		Method toString = ReflectionUtils.findMethod(value.getClass(), "toString");
		// The method that the compiler generates for a record is final (JLS 8.10.3).
		return toString != null && ((value instanceof Record) ? Modifier.isFinal(toString.getModifiers())
				: isOfJdk(toString.getDeclaringClass()));
	}

	/**
	 * Returns whether a value is a collection or map that can be iterated in a different
	 * order than an equal one. A set that keeps the order of insertion is accepted in
	 * ascending order only, so that equal sets have at most one accepted order.
	 */
	static boolean isUnordered(@Nullable Object value) {
		Object keys = (value instanceof Map<?, ?> map) ? map.keySet() : value;
		if (value == null || !(keys instanceof Collection<?> elements) || keys instanceof List
				|| keys instanceof SortedSet || elements.size() < 2) {
			return false;
		}
		int required = (value instanceof Set) ? Spliterator.SORTED : Spliterator.ORDERED;
		return !elements.spliterator().hasCharacteristics(required)
				&& (HASH_TABLES.contains(value.getClass().getNestHost()) || !isAscending(elements));
	}

	@SuppressWarnings("unchecked")
	private static boolean isAscending(Collection<?> elements) {
		@Nullable Object[] array = elements.toArray();
		try {
			for (int i = 1; i < array.length; i++) {
				if (array[i] == null || !(array[i - 1] instanceof Comparable<?> previous)
						|| ((Comparable<Object>) previous).compareTo(array[i]) >= 0) {
					return false;
				}
			}
			return true;
		}
		catch (ClassCastException ex) {
			return false;
		}
	}

	/**
	 * Returns the elements or the field values of an object.
	 * @param printed whether the object is known to be printed. If it is not, the lazy
	 * collection of a persistence provider must not be iterated, which would load it
	 */
	private static Collection<?> parts(Object value, boolean printed) {
		boolean iterable = printed || isOfJdk(value.getClass()) || value instanceof Object[]
				|| value instanceof AbstractCollection || value instanceof AbstractMap;
		Collection<?> elements = iterable ? elements(value) : null;
		if (elements != null) {
			return elements;
		}
		if (Proxy.isProxyClass(value.getClass())) {
			return List.of(Proxy.getInvocationHandler(value));
		}
		List<@Nullable Object> values = new ArrayList<>();
		ReflectionUtils.doWithFields(value.getClass(), (field) -> values.add(field.get(value)),
				UnstableText::isReadable);
		return values;
	}

	private static boolean isReadable(Field field) {
		return !Modifier.isStatic(field.getModifiers()) && !ClassUtils.isPrimitiveOrWrapper(field.getType())
				&& !isOfJdk(field.getDeclaringClass()) && field.trySetAccessible();
	}

	/**
	 * Returns the contents of a container.
	 * @return the elements, or null if the value is not a container
	 */
	static @Nullable Collection<?> elements(@Nullable Object value) {
		if (value instanceof Collection<?> collection) {
			return collection;
		}
		if (value instanceof Map<?, ?> map) {
			return map.entrySet();
		}
		if (value instanceof Map.Entry<?, ?> entry) {
			return Arrays.asList(entry.getKey(), entry.getValue());
		}
		if (value instanceof Optional<?> optional) {
			return optional.stream().toList();
		}
		if (value instanceof AtomicReference<?> reference) {
			return Collections.singleton(reference.get());
		}
		return (value instanceof Object[] array) ? Arrays.asList(array) : null;
	}

	private static boolean isOfJdk(Class<?> type) {
		return type.getName().startsWith("java.");
	}

}
