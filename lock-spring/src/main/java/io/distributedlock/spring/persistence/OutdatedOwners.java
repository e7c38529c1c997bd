package io.distributedlock.spring.persistence;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import jakarta.persistence.OptimisticLockException;
import org.hibernate.Hibernate;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.LoadQueryInfluencers;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.event.spi.AbstractCollectionEvent;
import org.hibernate.event.spi.LoadEvent;
import org.hibernate.event.spi.LoadEventListener;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;

/**
 * The owners of {@link PartialCollections} that differ from their rows. The difference
 * may be only what the query has excluded, so it is a conflict only if the request finds
 * or writes the owner while it holds the lock.
 */
final class OutdatedOwners {

	private static final SessionLocal<Map<EntityKey, List<Outdated>>> sessions = new SessionLocal<>(
			(_) -> new HashMap<>());

	/** Bound while the library reloads entities, which is no use by the request. */
	private static final ScopedValue<Boolean> RELOADING = ScopedValue.newInstance();

	private OutdatedOwners() {
	}

	static void add(SessionImplementor session, EntityKey owner, String role, LockKey lock,
			Supplier<RuntimeException> conflict) {
		List<Outdated> ofOwner = Objects.requireNonNull(sessions.obtain(session))
			.computeIfAbsent(owner, (_) -> new ArrayList<>());
		ofOwner.removeIf((each) -> each.lock().equals(lock) && each.role().equals(role) || !each.isLocked());
		ofOwner.add(new Outdated(session.getPersistenceContext().getEntity(owner), role, lock, conflict));
	}

	/**
	 * Checks {@code find} and {@code getReference}, but not the load of an association.
	 */
	static void beforeLoad(LoadEvent event, LoadEventListener.LoadType type) {
		boolean requested = type == LoadEventListener.GET || type == LoadEventListener.LOAD;
		if (requested && sessions.find(event.getSession()) != null) {
			SessionImplementor session = event.getSession();
			EntityKey key = session.generateEntityKey(event.getEntityId(),
					session.getFactory().getMappingMetamodel().getEntityDescriptor(event.getEntityClassName()));
			conflict(session, key, session.getPersistenceContext().getEntity(key)).ifPresent((conflict) -> {
				throw conflict;
			});
		}
	}

	static void reload(Runnable reload) {
		ScopedValue.where(RELOADING, true).run(reload);
	}

	/** Returns the check of a query's results, unless its session needs none. */
	static Optional<Consumer<Object>> resultCheck(LoadQueryInfluencers influencers) {
		if (sessions.isEmpty() || RELOADING.isBound()) {
			return Optional.empty();
		}
		List<Outdated> owners = locked(boundSessions().filter((each) -> each.getLoadQueryInfluencers() == influencers))
			.toList();
		return owners.isEmpty() ? Optional.empty() : Optional.of((result) -> {
			for (Outdated each : owners) {
				if (each.is(result)) {
					throw each.conflict().get();
				}
			}
		});
	}

	static void beforeWrite(AbstractCollectionEvent event) {
		Object owner = event.getAffectedOwnerOrNull();
		boundSessions().forEach((session) -> {
			EntityEntry entry = (owner != null) ? session.getPersistenceContext().getEntry(owner) : null;
			if (entry != null) {
				rejectWrite(session, entry.getEntityKey(), owner);
			}
		});
	}

	static void afterWrite(EntityPersister type, Object id, Object entity) {
		boundSessions().forEach((session) -> rejectWrite(session, session.generateEntityKey(id, type), entity));
	}

	/**
	 * An element enters or leaves an inverse collection without an event of its owner.
	 * @param before the element's state, or null before its insertion
	 * @param after its state, or null after its deletion
	 */
	static void afterElementWrite(EntityPersister type, @Nullable Object @Nullable [] before,
			@Nullable Object @Nullable [] after) {
		locked(boundSessions()).filter((each) -> each.contains(type, before) != each.contains(type, after))
			.forEach((each) -> {
				throw new OptimisticLockException(each.conflict().get().getMessage());
			});
	}

	private static Stream<Outdated> locked(Stream<SessionImplementor> candidates) {
		return candidates.flatMap((session) -> Stream.ofNullable(sessions.find(session)))
			.flatMap((owners) -> owners.values().stream().flatMap(List::stream))
			.filter(Outdated::isLocked);
	}

	// The type of an event's session differs between Hibernate's versions.
	private static Stream<SessionImplementor> boundSessions() {
		return sessions.isEmpty() ? Stream.empty() : SessionLocal.boundSessions();
	}

	private static void rejectWrite(SessionImplementor session, EntityKey key, @Nullable Object entity) {
		conflict(session, key, entity).ifPresent((conflict) -> {
			// At a commit, Spring reports only the exceptions of JPA as conflicts.
			throw new OptimisticLockException(conflict.getMessage());
		});
	}

	private static Optional<RuntimeException> conflict(SessionImplementor session, EntityKey key,
			@Nullable Object entity) {
		return Optional.ofNullable(sessions.find(session))
			.map((owners) -> owners.get(key))
			.flatMap((all) -> all.stream().filter((each) -> each.owner() == entity && each.isLocked()).findFirst())
			.map((outdated) -> outdated.conflict().get());
	}

	/** An owner that is detached and loaded again is another object, which is current. */
	private record Outdated(@Nullable Object owner, String role, LockKey lock, Supplier<RuntimeException> conflict) {

		boolean contains(EntityPersister type, @Nullable Object @Nullable [] state) {
			Class<?> element = type.getFactory()
				.getMappingMetamodel()
				.getCollectionDescriptor(this.role)
				.getAttributeMapping()
				.getElementDescriptor()
				.getJavaType()
				.getJavaTypeClass();
			return state != null && element.isAssignableFrom(type.getMappedClass())
					&& Stream.of(state).anyMatch(this::is);
		}

		boolean is(@Nullable Object value) {
			return value != null && Hibernate.isInitialized(value) && Hibernate.unproxy(value) == this.owner;
		}

		boolean isLocked() {
			return LockContext.leases().stream().anyMatch((lease) -> lease.key().equals(this.lock));
		}

	}

}
