package io.distributedlock.testsupport.exclusion;

import java.lang.reflect.Field;

import org.assertj.core.util.introspection.FieldSupport;

/**
 * Accesses the private state of a store, such as a deadline that no command reports.
 */
public final class Fields {

	private Fields() {
	}

	/**
	 * Reads a field, or a path of fields with dots between their names.
	 */
	public static <T> T read(Object target, String path, Class<T> type) {
		return FieldSupport.extraction().fieldValue(path, type, target);
	}

	public static void write(Object target, String name, Object value) {
		try {
			Field field = target.getClass().getDeclaredField(name);
			field.setAccessible(true);
			field.set(target, value);
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalArgumentException(ex);
		}
	}

}
