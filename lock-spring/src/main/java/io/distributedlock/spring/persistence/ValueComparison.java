package io.distributedlock.spring.persistence;

import java.nio.ByteBuffer;
import java.sql.Blob;
import java.sql.Clob;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.metamodel.mapping.EmbeddableMappingType;
import org.hibernate.type.BasicType;
import org.hibernate.type.ComponentType;
import org.hibernate.type.EntityType;
import org.hibernate.type.Type;
import org.hibernate.type.descriptor.converter.spi.BasicValueConverter;
import org.hibernate.type.descriptor.java.spi.UnknownBasicJavaType;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;
import org.springframework.util.SerializationUtils;

/**
 * Determines how certain it is that a value has changed. Hibernate's dirty check is not
 * sufficient, because many classes have no {@code equals}, and columns round values.
 */
final class ValueComparison {

	private static final int MAX_COPIES = 32;

	private final SessionImplementor session;

	private final StoredForm form;

	ValueComparison(SessionImplementor session) {
		this.session = session;
		this.form = new StoredForm(session);
	}

	Match match(Type type, @Nullable Object before, @Nullable Object now) {
		if (before == now) {
			return Match.SAME;
		}
		if (type.isCollectionType() || before == LazyPropertyInitializer.UNFETCHED_PROPERTY
				|| now == LazyPropertyInitializer.UNFETCHED_PROPERTY) {
			return Match.UNKNOWN;
		}
		if (type instanceof ComponentType component) {
			return matchParts(component, before, now);
		}
		if (type instanceof BasicType<?> basic) {
			Match match = (before != null && now != null) ? matchBasic(basic, before, now) : Match.DIFFERENT;
			return (match == Match.DIFFERENT && isConvertedTo(basic, before, now)) ? Match.ROUNDED : match;
		}
		// Hibernate's dirty check ignores the inverse side of a one-to-one association,
		// and can throw an exception for a new entity.
		return (before != null && now != null && (type.isAnyType() ? !type.isDirty(before, now, this.session)
				: key(type, before).equals(key(type, now)))) ? Match.SAME : Match.DIFFERENT;
	}

	/** Returns a hash key. Values with equal keys are the same. */
	Object key(Type type, @Nullable Object value) {
		if (type instanceof ComponentType component && value != null) {
			return List.of(value.getClass(),
					IntStream.range(0, component.getSubtypes().length)
						.mapToObj((i) -> key(component.getSubtypes()[i], part(component, value, i)))
						.toList());
		}
		if (value == null) {
			return List.of();
		}
		return attempt(
				() -> (type instanceof EntityType association)
						? this.session.generateEntityKey(
								Objects.requireNonNull(
										this.session.getFactory().getPersistenceUnitUtil().getIdentifier(value)),
								association.getAssociatedEntityPersister(this.session.getFactory()))
						: this.form.comparable((BasicType<?>) type, value))
			.orElseGet(Object::new);
	}

	private Match matchParts(ComponentType type, @Nullable Object before, @Nullable Object now) {
		Match result = (before != null && now != null && before.getClass() != now.getClass()
				&& type.isDirty(before, now, this.session)) ? Match.DIFFERENT : Match.SAME;
		for (int i = 0; i < type.getSubtypes().length && result != Match.DIFFERENT; i++) {
			Match part = match(type.getSubtypes()[i], part(type, before, i), part(type, now, i));
			if (part == Match.DIFFERENT && isReadOnly(type, i)) {
				part = Match.UNKNOWN;
			}
			result = part.exceeds(result) ? part : result;
		}
		return result;
	}

	/** Updates the read-only parts and large objects of the application's embeddable. */
	@Nullable Object withReadOnlyParts(Type type, @Nullable Object before, @Nullable Object own, @Nullable Object now) {
		if (!(type instanceof ComponentType component) || own == null || now == null || now.getClass() != own.getClass()
				|| before == LazyPropertyInitializer.UNFETCHED_PROPERTY) {
			return own;
		}
		@Nullable Object[] parts = component.getPropertyValues(own);
		boolean replaced = false;
		for (int i = 0; i < component.getSubtypes().length; i++) {
			Type subtype = component.getSubtypes()[i];
			Object stored = part(component, now, i);
			Object loaded = part(component, before, i);
			boolean outdated = isReadOnly(component, i) && match(subtype, loaded, stored) == Match.DIFFERENT
					|| parts[i] == loaded && isLargeObject(loaded);
			Object next = outdated ? stored : withReadOnlyParts(subtype, loaded, parts[i], stored);
			replaced |= next != parts[i];
			parts[i] = next;
		}
		return replaced ? component.replacePropertyValues(own, parts, this.session) : own;
	}

	private static boolean isReadOnly(ComponentType type, int part) {
		EmbeddableMappingType mapping = type.getMappingModelPart().getEmbeddableTypeDescriptor();
		return mapping.getAggregateMapping() == null
				&& !mapping.getAttributeMapping(part).getAttributeMetadata().isUpdatable();
	}

	private static @Nullable Object part(ComponentType type, @Nullable Object value, int index) {
		return (value != null) ? type.getPropertyValue(value, index) : null;
	}

	private Match matchBasic(BasicType<?> type, Object before, Object now) {
		if (isLargeObject(before)) {
			return Match.UNKNOWN;
		}
		Object written = key(type, before);
		Object stored = key(type, now);
		if (written.equals(stored)) {
			return Match.SAME;
		}
		boolean equal = !type.isDirty(before, now, this.session);
		if (!written.equals(key(type, before))) {
			return matchObjects(type, before, now, equal);
		}
		if (StoredForm.isJson(type)) {
			Object one = tree(written::toString, before).orElse(written);
			Object other = tree(stored::toString, now).orElse(stored);
			if (one.equals(other)) {
				return (equal || before instanceof Set) ? Match.SAME : Match.ROUNDED;
			}
			// A nested set has a random order if its elements have no hashCode.
			if (!equal && !(before instanceof List) && unordered(one).equals(unordered(other))
					&& type.isDirty(before, type.deepCopy(before, this.session.getFactory()), this.session)
					&& (losesOrder(type, before) || losesOrder(type, now))) {
				return Match.UNKNOWN;
			}
		}
		if (equal) {
			// Hibernate knows which part of a date its column stores.
			return (before instanceof Date || before instanceof Calendar) ? Match.SAME : Match.EQUAL;
		}
		if (StoredForm.isRounded(type.convertToRelationalValue(before), type.convertToRelationalValue(now))) {
			// Most columns store a double exactly.
			return (written instanceof Double) ? Match.UNKNOWN : Match.ROUNDED;
		}
		return Match.DIFFERENT;
	}

	/** Such a value is never read, because its connection may be back in the pool. */
	private static boolean isLargeObject(@Nullable Object value) {
		return value instanceof Blob || value instanceof Clob;
	}

	/** A list keeps its order in every copy, and a random set in about half at most. */
	private boolean losesOrder(BasicType<?> type, Object value) {
		Optional<Object> original = tree(key(type, value)::toString, value);
		return Stream.generate(() -> key(type, type.deepCopy(value, this.session.getFactory())))
			.limit(MAX_COPIES)
			.anyMatch((copy) -> !original.equals(tree(copy::toString, value)));
	}

	/**
	 * Compares values whose column is unknown or random, as with user types and
	 * encryption. A difference is evidence only if a mere copy does not show one.
	 */
	private Match matchObjects(BasicType<?> type, Object before, Object now, boolean equal) {
		Object copy = Objects.requireNonNullElse(type.deepCopy(before, this.session.getFactory()), before);
		Optional<Object> bytes = serialized(type, before);
		if (bytes.isPresent() && bytes.equals(serialized(type, now))) {
			return Match.SAME;
		}
		Optional<Object> json = json(before);
		boolean sameJson = json.equals(json(now));
		if (equal) {
			return (json.isPresent() && sameJson
					&& (bytes.isEmpty() || before instanceof Map || before instanceof Collection)) ? Match.SAME
							: Match.EQUAL;
		}
		boolean hasEquals = !type.isDirty(before, copy, this.session) && (copy != before
				|| ClassUtils.getMethod(before.getClass(), "equals", Object.class).getDeclaringClass() != Object.class);
		// A map does not retain the classes of its values in JSON.
		return (hasEquals && !(before instanceof Map && json.isPresent()) || !sameJson && json.equals(json(copy))
				|| json.isEmpty() && bytes.isPresent() && bytes.equals(serialized(type, copy))) ? Match.DIFFERENT
						: Match.UNKNOWN;
	}

	// A copy has no history, such as the capacity of a map.
	private Optional<Object> serialized(Type type, Object value) {
		return attempt(
				() -> ByteBuffer.wrap(SerializationUtils.serialize(type.deepCopy(value, this.session.getFactory()))));
	}

	private Optional<Object> json(Object value) {
		return tree(() -> this.form.toJson(value, new UnknownBasicJavaType<>(value.getClass())), value)
			.filter((tree) -> value instanceof Map || value instanceof Set || !Map.of().equals(tree));
	}

	/** Ignores the spacing, the order of keys, and the order of a set. */
	private Optional<Object> tree(Supplier<String> json, Object value) {
		return attempt(() -> this.form.fromJson(json.get()))
			.map((tree) -> (value instanceof Set && tree instanceof List<?> all)
					? count(all.stream().map(Optional::ofNullable)) : tree);
	}

	private static Object unordered(@Nullable Object tree) {
		if (tree instanceof Map<?, ?> map) {
			return count(
					map.entrySet().stream().map((each) -> Arrays.asList(each.getKey(), unordered(each.getValue()))));
		}
		return (tree instanceof List<?> all) ? count(all.stream().map(ValueComparison::unordered))
				: Optional.ofNullable(tree);
	}

	private static Object count(Stream<?> values) {
		return values.collect(Collectors.groupingBy((each) -> each, Collectors.counting()));
	}

	/** A converter can normalize a value, for example null to an empty list. */
	@SuppressWarnings("unchecked")
	private boolean isConvertedTo(BasicType<?> type, @Nullable Object before, @Nullable Object now) {
		BasicValueConverter<Object, Object> converter = (BasicValueConverter<Object, Object>) type.getValueConverter();
		return converter != null
				&& attempt(() -> key(type, converter.toDomainValue(converter.toRelationalValue(before))))
					.equals(Optional.of(key(type, now)));
	}

	/** Returns nothing if the value does not support that form. */
	private static Optional<Object> attempt(Supplier<@Nullable Object> form) {
		try {
			return Optional.ofNullable(form.get());
		}
		catch (RuntimeException ex) {
			return Optional.empty();
		}
	}

	/** In the order of increasing evidence of a change. */
	enum Match {

		SAME,

		/** Equal according to an {@code equals} that may ignore fields. */
		EQUAL,

		/** Storing the earlier value can result in the later one. */
		ROUNDED,

		UNKNOWN,

		DIFFERENT;

		boolean exceeds(Match other) {
			return compareTo(other) > 0;
		}

	}

}
