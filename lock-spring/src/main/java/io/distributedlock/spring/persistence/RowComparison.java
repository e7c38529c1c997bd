package io.distributedlock.spring.persistence;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.hibernate.JDBCException;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * Finds the entities and collections that differ from their rows. Whatever cannot be
 * compared is reported as different, because an unnecessary reload loses no update.
 */
final class RowComparison {

	private static final Logger logger = LoggerFactory.getLogger(RowComparison.class);

	private final Map<Object, Optional<StateQuery>> queries = new ConcurrentReferenceHashMap<>();

	/** A collection keeps its unrounded values, and must not be read at every lock. */
	private final Map<CollectionEntry, List<?>> accepted = Collections.synchronizedMap(new WeakHashMap<>());

	/** Ignores the difference of a collection until either side changes. */
	void accept(CollectionEntry collection, List<?> difference) {
		this.accepted.put(collection, difference);
	}

	/** The reader is the session that runs the queries. */
	List<Loaded> differing(SessionImplementor session, SessionImplementor reader, List<Loaded> all) {
		List<Loaded> differing = new ArrayList<>();
		all.stream()
			.collect(Collectors.groupingBy(Loaded::persister, LinkedHashMap::new, Collectors.toList()))
			.forEach((persister,
					group) -> differing.addAll(this.queries.computeIfAbsent(persister, RowComparison::query)
						.filter((query) -> query.isApplicable(session))
						.map((query) -> differing(session, reader, query, group))
						.orElse(group)));
		return differing;
	}

	private static Optional<StateQuery> query(Object persister) {
		try {
			return Optional.of((persister instanceof CollectionPersister role) ? new StateQuery(role)
					: new StateQuery((EntityPersister) persister));
		}
		catch (RuntimeException | AssertionError ex) {
			logger.debug("{} cannot be compared, so each instance is reloaded", persister, ex);
			return Optional.empty();
		}
	}

	private List<Loaded> differing(SessionImplementor session, SessionImplementor reader, StateQuery query,
			List<Loaded> group) {
		try {
			Iterator<List<List<?>>> rows = query
				.read(reader, group.stream().map((each) -> each.entry().getId()).toList())
				.iterator();
			List<Loaded> differing = new ArrayList<>();
			for (Loaded each : group) {
				List<List<?>> stored = rows.next();
				List<List<?>> known = each.rows(session, query);
				if (!stored.equals(known) && !count(stored).equals(count(known))
						&& !each.hasOnlyOwnChanges(session, query, known, stored)) {
					List<?> difference = List.of(count(known), count(stored));
					if (!(each.value() instanceof PersistentCollection<?> collection && difference
						.equals(this.accepted.get(session.getPersistenceContext().getCollectionEntry(collection))))) {
						differing.add(new Loaded(each.value(), each.persister(), each.entry(), difference));
					}
				}
			}
			return differing;
		}
		catch (JDBCException ex) {
			throw ex;
		}
		catch (RuntimeException | AssertionError ex) {
			logger.debug("The comparison of {} failed, so each instance is reloaded", group.get(0).persister(), ex);
			return group;
		}
	}

	private static Map<?, Long> count(List<List<?>> rows) {
		return rows.stream().collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
	}

	/**
	 * An entity or a collection in the persistence context.
	 *
	 * @param value the entity or the collection
	 * @param persister its persister
	 * @param entry the entry of the entity, or of the collection's owner
	 * @param difference the known and the stored rows, if they were found to differ
	 */
	record Loaded(Object value, Object persister, EntityEntry entry, List<?> difference) {

		PersistentCollection<?> collection() {
			return (PersistentCollection<?>) this.value;
		}

		CollectionPersister role() {
			return (CollectionPersister) this.persister;
		}

		/**
		 * Saving or deleting an element changes its row before its collection is flushed.
		 */
		private boolean hasOnlyOwnChanges(SessionImplementor session, StateQuery query, List<List<?>> known,
				List<List<?>> stored) {
			if (!(this.value instanceof PersistentCollection<?> collection && collection.isDirty()
					&& this.persister instanceof CollectionPersister role && role.isOneToMany())) {
				return false;
			}
			Map<List<?>, List<?>> before = byElement(known);
			Map<List<?>, List<?>> now = byElement(stored);
			Map<List<?>, List<?>> own = byElement(rows(session, query, CollectionRows.current(collection, role)));
			return now.keySet().stream().allMatch((id) -> before.containsKey(id) || own.containsKey(id))
					&& (now.size() >= before.size() || !CollectionRows.flushDeletes(session, collection, role))
					&& before.keySet()
						.stream()
						.allMatch((id) -> Objects.equals(now.get(id), before.get(id))
								|| Objects.equals(now.get(id), own.get(id)));
		}

		// Only collections with an index are compared while dirty. It is the last column.
		private static Map<List<?>, List<?>> byElement(List<List<?>> rows) {
			return rows.stream()
				.collect(Collectors.toMap((row) -> row.subList(0, row.size() - 1), (row) -> row, (one, other) -> one));
		}

		private static List<List<?>> rows(SessionImplementor session, StateQuery query, List<CollectionRows.Row> rows) {
			return rows.stream()
				.<List<?>>map((row) -> query.row(session, new @Nullable Object[] { row.element(), row.index() }))
				.toList();
		}

		private List<List<?>> rows(SessionImplementor session, StateQuery query) {
			if (this.value instanceof PersistentCollection<?> collection
					&& this.persister instanceof CollectionPersister role) {
				return rows(session, query, CollectionRows.loaded(collection, role));
			}
			return List.of(query.row(session, StoredForm.snapshot(this.value, this.entry)));
		}

	}

}
