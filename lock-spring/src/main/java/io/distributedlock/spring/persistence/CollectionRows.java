package io.distributedlock.spring.persistence;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import io.distributedlock.spring.persistence.ValueComparison.Match;
import org.hibernate.Hibernate;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ObjectUtils;

/**
 * Compares states of a collection by their columns, because the {@code equals} of an
 * element can be missing or ignore fields.
 */
final class CollectionRows {

	/** Rows without an exact counterpart are compared in pairs, up to this number. */
	private static final int MAX_PAIRS = 40_000;

	private final ValueComparison comparison;

	private final Type elementType;

	@SuppressWarnings("removal")
	CollectionRows(SessionImplementor session, CollectionPersister role) {
		this.comparison = new ValueComparison(session);
		this.elementType = role.getElementType();
	}

	static boolean isModified(PersistentCollection<?> collection, CollectionPersister role) {
		return collection.isDirty() || collection.getStoredSnapshot() != null && !collection.equalsSnapshot(role);
	}

	/** Such a flush fails if the row of a removed element is already missing. */
	static boolean flushDeletes(SessionImplementor session, PersistentCollection<?> list, CollectionPersister role) {
		// Hibernate looks up an orphan with an assigned id before it deletes the row.
		return loaded(list, role).stream().map((row) -> Hibernate.unproxy(row.element())).anyMatch((element) -> {
			var entry = session.getPersistenceContext().getEntry(element);
			return entry != null && (entry.getStatus().isDeletedOrGone() || role.hasOrphanDelete() && !role.isInverse()
					&& entry.getPersister().isTransient(element, session) != null);
		});
	}

	/** Returns the rows as they were last read or written. */
	static List<Row> loaded(PersistentCollection<?> collection, CollectionPersister role) {
		Object snapshot = collection.getStoredSnapshot();
		return (snapshot != null && isModified(collection, role)) ? of(snapshot, role) : current(collection, role);
	}

	static List<Row> current(PersistentCollection<?> collection, CollectionPersister role) {
		return of(collection.getValue(), role);
	}

	// The snapshot of a set is also a map.
	static List<Row> of(Object state, CollectionPersister role) {
		List<Row> rows = new ArrayList<>();
		if (state instanceof Map<?, ?> map) {
			map.forEach((key, element) -> rows.add(new Row(element, role.hasIndex() ? key : null)));
		}
		else {
			for (Object element : (state instanceof Collection<?> all) ? all.toArray()
					: ObjectUtils.toObjectArray(state)) {
				rows.add(new Row(element, role.hasIndex() ? rows.size() : null));
			}
		}
		rows.removeIf((row) -> row.element() == null);
		return rows;
	}

	Difference difference(List<Row> rows, List<Row> later, Predicate<Match> tolerance) {
		Map<Object, List<Row>> byKey = later.stream()
			.collect(Collectors.groupingBy(this::key, LinkedHashMap::new, Collectors.toList()));
		List<Row> rest = new ArrayList<>(rows);
		rest.removeIf((row) -> {
			List<Row> same = byKey.getOrDefault(key(row), List.of());
			return !same.isEmpty() && same.remove(same.size() - 1) != null;
		});
		List<Row> unmatched = new ArrayList<>(byKey.values().stream().flatMap(List::stream).toList());
		if ((long) rest.size() * unmatched.size() <= MAX_PAIRS) {
			rest.removeIf((row) -> IntStream.range(0, unmatched.size())
				.anyMatch((i) -> matches(row, unmatched.get(i), tolerance) && unmatched.remove(i) != null));
		}
		return new Difference(rest, unmatched);
	}

	boolean isSame(List<Row> rows, List<Row> later, boolean ordered, Predicate<Match> tolerance) {
		return rows.size() == later.size()
				&& (IntStream.range(0, rows.size()).allMatch((i) -> matches(rows.get(i), later.get(i), tolerance))
						|| !ordered && difference(rows, later, tolerance).removed().isEmpty());
	}

	private boolean matches(Row one, Row other, Predicate<Match> tolerance) {
		return Objects.equals(one.index(), other.index())
				&& tolerance.test(this.comparison.match(this.elementType, one.element(), other.element()));
	}

	private Object key(Row row) {
		return Arrays.asList(row.index(), this.comparison.key(this.elementType, row.element()));
	}

	record Difference(List<Row> removed, List<Row> added) {
	}

	record Row(Object element, @Nullable Object index) {
	}

}
