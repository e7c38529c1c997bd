package io.distributedlock.spring.expression;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.text.KeyText;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.util.ReflectionUtils;

/**
 * The rule for entities: the key of an entity must consist of its id. Any other key is
 * reported but not changed, because released versions use it, too.
 */
final class EntityKeys {

	private static final Logger logger = LoggerFactory.getLogger(EntityKeys.class);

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

	private final Set<List<Object>> reported = ConcurrentHashMap.newKeySet();

	private static Kind kindOf(Class<?> type) {
		if (RequestDigest.isA(type, "org.hibernate.proxy.HibernateProxy"::equals)) {
			return Kind.PROXY;
		}
		List<Field> key = KeyText.fields(type);
		if (key.isEmpty()) {
			return Kind.OTHER;
		}
		List<Field> ids = new ArrayList<>();
		ReflectionUtils.doWithFields(type, ids::add, (field) -> Annotations.find(type, field, ID).isPresent());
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

	/**
	 * Checks a value in a key, and replaces a Hibernate proxy, whose own fields are
	 * empty.
	 */
	Object resolve(Object value, ExpressionSite site) {
		Object resolved = value;
		if (KINDS.get(value.getClass()) == Kind.PROXY) {
			// The id is available without a query, also outside of a session.
			boolean byId = KINDS.get(value.getClass().getSuperclass()) == Kind.ID;
			Object initializer = CurrentUser.call(value, "getHibernateLazyInitializer");
			resolved = site.beans()
				.convert(Objects
					.requireNonNull(CurrentUser.call(initializer, byId ? "getIdentifier" : "getImplementation")));
		}
		check(resolved.getClass(), site);
		return resolved;
	}

	/**
	 * Warns once if a type is an entity whose key contains more than its id.
	 */
	void check(Class<?> type, ExpressionSite site) {
		if (KINDS.get(type) == Kind.PROXY) {
			check(type.getSuperclass(), site);
		}
		else if (KINDS.get(type) == Kind.STATE && this.reported.add(List.of(site.method(), type))) {
			logger.warn("{} uses the entity {} in the key of @DistributedLock. Its equals method compares {}, so one"
					+ " row gets a different lock whenever such a field changes, and updates can be lost. Use the id of the"
					+ " entity in the key, or declare a LockKeyConverter<{}> bean that returns the id.",
					site.location(), type.getName(), KeyText.fields(type).stream().map(Field::getName).toList(),
					type.getSimpleName());
		}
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
