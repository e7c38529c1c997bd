package io.distributedlock.spring.persistence;

import java.util.Collections;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;

import org.hibernate.SessionEventListener;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;

/**
 * The collections that a query with a restricted fetch join has loaded. A reload would
 * add the rows that the query has excluded.
 */
@SuppressWarnings("serial")
final class PartialCollections implements SessionEventListener {

	private static final SessionLocal<PartialCollections> sessions = new SessionLocal<>(PartialCollections::new);

	private final Set<CollectionEntry> partial = Collections.newSetFromMap(new WeakHashMap<>());

	private final SessionImplementor session;

	/** The collections that were loaded before the query, or null after its end. */
	private @Nullable Set<CollectionEntry> earlier;

	private int statements;

	private PartialCollections(SessionImplementor session) {
		this.session = session;
	}

	static void beforeRestrictedFetch(SessionImplementor session) {
		PartialCollections own = Objects.requireNonNull(sessions.obtain(session));
		// Consecutive queries share one snapshot, which visits every collection.
		if (own.earlier == null) {
			own.earlier = own.loaded();
		}
		own.statements = 0;
	}

	static boolean contains(SessionImplementor session, PersistentCollection<?> collection) {
		PartialCollections own = sessions.find(session);
		if (own == null) {
			return false;
		}
		own.mark();
		return own.partial.contains(session.getPersistenceContext().getCollectionEntry(collection));
	}

	// Hibernate has no event for the end of a query. It has ended if a further statement
	// begins while no result is open.
	@Override
	public void jdbcPrepareStatementStart() {
		if (this.earlier != null && this.statements++ > 0
				&& !this.session.getJdbcCoordinator()
					.getLogicalConnection()
					.getResourceRegistry()
					.hasRegisteredResources()) {
			mark();
			this.earlier = null;
		}
	}

	private void mark() {
		if (this.earlier != null) {
			Set<CollectionEntry> added = loaded();
			added.removeAll(this.earlier);
			this.partial.addAll(added);
		}
	}

	private Set<CollectionEntry> loaded() {
		Set<CollectionEntry> loaded = new HashSet<>();
		this.session.getPersistenceContext().forEachCollectionEntry((collection, entry) -> {
			if (collection.wasInitialized()) {
				loaded.add(entry);
			}
		}, false);
		return loaded;
	}

}
