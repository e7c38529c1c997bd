package io.distributedlock.text;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Finds the fields that the {@code equals} method of a class compares. Equal objects must
 * have the same key, so a key must not contain any other field, such as the version of an
 * entity that is compared by its id. Reflection does not reveal these fields, so they are
 * read from the class file.
 */
final class EqualityFields {

	private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
		@Override
		protected List<Field> computeValue(Class<?> type) {
			try {
				List<Field> fields = find(type);
				return fields.stream().allMatch(Field::trySetAccessible) ? fields : List.of();
			}
			catch (IOException | ReflectiveOperationException | IllegalArgumentException
					| UnsupportedOperationException ex) {
				return List.of();
			}
		}
	};

	private EqualityFields() {
	}

	/**
	 * Returns the fields in an order that is the same in every JVM.
	 * @return the accessible fields, or an empty list if the type is not a value type
	 */
	static List<Field> of(Class<?> type) {
		return FIELDS.get(type);
	}

	static boolean isOfJdk(Class<?> type) {
		return type.getName().startsWith("java.");
	}

	private static List<Field> find(Class<?> type) throws IOException, ReflectiveOperationException {
		if (type.isInterface() || type.isPrimitive() || type.isArray()) {
			return List.of();
		}
		var equals = type.getMethod("equals", Object.class);
		List<String> components = type.isRecord()
				? Arrays.stream(type.getRecordComponents()).map((component) -> component.getName()).toList()
				: List.of();
		List<Field> found = new ArrayList<>();
		// The method that the compiler generates for a record is final (JLS 8.10.3).
		if (type.isRecord() && Modifier.isFinal(equals.getModifiers())) {
			for (String component : components) {
				found.add(type.getDeclaredField(component));
			}
		}
		else if (!isOfJdk(equals.getDeclaringClass())) {
			found.addAll(new EqualsPaths(type).comparedFields());
			found.sort(Comparator.comparing((Field field) -> components.indexOf(field.getName()))
				.thenComparing(Field::getName)
				.thenComparing((field) -> field.getDeclaringClass().getName()));
		}
		return List.copyOf(found);
	}

}
