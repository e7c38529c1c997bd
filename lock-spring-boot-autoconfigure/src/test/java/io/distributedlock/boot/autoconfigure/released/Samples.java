package io.distributedlock.boot.autoconfigure.released;

import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Records with a value in every component.
 */
final class Samples {

	private static final Map<Type, Object> VALUES = Map.of(String.class, "text", Duration.class,
			Duration.ofMillis(1500), Instant.class, Instant.EPOCH, int.class, 1, long.class, 1L, double.class, 0.5,
			boolean.class, true, Boolean.class, true);

	private Samples() {
	}

	static Object of(Type type) {
		Object value = VALUES.get(type);
		if (value != null) {
			return value;
		}
		if (type instanceof ParameterizedType list && list.getRawType() == List.class) {
			return List.of(of(list.getActualTypeArguments()[0]));
		}
		if (type instanceof Class<?> known && known.isEnum()) {
			return known.getEnumConstants()[0];
		}
		if (type instanceof Class<?> known && known.isRecord()) {
			return ofRecord(known);
		}
		throw new IllegalArgumentException("No sample of " + type);
	}

	private static Object ofRecord(Class<?> type) {
		RecordComponent[] components = type.getRecordComponents();
		try {
			Constructor<?> constructor = type
				.getDeclaredConstructor(Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
			return constructor
				.newInstance(Stream.of(components).map((component) -> of(component.getGenericType())).toArray());
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalStateException(ex);
		}
	}

}
