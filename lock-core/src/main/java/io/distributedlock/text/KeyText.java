package io.distributedlock.text;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.net.URI;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.ArrayList;
import java.util.Currency;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Converts a part of a key to a string that is the same for equal values in every JVM.
 * Instances of different versions share locks, so this format must not change.
 * <p>
 * A list or array is written as {@code [a,b]}, a set as <code>{a,b}</code>, a map as
 * <code>{k=v}</code> and a value object as {@code (a,b)}. Sets and maps are sorted by
 * their text. An {@code Optional} and a value object with one field are written as their
 * content. Inside brackets, a backslash escapes these delimiters, {@code \0} is null and
 * {@code \e} is the empty string.
 */
public final class KeyText {

	/** Maximum number of values in one part of a key. */
	public static final int MAX_VALUES = 10_000;

	/** Maximum nesting of the values in one part of a key. */
	public static final int MAX_DEPTH = 32;

	private static final String DELIMITERS = "\\,=[]{}()";

	private final BiFunction<Object, Integer, Object> converter;

	private final int maxValues;

	private final int maxDepth;

	private int values;

	private @Nullable KeyForm form;

	private KeyText(BiFunction<Object, Integer, Object> converter, int maxValues, int maxDepth) {
		this.converter = converter;
		this.maxValues = maxValues;
		this.maxDepth = maxDepth;
	}

	/**
	 * Returns the text of a value.
	 * @param value the value
	 * @param converter replaces the value and each value in it, or returns its argument
	 * @param maxValues the maximum number of values
	 * @return the text, or null if the value is null or wraps null
	 * @throws UnusableValueException if the value has no such text
	 */
	public static @Nullable String of(@Nullable Object value, UnaryOperator<Object> converter, int maxValues) {
		return new KeyText((part, depth) -> converter.apply(part), maxValues, MAX_DEPTH).text(value, 0, false);
	}

	/**
	 * Returns the text and the form of a part of a key.
	 * @param value the value
	 * @param converter replaces the value and each value in it, or returns its argument
	 * @return the part, or null if the value is null or wraps null
	 * @throws UnusableValueException if the value has no text
	 */
	public static @Nullable KeyPart part(@Nullable Object value, UnaryOperator<Object> converter) {
		KeyText writer = new KeyText((part, depth) -> converter.apply(part), MAX_VALUES, MAX_DEPTH);
		String text = writer.text(value, 0, false);
		return (text != null) ? new KeyPart(text, writer.form) : null;
	}

	/**
	 * Returns the text of a value of any depth. The converter receives the values
	 * depth-first, each with its depth, and must limit that depth.
	 */
	public static @Nullable String ofTree(Object value, BiFunction<Object, Integer, Object> converter, int maxValues) {
		return new KeyText(converter, maxValues, Integer.MAX_VALUE).text(value, 0, false);
	}

	/**
	 * Returns whether the values of a type are written without brackets or fields.
	 */
	public static boolean isScalar(Class<?> type) {
		return CharSequence.class.isAssignableFrom(type) || Number.class.isAssignableFrom(type) || type == Boolean.class
				|| type == Character.class || type == UUID.class || type == Locale.class || type == Currency.class
				|| type.isPrimitive() || Enum.class.isAssignableFrom(type) || Date.class.isAssignableFrom(type)
				|| isTime(type);
	}

	private static boolean isTime(Class<?> type) {
		return type.getPackageName().equals("java.time") && (TemporalAccessor.class.isAssignableFrom(type)
				|| TemporalAmount.class.isAssignableFrom(type) || ZoneId.class.isAssignableFrom(type));
	}

	/**
	 * Returns the fields that form the key of a value object.
	 * @return the fields, or an empty list if the type is not a value type
	 */
	public static List<Field> fields(Class<?> type) {
		return EqualityFields.of(type);
	}

	/**
	 * Returns the accessible fields that enter the hash code of an object.
	 */
	public static List<Field> hashFields(Class<?> type) {
		return HashFields.of(type);
	}

	private @Nullable String text(@Nullable Object original, int depth, boolean nested) {
		if (depth > this.maxDepth) {
			throw new UnusableValueException("refers to itself or is nested more than " + this.maxDepth
					+ " levels deep. Use the id of the object instead.");
		}
		if (++this.values > this.maxValues) {
			throw new UnusableValueException(
					"consists of more than " + this.maxValues + " values. Use an id that identifies them instead.");
		}
		if (original == null) {
			return nested ? "\\0" : null;
		}
		Object value = this.converter.apply(original, depth);
		String scalar = scalar(value);
		if (scalar != null) {
			return nested ? escape(scalar) : scalar;
		}
		if (value instanceof Optional<?> optional) {
			return text(optional.orElse(null), depth + 1, nested);
		}
		String container = container(value, depth);
		if (container != null) {
			if (!nested) {
				this.form = KeyForm.of(KeyForm.Kind.LIST, listSize(value));
			}
			return container;
		}
		List<@Nullable Object> fields = fieldValues(value);
		if (!nested) {
			this.form = KeyForm.of(KeyForm.Kind.RECORD, fields.size());
		}
		return (fields.size() == 1) ? text(fields.get(0), depth + 1, nested)
				: texts(fields.stream(), depth).collect(Collectors.joining(",", "(", ")"));
	}

	private static int listSize(Object container) {
		if (container instanceof List<?> list) {
			return list.size();
		}
		return container.getClass().isArray() ? Array.getLength(container) : 0;
	}

	private static @Nullable String scalar(Object value) {
		if (value instanceof URI uri) {
			return UriText.of(uri);
		}
		if (value instanceof Enum<?> constant && !(value instanceof CharSequence)) {
			return constant.name();
		}
		// The zone of a point in time is often the default of the JVM that has read it.
		if (value instanceof ZonedDateTime time) {
			return time.toInstant().toString();
		}
		if (value instanceof OffsetDateTime time) {
			return time.toInstant().toString();
		}
		if (value instanceof Date date) {
			return switch (date.getClass().getName()) {
				case "java.sql.Date" -> throw zoned(date, "toLocalDate()");
				case "java.sql.Time" -> throw zoned(date, "toLocalTime()");
				case "java.sql.Timestamp" -> date.toInstant().toString();
				default -> Instant.ofEpochMilli(date.getTime()).toString();
			};
		}
		if (!isScalar(value.getClass())) {
			return null;
		}
		String text = value.toString();
		if (text.indexOf('@') > 0 && text
			.equals(value.getClass().getName() + "@" + Integer.toHexString(System.identityHashCode(value)))) {
			throw unusable(value);
		}
		return text;
	}

	private @Nullable String container(Object value, int depth) {
		if (value instanceof List<?> list) {
			return texts(list.stream(), depth).collect(Collectors.joining(",", "[", "]"));
		}
		if (value.getClass().isArray()) {
			return texts(IntStream.range(0, Array.getLength(value)).mapToObj((i) -> Array.get(value, i)), depth)
				.collect(Collectors.joining(",", "[", "]"));
		}
		if (value instanceof Set<?> set) {
			return texts(set.stream(), depth).sorted().collect(Collectors.joining(",", "{", "}"));
		}
		if (value instanceof Map<?, ?> map) {
			return map.entrySet()
				.stream()
				.map((entry) -> text(entry.getKey(), depth + 1, true) + "=" + text(entry.getValue(), depth + 1, true))
				.sorted()
				.collect(Collectors.joining(",", "{", "}"));
		}
		return null;
	}

	private Stream<String> texts(Stream<?> elements, int depth) {
		return elements.map((element) -> String.valueOf(text(element, depth + 1, true)));
	}

	private static List<@Nullable Object> fieldValues(Object value) {
		List<Field> fields = fields(value.getClass());
		if (fields.isEmpty()) {
			throw unusable(value);
		}
		List<@Nullable Object> values = new ArrayList<>();
		try {
			for (Field field : fields) {
				values.add(field.get(value));
			}
		}
		catch (IllegalAccessException ex) {
			throw new IllegalStateException("The field was made accessible", ex);
		}
		return values;
	}

	private static String escape(String text) {
		StringBuilder escaped = new StringBuilder(text.isEmpty() ? "\\e" : "");
		for (char c : text.toCharArray()) {
			escaped.append((DELIMITERS.indexOf(c) >= 0) ? "\\" : "").append(c);
		}
		return escaped.toString();
	}

	private static UnusableValueException zoned(Date date, String conversion) {
		return new UnusableValueException("is or contains a " + date.getClass().getName()
				+ ", which equals a java.util.Date but represents a local value"
				+ " in the time zone of the JVM. Use the result of its method " + conversion + " instead.");
	}

	private static UnusableValueException unusable(Object value) {
		return new UnusableValueException("is or contains a " + value.getClass().getName()
				+ ", whose string representation may differ between instances. Use a String,"
				+ " number, UUID, URI, enum constant or java.time value, or a record, List or Set of"
				+ " these. A class is supported if its equals method only compares such fields.");
	}

	/**
	 * Thrown for a value that cannot be a part of a key. The message continues a sentence
	 * whose subject is that part.
	 */
	public static final class UnusableValueException extends IllegalArgumentException {

		private static final long serialVersionUID = 1L;

		UnusableValueException(String message) {
			super(message);
		}

	}

}
