package io.distributedlock.spring.transaction;

import java.lang.reflect.Field;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * A field of Spring that has no public getter, and on which a safety check depends. If
 * Spring renames the field or its class, every access fails, so that the check cannot
 * silently stop working.
 *
 * @param type the name of the declaring class, which may be private or optional
 * @param name the name of the field
 */
public record PrivateField(String type, String name) {

	/** The replica of a lazy data source. */
	public static final PrivateField READ_ONLY_DATA_SOURCE = new PrivateField(
			"org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy", "readOnlyDataSource");

	static final PrivateField MONGO_SESSION = new PrivateField("org.springframework.data.mongodb.MongoResourceHolder",
			"session");

	/**
	 * All fields, for the hints of native images and the tests of each Spring version.
	 */
	public static final List<PrivateField> ALL = List.of(READ_ONLY_DATA_SOURCE, MONGO_SESSION);

	/**
	 * Returns the value of this field in an instance of the declaring class.
	 */
	public @Nullable Object read(Object target) {
		try {
			Field field = declaringClass().getDeclaredField(this.name);
			field.setAccessible(true);
			return field.get(target);
		}
		catch (ReflectiveOperationException | RuntimeException ex) {
			throw unsupported(ex);
		}
	}

	/**
	 * Returns the value of this field, or null if the object has another class.
	 */
	public @Nullable Object readIfInstance(@Nullable Object target) {
		return (target != null && declaringClass().isInstance(target)) ? read(target) : null;
	}

	private Class<?> declaringClass() {
		try {
			return Class.forName(this.type, false, PrivateField.class.getClassLoader());
		}
		catch (ClassNotFoundException ex) {
			throw unsupported(ex);
		}
	}

	private IllegalStateException unsupported(Exception cause) {
		return new IllegalStateException("Distributed locks cannot read " + this.type + "." + this.name
				+ " in this version of Spring, so a safety check cannot run. Upgrade the lock library, or use a"
				+ " version of Spring Boot that it supports.", cause);
	}

}
