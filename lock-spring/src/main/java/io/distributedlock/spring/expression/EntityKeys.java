package io.distributedlock.spring.expression;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

import io.distributedlock.text.KeyText;

import org.springframework.util.ReflectionUtils;

/**
 * The rule for entities: the key of a stored entity must not contain fields that can
 * change. Such a key is rejected instead of replaced, because released versions use it.
 */
final class EntityKeys {

	private static final Set<String> ENTITY = Set.of("jakarta.persistence.Entity",
			"com.baomidou.mybatisplus.annotation.TableName");

	private static final Set<String> ID = Set.of("jakarta.persistence.Id", "jakarta.persistence.EmbeddedId",
			"org.springframework.data.annotation.Id", "com.baomidou.mybatisplus.annotation.TableId");

	private static final Set<String> NATURAL_ID = Set.of("org.hibernate.annotations.NaturalId");

	private static final ClassValue<Kind> KINDS = new ClassValue<>() {
		@Override
		protected Kind computeValue(Class<?> type) {
			try {
				return kindOf(type);
			}
			catch (LinkageError | TypeNotPresentException | IllegalStateException ex) {
				// The type refers to a missing class, and the method may never be called.
				return Kind.OTHER;
			}
		}
	};

	private static final ClassValue<List<Field>> IDS = new ClassValue<>() {
		@Override
		protected List<Field> computeValue(Class<?> type) {
			List<Field> ids = annotatedIds(type);
			Stream<Field> found = ids.isEmpty() ? Stream.ofNullable(ReflectionUtils.findField(type, "id"))
					: ids.stream();
			return found.filter(Field::trySetAccessible).toList();
		}
	};

	private EntityKeys() {
	}

	private static Kind kindOf(Class<?> type) {
		if (RequestDigest.isA(type, "org.hibernate.proxy.HibernateProxy"::equals)) {
			return Kind.PROXY;
		}
		List<Field> key = KeyText.fields(type);
		if (key.isEmpty()) {
			return Kind.OTHER;
		}
		List<Field> ids = annotatedIds(type);
		if (ids.isEmpty() && !Annotations.isOn(type, ENTITY)) {
			return Kind.OTHER;
		}
		if (key.size() == 1 && key.equals(ids)) {
			return Kind.ID;
		}
		// A business key, such as a UUID that is assigned when the entity is created.
		if (key.size() == 1 && List.of(String.class, UUID.class).contains(key.get(0).getType())) {
			return Kind.OTHER;
		}
		return key.stream()
			.allMatch((field) -> ids.contains(field) || field.getName().equals("id")
					|| Annotations.find(type, field, NATURAL_ID).isPresent()) ? Kind.OTHER : Kind.STATE;
	}

	private static List<Field> annotatedIds(Class<?> type) {
		List<Field> ids = new ArrayList<>();
		ReflectionUtils.doWithFields(type, ids::add, (field) -> Annotations.find(type, field, ID).isPresent());
		return ids;
	}

	/**
	 * Checks a value in a key, and replaces a Hibernate proxy, whose own fields are
	 * empty.
	 */
	static Object resolve(Object value, ExpressionSite site) {
		Object resolved = value;
		if (KINDS.get(value.getClass()) == Kind.PROXY) {
			// The id is available without a query, also outside of a session.
			boolean byId = KINDS.get(value.getClass().getSuperclass()) == Kind.ID;
			Object initializer = CurrentUser.call(value, "getHibernateLazyInitializer");
			resolved = site.beans()
				.convert(Objects
					.requireNonNull(CurrentUser.call(initializer, byId ? "getIdentifier" : "getImplementation")));
		}
		check(resolved, site);
		return resolved;
	}

	/**
	 * Rejects a stored entity whose key contains more than its id. A new entity has only
	 * its other fields.
	 */
	static void check(Object value, ExpressionSite site) {
		boolean proxy = KINDS.get(value.getClass()) == Kind.PROXY;
		Class<?> type = proxy ? value.getClass().getSuperclass() : value.getClass();
		if (KINDS.get(type) == Kind.STATE && !site.confirmation().given() && (proxy || isStored(value))) {
			site.confirmation()
				.requireForCall(() -> "The key contains a stored " + type.getName() + ", whose equals method compares "
						+ KeyText.fields(type).stream().map(Field::getName).toList()
						+ ". One row would get a different lock whenever such a field changes. Append ."
						+ IDS.get(type).stream().findFirst().map(Field::getName).orElse("id")
						+ " to the entity in the key, or declare a LockKeyConverter<" + type.getSimpleName()
						+ "> bean that returns its id.");
		}
	}

	private static boolean isStored(Object entity) {
		return IDS.get(entity.getClass()).stream().allMatch((field) -> {
			Object id = ReflectionUtils.getField(field, entity);
			return id != null
					&& !(field.getType().isPrimitive() && id instanceof Number number && number.longValue() == 0);
		});
	}

	private enum Kind {

		/** An entity whose key is its only id field. */
		ID,

		/** An entity whose key contains fields that can change. */
		STATE,

		/** A proxy that Hibernate has generated for an entity. */
		PROXY,

		/** Any other type, including an entity with a natural or composite id. */
		OTHER

	}

}
