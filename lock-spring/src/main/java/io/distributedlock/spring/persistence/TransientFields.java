package io.distributedlock.spring.persistence;

import java.lang.annotation.Annotation;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.stream.Stream;

import jakarta.persistence.Entity;
import jakarta.persistence.PostLoad;
import jakarta.persistence.Transient;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.jpa.event.spi.CallbackType;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeanUtils;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the unmapped fields that the application has edited since {@code @PostLoad} ran.
 * A reload runs that callback again, which may overwrite only the other fields.
 */
final class TransientFields {

	/** Of a larger value, only a hash code is retained. */
	private static final int MAX_PARTS = 64;

	private static final SessionLocal<Map<EntityEntry, List<?>>> loaded = new SessionLocal<>(
			(session) -> new WeakHashMap<>());

	private static final Map<Class<?>, List<Field>> fields = new ConcurrentReferenceHashMap<>();

	private static final Map<Class<?>, List<Method>> callbacks = new ConcurrentReferenceHashMap<>();

	private TransientFields() {
	}

	static boolean hasPostLoad(SessionImplementor session, Object entity) {
		return session.getFactory()
			.getEventEngine()
			.getCallbackRegistry()
			.hasRegisteredCallbacks(entity.getClass(), CallbackType.POST_LOAD);
	}

	static void record(SessionImplementor session, Object entity) {
		EntityEntry entry = hasPostLoad(session, entity) ? session.getPersistenceContext().getEntry(entity) : null;
		Map<EntityEntry, List<?>> states = (entry != null) ? loaded.obtain(session) : null;
		if (entry != null && states != null) {
			states.put(entry,
					unmapped(entity, entry).map((field) -> state(ReflectionUtils.getField(field, entity))).toList());
		}
	}

	/** A callback that also runs after a write has not edited the fields that it sets. */
	static void afterWrite(SessionImplementor session, Object entity, Class<? extends Annotation> event) {
		if (callbacks.computeIfAbsent(entity.getClass(), TransientFields::callbacks)
			.stream()
			.anyMatch((method) -> method.isAnnotationPresent(event))) {
			record(session, entity);
		}
	}

	/** Returns none if there are several, because another could overwrite an edit. */
	private static List<Method> callbacks(Class<?> type) {
		List<Method> found = new ArrayList<>();
		ReflectionUtils.doWithMethods(type, found::add, (method) -> method.isAnnotationPresent(PostLoad.class));
		return (found.size() == 1) ? found : List.of();
	}

	static List<Edit> edits(SessionImplementor session, Object entity, EntityEntry entry) {
		Map<EntityEntry, List<?>> states = loaded.find(session);
		List<?> former = (states != null) ? states.get(entry) : null;
		List<Field> unmapped = hasPostLoad(session, entity) ? unmapped(entity, entry).toList() : List.of();
		List<Edit> edits = new ArrayList<>();
		for (int i = 0; i < unmapped.size(); i++) {
			Field field = unmapped.get(i);
			Object value = ReflectionUtils.getField(field, entity);
			// An entity that was saved instead of loaded began with the default values.
			Object initial = (former != null) ? former.get(i)
					: state(Array.get(Array.newInstance(field.getType(), 1), 0));
			if (!initial.equals(state(value))) {
				edits.add(new Edit(field, value, state(value)));
			}
		}
		return edits;
	}

	private static Stream<Field> unmapped(Object entity, EntityEntry entry) {
		List<String> mapped = Arrays.asList(entry.getPersister().getPropertyNames());
		// A mapped getter can keep its value in a field of any name.
		boolean named = mapped.stream()
			.allMatch((name) -> StoredForm.isSynthetic(name)
					|| ReflectionUtils.findField(entity.getClass(), name) != null);
		return fields(entity).stream()
			.filter((field) -> named ? !mapped.contains(field.getName())
					: Modifier.isTransient(field.getModifiers()) || field.isAnnotationPresent(Transient.class));
	}

	private static List<Field> fields(Object object) {
		return fields.computeIfAbsent(object.getClass(), (type) -> {
			List<Field> found = new ArrayList<>();
			ReflectionUtils.doWithFields(type, found::add, (field) -> !Modifier.isStatic(field.getModifiers())
					&& !field.getName().startsWith("$$") && field.trySetAccessible());
			return found;
		});
	}

	/** Copies one level of a value. It calls no code that could load an association. */
	private static List<?> state(@Nullable Object value) {
		Stream<?> parts = Stream.ofNullable(value);
		boolean container = value != null && value.getClass().getPackageName().equals("java.util")
				&& !value.getClass().isMemberClass();
		if (container && value instanceof Map<?, ?> map) {
			parts = Stream.of(map.keySet().toArray(), map.values().toArray()).flatMap(Arrays::stream);
		}
		else if (container && value instanceof Collection<?> all) {
			parts = Arrays.stream(all.toArray());
		}
		else if (value instanceof Object[] all) {
			parts = Arrays.stream(all);
		}
		else if (ObjectUtils.isArray(value)) {
			parts = Stream.of(Array.getLength(value), ObjectUtils.nullSafeHashCode(value));
		}
		else if (value != null && !(value instanceof Enum) && !value.getClass().isAnnotationPresent(Entity.class)
				&& Stream.of("java.", "org.hibernate.").noneMatch(value.getClass().getName()::startsWith)) {
			parts = fields(value).stream().map((field) -> ReflectionUtils.getField(field, value));
		}
		List<?> state = parts.map(TransientFields::identity).toList();
		return (state.size() > MAX_PARTS) ? List.of(state.size(), state.hashCode()) : state;
	}

	private static Object identity(@Nullable Object part) {
		return (part == null || part instanceof String || BeanUtils.isSimpleValueType(part.getClass()))
				? String.valueOf(part) : System.identityHashCode(part);
	}

	/**
	 * An edited field.
	 *
	 * @param field the field
	 * @param value its value before the reload
	 * @param state the content of that value
	 */
	record Edit(Field field, @Nullable Object value, List<?> state) {

		boolean isIntact(Object entity) {
			return this.state.equals(TransientFields.state(ReflectionUtils.getField(this.field, entity)));
		}

		void restore(Object entity) {
			if (!Modifier.isFinal(this.field.getModifiers())) {
				ReflectionUtils.setField(this.field, entity, this.value);
			}
		}

	}

}
