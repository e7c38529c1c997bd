package io.distributedlock.spring.persistence;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import io.distributedlock.spring.persistence.RowComparison.Loaded;
import org.hibernate.Hibernate;
import org.hibernate.LockMode;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.jpa.event.spi.CallbackRegistry;
import org.hibernate.jpa.event.spi.CallbackType;
import org.hibernate.persister.collection.CollectionPersister;
import org.jspecify.annotations.Nullable;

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
			reload(stale, selection.and(Predicate.not(skipped::contains)));
		});
		this.report.compared(selected.size());
	}

	private void reload(Set<EntityKey> stale, Predicate<EntityKey> selection) {
		Set<Object> elements = Collections.newSetFromMap(new IdentityHashMap<>());
		stale.forEach((key) -> elements.add(this.context.getEntity(key)));
		// The comparison ignores an order that depends on the columns of the elements.
		Map<Boolean, List<Loaded>> reordered = loadedCollections(selection).stream()
			.filter(SessionReload::isReloadable)
			.collect(Collectors.partitioningBy(
					(one) -> !stale.isEmpty() && (one.role().hasOrdering() || one.role().hasManyToManyOrdering())
							&& containsAny(CollectionRows.loaded(one.collection(), one.role()), elements::contains)));
		Set<EntityKey> owners = reloadCollections(reordered.getOrDefault(true, List.of()));
		List<Loaded> others = reordered.getOrDefault(false, List.of());
		owners.addAll(reloadCollections(this.comparison.differing(this.session, others)));
		owners.removeAll(stale);
		// An entity that cannot be compared is stale, but has usually not changed.
		stale.stream().map(this.context::getEntity).filter((entity) -> !reloadEntity(entity)).forEach(elements::remove);
		Predicate<Object> deleted = (each) -> elements.contains(each) && this.context.getEntry(each) == null;
		for (Loaded one : elements.isEmpty() ? List.<Loaded>of() : loadedCollections(selection)) {
			if (containsAny(CollectionRows.loaded(one.collection(), one.role()), elements::contains)) {
				owners.add(one.entry().getEntityKey());
			}
			// A join table without a foreign key can retain a deleted element.
			if (isReloadable(one) && containsAny(CollectionRows.current(one.collection(), one.role()), deleted)) {
				reloadCollections(List.of(one));
			}
		}
		// The owners come last, because @PostLoad can derive a value from a collection.
		CallbackRegistry callbacks = this.session.getFactory().getEventEngine().getCallbackRegistry();
		owners.stream()
			.map(this.context::getEntity)
			.filter((owner) -> owner != null
					&& callbacks.hasRegisteredCallbacks(owner.getClass(), CallbackType.POST_LOAD))
			.forEach(this::reloadEntity);
	}

	private boolean reloadEntity(@Nullable Object entity) {
		return entity != null && mayBeStale(entity, this.context.getEntry(entity)) && this.entities.reload(entity);
	}

	private List<Loaded> loadedCollections(Predicate<EntityKey> selection) {
		List<Loaded> loaded = new ArrayList<>();
		this.context.forEachCollectionEntry((collection, entry) -> {
			CollectionPersister role = entry.getLoadedPersister();
			EntityEntry owner = (collection.getOwner() != null) ? this.context.getEntry(collection.getOwner()) : null;
			// A clean set appears modified once an element's hash code has changed.
			if (role != null && collection.wasInitialized() && owner != null && isStored(owner)
					&& selection.test(owner.getEntityKey())
					&& (!collection.isDirty() || CollectionReload.supports(collection, role))) {
				loaded.add(new Loaded(collection, role, owner, List.of()));
			}
		}, true);
		return loaded;
	}

	/** Returns the owners of the collections whose elements have changed. */
	private Set<EntityKey> reloadCollections(List<Loaded> stale) {
		Set<EntityKey> owners = new LinkedHashSet<>();
		for (Loaded one : stale) {
			PersistentCollection<?> collection = one.collection();
			CollectionPersister role = one.role();
			if (this.collections.reload(collection, role)) {
				owners.add(one.entry().getEntityKey());
			}
			else if (!role.isManyToMany() && !role.isOneToMany() && !collection.isDirty()) {
				this.comparison.accept(this.context.getCollectionEntry(collection), one.difference());
			}
		}
		return owners;
	}

	private static boolean isReloadable(Loaded one) {
		return CollectionReload.supports(one.collection(), one.role());
	}

	private static boolean containsAny(List<CollectionRows.Row> rows, Predicate<Object> test) {
		return rows.stream()
			.anyMatch((row) -> Hibernate.isInitialized(row.element()) && test.test(Hibernate.unproxy(row.element())));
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
