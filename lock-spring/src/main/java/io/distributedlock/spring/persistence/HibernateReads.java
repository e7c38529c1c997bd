package io.distributedlock.spring.persistence;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

import io.distributedlock.LockKey;
import org.hibernate.Hibernate;
import org.hibernate.LockMode;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.bytecode.spi.BytecodeEnhancementMetadata;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.engine.spi.CollectionKey;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.engine.spi.Status;
import org.hibernate.event.spi.AutoFlushEventListener;
import org.hibernate.event.spi.FlushEventListener;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.orm.ObjectOptimisticLockingFailureException;

/**
 * The persistence context of Hibernate: an entity that is in it is never read again, not
 * even by a query that finds its row.
 * <p>
 * Each entity is refreshed. One that has changes of its own, not written yet, keeps them
 * if its row is as it was when it was read; if it is not, the caller is refused, since
 * writing those changes would undo somebody else's.
 */
final class HibernateReads implements RememberedReads {

	private static final Logger logger = LoggerFactory.getLogger(HibernateReads.class);

	/** One select each: more are worth a word. */
	private static final int MANY = 100;

	private final AtomicBoolean warned = new AtomicBoolean();

	private final AtomicBoolean warnedOfVersion = new AtomicBoolean();

	@Override
	public void forget(Object resource, LockKey key) {
		try {
			reload(resource, key);
		}
		catch (LinkageError ex) {
			if (this.warnedOfVersion.compareAndSet(false, true)) {
				logger.atWarn()
					.setCause(ex)
					.addKeyValue("lock.key", key)
					.log("Entities that were loaded before the lock '{}' was acquired cannot be reloaded with this"
							+ " version of Hibernate, so such calls fail. Use the version that Spring Boot manages."
							+ " Alternatively, load the protected entities only inside the lock and set"
							+ " distributed-lock.transaction.forget-earlier-reads=false."
							+ " (This warning is logged once.)", key.toDisplayString());
			}
			// The call must not run, because its entities may be stale or detached.
			throw ex;
		}
	}

	private void reload(Object resource, LockKey key) {
		SessionImplementor session = HibernateSessions.find(resource);
		if (session != null && !isFlushing()) {
			if (!session.isTransactionInProgress()) {
				HibernateSessions.endReading(session);
			}
			RoutedSession.reload(session, (selection) -> tellOfMany(new Refresh(session, key, selection).run(), key));
		}
	}

	/**
	 * Tells whether a listener of an entity takes the lock. A flush goes on with what it
	 * has found in the context.
	 */
	private static boolean isFlushing() {
		return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
			.walk((frames) -> frames.map(StackWalker.StackFrame::getDeclaringClass)
				.anyMatch((type) -> FlushEventListener.class.isAssignableFrom(type)
						|| AutoFlushEventListener.class.isAssignableFrom(type)));
	}

	private void tellOfMany(int entities, LockKey key) {
		if (entities > MANY && this.warned.compareAndSet(false, true)) {
			logger.atWarn()
				.addKeyValue("lock.key", key)
				.log("{} entities that were loaded before the lock '{}' was acquired were reloaded"
						+ " one by one while the lock was held, which delays waiting callers. Load them"
						+ " inside the locked method, call the method outside the transaction that loaded"
						+ " them, or set spring.jpa.open-in-view=false. (This warning is logged once.)", entities,
						key.toDisplayString());
		}
	}

	/**
	 * What is done to one persistence context for one lock.
	 * <p>
	 * Not {@code refresh}: it loads all that an entity cascades to, and fails if some of
	 * that is about to be removed; and it takes their collections away from whoever has
	 * them at hand.
	 */
	private static final class Refresh {

		private final SessionImplementor session;

		private final PersistenceContext context;

		private final LockKey key;

		private final boolean transaction;

		private final StoredForm form;

		private final Predicate<EntityKey> selection;

		Refresh(SessionImplementor session, LockKey key, Predicate<EntityKey> selection) {
			this.session = session;
			this.context = session.getPersistenceContext();
			this.key = key;
			this.transaction = session.isTransactionInProgress();
			this.selection = selection;
			this.form = new StoredForm(session);
		}

		/**
		 * Reads the collections and then the entities again.
		 * @return how many entities were read
		 */
		int run() {
			Map<PersistentCollection<?>, CollectionEntry> collections = this.context.getCollectionEntries();
			if (collections != null) {
				new ArrayList<>(collections.entrySet()).forEach((one) -> refresh(one.getKey(), one.getValue()));
			}
			int read = 0;
			for (Map.Entry<Object, EntityEntry> one : this.context.reentrantSafeEntityEntries()) {
				if (mayBeOld(one.getKey(), one.getValue())) {
					refresh(one.getKey(), one.getValue());
					read++;
				}
			}
			return read;
		}

		/** A row that this transaction has locked or written cannot have changed. */
		private boolean mayBeOld(Object entity, EntityEntry entry) {
			return isSelected(entry) && Hibernate.isInitialized(entity)
					&& !(this.transaction && entry.getLockMode().greaterThan(LockMode.OPTIMISTIC_FORCE_INCREMENT));
		}

		private boolean isSelected(@Nullable EntityEntry entry) {
			return entry != null && entry.isExistsInDatabase() && !entry.getStatus().isDeletedOrGone()
					&& this.selection.test(entry.getEntityKey());
		}

		private void refresh(Object entity, EntityEntry entry) {
			EntityPersister persister = entry.getPersister();
			Object[] values = persister.getValues(entity);
			@Nullable Object[] loaded = entry.getLoadedState();
			boolean changed = loaded != null && entry.getStatus() == Status.MANAGED && entry.requiresDirtyCheck(entity)
					&& !this.form.isSame(persister.getPropertyTypes(), loaded, values);
			if (changed && persister.isVersioned()) {
				requireVersion(entry);
			}
			else if (!load(entity, entry)) {
				if (changed) {
					throw conflict(entry, "was deleted");
				}
				// Nobody finds it any more.
				logger.debug("{} was deleted before the lock '{}' was acquired", entry.getEntityKey(),
						this.key.toDisplayString());
			}
			else if (changed) {
				restore(entity, persister, values);
				@Nullable Object[] stored = this.context.getEntry(entity).getLoadedState();
				if (!this.form.isStoredAs(persister.getPropertyTypes(), loaded, stored)) {
					throw conflict(entry, "was changed");
				}
			}
		}

		private void requireVersion(EntityEntry entry) {
			EntityPersister persister = entry.getPersister();
			Object version = persister.getCurrentVersion(entry.getId(), this.session);
			if (version == null) {
				throw conflict(entry, "was deleted");
			}
			if (!persister.getVersionType().isEqual(version, entry.getVersion())) {
				throw conflict(entry, "was changed");
			}
		}

		private static void restore(Object entity, EntityPersister persister, Object[] values) {
			for (int i = 0; i < values.length; i++) {
				if (values[i] != LazyPropertyInitializer.UNFETCHED_PROPERTY) {
					persister.setValue(entity, i, values[i]);
				}
			}
		}

		/**
		 * Loads the row into the entity. Its collections stay, since they are in the
		 * context.
		 * @return false if there is no row; then the entity is not in the context any
		 * more
		 */
		private boolean load(Object entity, EntityEntry entry) {
			EntityPersister persister = entry.getPersister();
			boolean readOnly = entry.isReadOnly();
			BytecodeEnhancementMetadata enhancement = persister.getBytecodeEnhancementMetadata();
			if (enhancement.isEnhancedForLazyLoading() && enhancement.extractInterceptor(entity) != null) {
				enhancement.extractInterceptor(entity).getInitializedLazyAttributeNames().clear();
			}
			Object proxy = this.context.removeProxy(entry.getEntityKey());
			this.context.removeEntity(entry.getEntityKey());
			this.context.removeEntry(entity);
			if (persister.load(entry.getId(), entity, LockMode.NONE, this.session) == null) {
				Map<PersistentCollection<?>, CollectionEntry> collections = this.context.getCollectionEntries();
				if (collections != null) {
					// In Hibernate 6 this map has no key set.
					List.copyOf(collections.entrySet())
						.stream()
						.<PersistentCollection<?>>map(Map.Entry::getKey)
						.filter((collection) -> collection.getOwner() == entity)
						.forEach(this::remove);
				}
				return false;
			}
			if (proxy != null) {
				this.context.addProxy(entry.getEntityKey(), proxy);
			}
			this.session.setReadOnly(entity, readOnly);
			return true;
		}

		/**
		 * Reads a collection again. If it has the same elements as before, it stays,
		 * since somebody may have it at hand and go on changing it.
		 */
		private void refresh(PersistentCollection<?> known, CollectionEntry entry) {
			CollectionPersister persister = entry.getLoadedPersister();
			Object owner = known.getOwner();
			if (persister == null || owner == null || !known.wasInitialized()
					|| !isSelected(this.context.getEntry(owner)) || isChanged(known, entry)) {
				return;
			}
			Object id = entry.getLoadedKey();
			this.context.removeCollectionEntry(known);
			this.context.removeCollectionByKey(new CollectionKey(persister, id));
			PersistentCollection<?> fresh = persister.getCollectionSemantics()
				.instantiateWrapper(id, persister, this.session);
			fresh.setOwner(owner);
			this.context.addUninitializedCollection(persister, fresh, id);
			fresh.forceInitialization();
			// There is no snapshot of what is only read.
			Serializable before = entry.getSnapshot();
			if (before != null && before.equals(this.context.getCollectionEntry(fresh).getSnapshot())) {
				remove(fresh);
				this.context.addInitializedCollection(persister, known, id);
			}
			else {
				known.unsetSession(this.session);
			}
		}

		private static boolean isChanged(PersistentCollection<?> collection, CollectionEntry entry) {
			return collection.isDirty()
					|| (entry.getSnapshot() != null && !collection.equalsSnapshot(entry.getLoadedPersister()));
		}

		private void remove(PersistentCollection<?> collection) {
			CollectionEntry entry = this.context.removeCollectionEntry(collection);
			if (entry != null && entry.getLoadedPersister() != null) {
				this.context.removeCollectionByKey(new CollectionKey(entry.getLoadedPersister(), entry.getLoadedKey()));
			}
			collection.unsetSession(this.session);
		}

		private RuntimeException conflict(EntityEntry entry, String what) {
			String entity = entry.getEntityName();
			return new ObjectOptimisticLockingFailureException(entity, entry.getId(),
					entity + " with id " + entry.getId() + " " + what
							+ " by another transaction after this thread loaded"
							+ " it and before this thread acquired the lock '" + this.key.toDisplayString()
							+ "'. This thread has also modified the entity, and saving it would overwrite"
							+ " the other change. Load and modify the protected"
							+ " entities inside the locked method. The whole request can be retried.",
					null);
		}

	}

}
