package io.distributedlock.spring.persistence;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.spring.persistence.RowComparison.Loaded;
import org.hibernate.Hibernate;
import org.hibernate.LockMode;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.collection.CollectionPersister;

/**
 * Decides which entities and collections of a session are reloaded for one lock, and in
 * which order.
 */
final class SessionReload {

	private final SessionImplementor session;

	private final PersistenceContext context;

	private final RowComparison comparison;

	private final EntityReload entities;

	private final CollectionReload collections;

	final ReloadReport report;

	SessionReload(SessionImplementor session, RowComparison comparison, ReloadReport report) {
		this.session = session;
		this.context = session.getPersistenceContext();
		this.comparison = comparison;
		this.report = report;
		this.collections = new CollectionReload(session, report);
		this.entities = new EntityReload(session, this.collections, report);
	}

	/**
	 * Reloads the collections and then the entities that differ from their rows.
	 * @param selection selects the entities to compare, including their collections
	 * @param confirmation decides whether an entity that differs is reloaded
	 */
	void run(Predicate<EntityKey> selection, Predicate<EntityKey> confirmation) {
		List<Loaded> selected = Arrays.stream(this.context.reentrantSafeEntityEntries())
			.filter((one) -> mayBeStale(one.getKey(), one.getValue()) && selection.test(one.getValue().getEntityKey()))
			.map((one) -> new Loaded(one.getKey(), one.getValue().getPersister(), one.getValue(), List.of()))
			.toList();
		LargeObjects.read(this.session, () -> {
			Set<EntityKey> stale = new LinkedHashSet<>();
			Set<EntityKey> skipped = new HashSet<>();
			for (Loaded entity : this.comparison.differing(this.session, selected)) {
				EntityKey key = entity.entry().getEntityKey();
				(confirmation.test(key) ? stale : skipped).add(key);
			}
			// The owners come last, because @PostLoad can derive a value from a
			// collection.
			Set<EntityKey> owners = reloadCollections(selection.and(Predicate.not(skipped::contains)), stale);
			stale.removeAll(owners);
			Stream.concat(stale.stream(), owners.stream())
				.map(this.context::getEntity)
				.filter((entity) -> entity != null && mayBeStale(entity, this.context.getEntry(entity)))
				.forEach(this.entities::reload);
		});
		this.report.compared(selected.size());
	}

	/** Returns the owners of the collections whose elements have changed. */
	private Set<EntityKey> reloadCollections(Predicate<EntityKey> selection, Set<EntityKey> staleEntities) {
		Set<EntityKey> owners = new LinkedHashSet<>();
		List<Loaded> stale = new ArrayList<>();
		List<Loaded> others = new ArrayList<>();
		this.context.forEachCollectionEntry((collection, entry) -> {
			CollectionPersister role = entry.getLoadedPersister();
			EntityEntry owner = (collection.getOwner() != null) ? this.context.getEntry(collection.getOwner()) : null;
			if (role != null && collection.wasInitialized() && owner != null && isStored(owner)
					&& selection.test(owner.getEntityKey()) && CollectionReload.supports(collection, role)) {
				boolean staleElement = containsAny(collection, role, staleEntities);
				if (staleElement) {
					owners.add(owner.getEntityKey());
				}
				// The comparison ignores the order, and may read only the join table.
				((staleElement && (role.hasOrdering() || role.isManyToMany())) ? stale : others)
					.add(new Loaded(collection, role, owner, List.of()));
			}
		}, true);
		stale.addAll(this.comparison.differing(this.session, others));
		for (Loaded one : stale) {
			PersistentCollection<?> collection = (PersistentCollection<?>) one.value();
			CollectionPersister role = (CollectionPersister) one.persister();
			if (this.collections.reload(collection, role)) {
				owners.add(one.entry().getEntityKey());
			}
			else if (!role.isManyToMany() && !role.isOneToMany() && !collection.isDirty()) {
				this.comparison.accept(this.context.getCollectionEntry(collection), one.difference());
			}
		}
		return owners;
	}

	private boolean containsAny(PersistentCollection<?> collection, CollectionPersister role, Set<EntityKey> keys) {
		return !keys.isEmpty() && CollectionRows.loaded(collection, role)
			.stream()
			.filter((row) -> Hibernate.isInitialized(row.element()))
			.map((row) -> this.context.getEntry(Hibernate.unproxy(row.element())))
			.anyMatch((entry) -> entry != null && keys.contains(entry.getEntityKey()));
	}

	/** A row that this transaction has locked or written cannot have changed. */
	private boolean mayBeStale(Object entity, EntityEntry entry) {
		return isStored(entry) && Hibernate.isInitialized(entity)
				&& !(entry.getLockMode().greaterThan(LockMode.OPTIMISTIC_FORCE_INCREMENT)
						&& this.session.isTransactionInProgress());
	}

	private static boolean isStored(EntityEntry entry) {
		return entry.isExistsInDatabase() && !entry.getStatus().isDeletedOrGone();
	}

	Set<EntityKey> entities() {
		return Arrays.stream(this.context.reentrantSafeEntityEntries())
			.map(Map.Entry::getValue)
			.filter(SessionReload::isStored)
			.map(EntityEntry::getEntityKey)
			.collect(Collectors.toSet());
	}

	boolean isModified(EntityKey key) {
		Object entity = this.context.getEntity(key);
		return entity != null && this.entities.isModified(entity);
	}

}
