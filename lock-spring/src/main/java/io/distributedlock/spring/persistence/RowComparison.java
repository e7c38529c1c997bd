package io.distributedlock.spring.persistence;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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

	List<Loaded> differing(SessionImplementor session, List<Loaded> all) {
		List<Loaded> differing = new ArrayList<>();
		all.stream()
			.collect(Collectors.groupingBy(Loaded::persister, LinkedHashMap::new, Collectors.toList()))
			.forEach((persister,
					group) -> differing.addAll(this.queries.computeIfAbsent(persister, RowComparison::query)
						.filter((query) -> query.isApplicable(session))
						.map((query) -> differing(session, query, group))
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

	private List<Loaded> differing(SessionImplementor session, StateQuery query, List<Loaded> group) {
		try {
			Iterator<List<List<?>>> rows = query
				.read(session, group.stream().map((each) -> each.entry().getId()).toList())
				.iterator();
			List<Loaded> differing = new ArrayList<>();
			for (Loaded each : group) {
				List<List<?>> stored = each.withoutAdded(session, query, rows.next());
				List<List<?>> known = each.rows(session, query);
				if (!stored.equals(known) && !count(stored).equals(count(known))) {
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

		/**
		 * Saving an element can store its foreign key before its collection is flushed.
		 */
		private List<List<?>> withoutAdded(SessionImplementor session, StateQuery query, List<List<?>> stored) {
			if (!(this.value instanceof PersistentCollection<?> collection && collection.isDirty()
					&& this.persister instanceof CollectionPersister role && role.isOneToMany())) {
				return stored;
			}
			// Only such collections with an index are compared. It is the last column.
			Function<List<?>, List<?>> id = (row) -> row.subList(0, row.size() - 1);
			Set<List<?>> added = new HashSet<>();
			CollectionRows.current(collection, role)
				.forEach((row) -> added
					.add(id.apply(query.row(session, new @Nullable Object[] { row.element(), row.index() }))));
			rows(session, query).stream().map(id).forEach(added::remove);
			return stored.stream().filter((row) -> !added.contains(id.apply(row))).toList();
		}

		private List<List<?>> rows(SessionImplementor session, StateQuery query) {
			if (this.value instanceof PersistentCollection<?> collection
					&& this.persister instanceof CollectionPersister role) {
				return CollectionRows.loaded(collection, role)
					.stream()
					.<List<?>>map((row) -> query.row(session, new @Nullable Object[] { row.element(), row.index() }))
					.toList();
			}
			return List.of(query.row(session, StoredForm.snapshot(this.value, this.entry)));
		}

	}

}
