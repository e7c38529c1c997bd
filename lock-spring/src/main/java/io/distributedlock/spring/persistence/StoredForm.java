package io.distributedlock.spring.persistence;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.time.temporal.Temporal;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collection;
import java.util.Date;
import java.util.Map;
import java.util.Optional;

import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.type.BasicType;
import org.hibernate.type.SqlTypes;
import org.hibernate.type.descriptor.java.JavaType;
import org.hibernate.type.descriptor.java.spi.UnknownBasicJavaType;
import org.hibernate.type.format.FormatMapper;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;
import org.springframework.util.ObjectUtils;

/**
 * Converts values of entities to the form that the database stores.
 */
final class StoredForm {

	private final SessionImplementor session;

	StoredForm(SessionImplementor session) {
		this.session = session;
	}

	/** A read-only entity has no snapshot, so its values are used. */
	static Object[] snapshot(Object entity, EntityEntry entry) {
		return (entry.getLoadedState() != null) ? entry.getLoadedState() : entry.getPersister().getValues(entity);
	}

	/** Hibernate adds these properties, whose columns belong to another mapping. */
	static boolean isSynthetic(String property) {
		return property.startsWith("_") && (property.equals("_identifierMapper") || property.endsWith("Backref"));
	}

	/**
	 * Returns a value whose {@code equals} detects every change of the column. That of an
	 * application's class may ignore fields.
	 */
	@Nullable Object comparable(BasicType<?> type, @Nullable Object value) {
		// An encrypting converter can return another result for each call.
		if (value == null || value instanceof String || value instanceof Long || value instanceof Temporal) {
			return value;
		}
		// The snapshot of Hibernate 6 turns a Timestamp into a Date, which it does not
		// equal.
		if (value instanceof Date date) {
			return (date instanceof Timestamp exact && type.getJavaType() != Date.class) ? exact.toInstant()
					: Instant.ofEpochMilli(date.getTime());
		}
		Object stored = type.convertToRelationalValue(value);
		return (stored != null && isJson(type)) ? toJson(stored, type.getJdbcJavaType()) : comparable(stored);
	}

	private static @Nullable Object comparable(@Nullable Object stored) {
		if (stored instanceof byte[] bytes) {
			return ByteBuffer.wrap(bytes);
		}
		if (stored instanceof Collection || ObjectUtils.isArray(stored)) {
			return Arrays
				.stream((stored instanceof Collection<?> all) ? all.toArray() : ObjectUtils.toObjectArray(stored))
				.map((each) -> Optional.ofNullable(comparable(each)))
				.toList();
		}
		Assert.state(
				stored == null || stored instanceof Enum
						|| stored.getClass().getName().startsWith("java.") && !(stored instanceof Map),
				"value without a reliable equals");
		return (stored instanceof BigDecimal number) ? number.stripTrailingZeros() : stored;
	}

	@SuppressWarnings("unchecked")
	String toJson(Object value, JavaType<?> type) {
		return mapper().toString(value, (JavaType<Object>) type, this.session);
	}

	// For the type Object, the mapper would return the text.
	@Nullable Object fromJson(String json) {
		return mapper().fromString("[" + json + "]", new UnknownBasicJavaType<>(Object[].class), this.session)[0];
	}

	private FormatMapper mapper() {
		return this.session.getFactory().getSessionFactoryOptions().getJsonFormatMapper();
	}

	// Hibernate 6, of Spring Boot 3, cannot tell it of itself.
	static boolean isJson(BasicType<?> type) {
		int code = type.getJdbcType().getDefaultSqlTypeCode();
		return code == SqlTypes.JSON || code == SqlTypes.JSON_ARRAY;
	}

	static boolean isRounded(@Nullable Object written, @Nullable Object stored) {
		if (written instanceof BigDecimal number && stored instanceof BigDecimal rounded) {
			return number.setScale(rounded.scale(), RoundingMode.HALF_UP).compareTo(rounded) == 0;
		}
		if (written instanceof Double number && stored instanceof Double rounded && Double.isFinite(number + rounded)) {
			// The column's scale is unknown, and a change by one cent must be detected.
			BigDecimal decimal = BigDecimal.valueOf(rounded);
			return isRounded(BigDecimal.valueOf(number), decimal.setScale(Math.max(2, decimal.scale())));
		}
		if (time(written) instanceof Temporal time && time(stored) instanceof Temporal rounded
				&& time.isSupported(ChronoUnit.SECONDS)) {
			long precision = Duration.ofSeconds(1).toNanos();
			while (rounded.getLong(ChronoField.NANO_OF_SECOND) % precision != 0) {
				precision /= 10;
			}
			return Duration.between(time, rounded).abs().compareTo(Duration.ofNanos(precision)) < 0;
		}
		// A column of a fixed length is padded.
		return written instanceof String text && stored instanceof String padded && padded.startsWith(text)
				&& padded.substring(text.length()).chars().allMatch((each) -> each == ' ');
	}

	private static @Nullable Object time(@Nullable Object value) {
		if (value instanceof Date date) {
			return (date instanceof Timestamp exact) ? exact.toInstant() : Instant.ofEpochMilli(date.getTime());
		}
		return (value instanceof Calendar calendar) ? calendar.toInstant() : value;
	}

}
