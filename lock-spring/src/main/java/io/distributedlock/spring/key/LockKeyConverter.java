package io.distributedlock.spring.key;

import java.util.UUID;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;

/**
 * A bean that makes an application type usable in the keys of {@code @DistributedLock}.
 *
 * <pre>
 * &#64;Bean
 * LockKeyConverter&lt;Sku&gt; skuKeys() {
 *     return LockKeyConverter.of(Sku.class, Sku::getCode);
 * }
 * </pre>
 * <p>
 * The converter applies to the type and its subtypes, also inside a record, a collection
 * or a concatenation. If several converters apply, the one for the most specific type is
 * used.
 *
 * @param <T> the type that is converted
 */
public final class LockKeyConverter<T> {

	private final Class<T> type;

	private final Function<? super T, ? extends @Nullable Object> conversion;

	private LockKeyConverter(Class<T> type, Function<? super T, ? extends @Nullable Object> conversion) {
		this.type = type;
		this.conversion = conversion;
	}

	/**
	 * Creates a converter.
	 * @param <T> the type that is converted
	 * @param type an application type
	 * @param conversion returns a value of a supported key type, which must be the same
	 * in every JVM for objects that need the same lock
	 * @return the converter
	 * @throws IllegalArgumentException if the type is a class of the JDK that is already
	 * supported
	 */
	public static <T> LockKeyConverter<T> of(Class<T> type,
			Function<? super T, ? extends @Nullable Object> conversion) {
		if (type.isPrimitive() || type.isAssignableFrom(String.class) || type.isAssignableFrom(Long.class)
				|| type == Integer.class || type == UUID.class) {
			throw new IllegalArgumentException("The keys of " + type.getName() + " cannot be changed by a"
					+ " LockKeyConverter. Convert the value in the key expression instead.");
		}
		return new LockKeyConverter<>(type, conversion);
	}

	/**
	 * Returns the type that is converted.
	 * @return the type
	 */
	public Class<T> type() {
		return this.type;
	}

	/**
	 * Converts a value.
	 * @param value an instance of the {@link #type()}
	 * @return the value that represents it in a key
	 * @throws IllegalArgumentException if the conversion returns null
	 */
	public Object convert(Object value) {
		Object converted = this.conversion.apply(this.type.cast(value));
		if (converted == null) {
			throw new IllegalArgumentException("The LockKeyConverter for " + this.type.getName()
					+ " returned null. Return a value that identifies the object.");
		}
		return converted;
	}

}
