package io.distributedlock.spring.persistence;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import javax.sql.DataSource;

import io.distributedlock.LockContext;
import jakarta.persistence.OptimisticLockException;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.jdbc.connections.spi.ConnectionProvider;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.LoadEvent;
import org.hibernate.event.spi.LoadEventListener;
import org.hibernate.exception.SQLGrammarException;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A session whose data source may lead to several databases. The entities that were
 * loaded before a lock are reloaded whenever the application selects another database. A
 * reload returns a connection that it acquired outside a transaction. Inside a
 * transaction, it waits until the application selects the connection. An instance is
 * confined to the thread that uses its session.
 */
@SuppressWarnings("serial")
final class RoutedSession implements SessionEventListener {

	private static final Map<Object, RoutedSession> open = new ConcurrentHashMap<>();

	private static final Map<Object, Boolean> observedFactories = Collections.synchronizedMap(new WeakHashMap<>());

	private final SessionImplementor session;

	/** The data source if it is known to select a database by a key. */
	private final @Nullable DataSource router;

	private Consumer<Predicate<EntityKey>> reload = (selection) -> {
	};

	private Set<EntityKey> earlier = new HashSet<>();

	/** Entities without a row. They may belong to another database, so they remain. */
	private Set<EntityKey> absent = new HashSet<>();

	/** The database of the last reload. */
	private @Nullable List<?> source;

	/** The database that the application last selected outside a transaction. */
	private @Nullable List<?> selected;

	/** True after the check of a transaction, and during a check outside of one. */
	private boolean checked;

	/** Whether a read-only transaction has selected the session's connection. */
	private boolean mayHoldReplica;

	private RoutedSession(SessionImplementor session, @Nullable DataSource dataSource) {
		this.session = session;
		this.router = isRouter(dataSource) ? dataSource : null;
		session.addEventListeners(this);
		// A session does not report a lookup that needs no statement.
		observedFactories.computeIfAbsent(session.getFactory(), (factory) -> {
			session.getFactory()
				.getEventEngine()
				.getListenerRegistry()
				.getEventListenerGroup(EventType.LOAD)
				.prependListener(RoutedSession::beforeLoad);
			return true;
		});
	}

	private static boolean isRouter(@Nullable DataSource dataSource) {
		try {
			return dataSource != null && dataSource.isWrapperFor(AbstractRoutingDataSource.class);
		}
		catch (SQLException ex) {
			return false;
		}
	}

	/**
	 * Reloads the entities of a session for a lock that was just acquired.
	 * @param reload reloads the entities that its argument selects
	 */
	static void reload(SessionImplementor session, Consumer<Predicate<EntityKey>> reload) {
		ConnectionProvider provider = session.getFactory().getServiceRegistry().getService(ConnectionProvider.class);
		DataSource dataSource = (provider != null && provider.isUnwrappableAs(DataSource.class))
				? provider.unwrap(DataSource.class) : null;
		// Spring Boot's default pool leads to one database, and is spared the checks.
		if (session.getPersistenceContext().getNumberOfManagedEntities() == 0
				|| dataSource != null && dataSource.getClass().getName().equals("com.zaxxer.hikari.HikariDataSource")) {
			reload.accept((entity) -> true);
		}
		else {
			open.computeIfAbsent(session, (key) -> new RoutedSession(session, dataSource)).acquired(reload);
		}
	}

	private void acquired(Consumer<Predicate<EntityKey>> reload) {
		this.reload = reload;
		this.earlier = storedEntities();
		this.source = null;
		this.selected = null;
		this.checked = false;
		// With JTA, each statement selects its own connection.
		boolean jta = HibernateSessions.isJta(this.session);
		if (this.router == null || jta || !this.session.isTransactionInProgress()
				|| HibernateSessions.hasPhysicalConnection(this.session)) {
			check(false);
			this.checked &= !jta;
		}
	}

	static void beforeTransaction(boolean readOnly) {
		for (Object resource : List.copyOf(TransactionSynchronizationManager.getResourceMap().values())) {
			SessionImplementor session = open.isEmpty() ? null : HibernateSessions.find(resource);
			if (session != null && open.containsKey(session) && !session.isTransactionInProgress()) {
				open.get(session).beforeBegin(readOnly);
			}
		}
	}

	private void beforeBegin(boolean readOnly) {
		check(readOnly);
		this.mayHoldReplica |= readOnly && this.router != null
				&& !HibernateSessions.hasPhysicalConnection(this.session);
	}

	private static void beforeLoad(LoadEvent event, LoadEventListener.LoadType type) {
		RoutedSession routed = (type == LoadEventListener.GET) ? open.get(event.getSession()) : null;
		if (routed != null) {
			routed.beforeFind(event);
		}
	}

	// The application expects this row in the current database, so it may have been
	// deleted.
	private void beforeFind(LoadEvent event) {
		beforeUse();
		if (!this.absent.isEmpty() && !LockContext.leases().isEmpty()) {
			EntityKey key = this.session.generateEntityKey(event.getEntityId(),
					this.session.getFactory().getMappingMetamodel().getEntityDescriptor(event.getEntityClassName()));
			if (this.absent.remove(key)) {
				this.reload.accept(key::equals);
			}
		}
	}

	@Override
	public void partialFlushStart() {
		beforeUse();
	}

	@Override
	public void flushStart() {
		try {
			beforeUse();
		}
		catch (OptimisticLockingFailureException ex) {
			// At a commit, Spring reports only the exceptions of JPA as conflicts.
			// Hibernate 6 would replace this exception with its cause, so it has none.
			throw new OptimisticLockException(ex.getMessage());
		}
	}

	private void beforeUse() {
		check(!this.session.isTransactionInProgress()
				|| TransactionSynchronizationManager.isCurrentTransactionReadOnly());
	}

	@Override
	public void transactionCompletion(boolean successful) {
		this.checked = false;
	}

	@Override
	public void end() {
		open.remove(this.session);
	}

	// Writes are checked after the release too, or they could copy another database's
	// row.
	private void check(boolean readOnly) {
		if (this.checked || readOnly && LockContext.leases().isEmpty()) {
			return;
		}
		boolean transaction = this.session.isTransactionInProgress();
		if (!transaction && this.mayHoldReplica) {
			// By default, a session keeps its connection. The one from before the lock
			// was returned, and a replica that took its place must not receive writes.
			this.mayHoldReplica = false;
			HibernateSessions.giveConnectionBack(this.session);
		}
		boolean borrows = !transaction && !HibernateSessions.hasPhysicalConnection(this.session);
		this.checked = true;
		try {
			if (!transaction) {
				List<?> database = currentDatabase();
				if (database != null && !database.equals(this.selected)) {
					reloadFrom(database);
					this.selected = database;
				}
			}
			else if (!readOnly || this.source == null || hasChangedKey()) {
				reloadFrom(HibernateSessions.inspect(this.session, RoutedSession::identify));
			}
		}
		finally {
			this.checked = transaction;
			if (borrows && HibernateSessions.hasPhysicalConnection(this.session)) {
				HibernateSessions.giveConnectionBack(this.session);
			}
			else if (!transaction && !borrows) {
				HibernateSessions.endReading(this.session);
			}
		}
	}

	private @Nullable List<?> currentDatabase() {
		try {
			return HibernateSessions.inspect(this.session, RoutedSession::identify);
		}
		catch (IllegalStateException ex) {
			if (this.router == null) {
				throw ex;
			}
			// The router has no default target, and the application has set no key yet.
			return null;
		}
	}

	// If only the read-only flag selects another database, that is a replica with older
	// data.
	private boolean hasChangedKey() {
		if (this.router == null || HibernateSessions.hasPhysicalConnection(this.session)) {
			return false;
		}
		TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
		try (Connection connection = this.router.getConnection()) {
			return !identify(connection).equals(this.selected);
		}
		catch (SQLException ex) {
			// A read-only transaction must not depend on the primary database.
			return true;
		}
		finally {
			TransactionSynchronizationManager.setCurrentTransactionReadOnly(true);
		}
	}

	private static List<?> identify(Connection connection) throws SQLException {
		return Arrays.asList(connection.getMetaData().getURL(), connection.getCatalog(), schema(connection));
	}

	private static @Nullable String schema(Connection connection) throws SQLException {
		try {
			return connection.getSchema();
		}
		catch (SQLFeatureNotSupportedException | AbstractMethodError ex) {
			return null;
		}
	}

	private void reloadFrom(List<?> database) {
		if (database.equals(this.source)) {
			return;
		}
		Set<EntityKey> before = storedEntities();
		this.absent = (this.router == null && this.source == null) ? new HashSet<>()
				: before.stream()
					.filter((key) -> this.earlier.contains(key) && !hasRow(key))
					.collect(Collectors.toCollection(HashSet::new));
		this.source = null;
		this.reload
			.accept((key) -> !this.absent.contains(key) && (this.earlier.contains(key) || !before.contains(key)));
		storedEntities().stream().filter((key) -> !before.contains(key)).forEach(this.earlier::add);
		this.source = database;
	}

	private boolean hasRow(EntityKey key) {
		try {
			return key.getPersister().getDatabaseSnapshot(key.getIdentifier(), this.session) != null;
		}
		catch (SQLGrammarException ex) {
			// The table is missing. PostgreSQL has then aborted the transaction, if any.
			if (TransactionSynchronizationManager.isActualTransactionActive()) {
				throw ex;
			}
			HibernateSessions.endReading(this.session);
			return false;
		}
	}

	private Set<EntityKey> storedEntities() {
		return Arrays.stream(this.session.getPersistenceContext().reentrantSafeEntityEntries())
			.map(Map.Entry::getValue)
			.filter((entry) -> entry.isExistsInDatabase() && !entry.getStatus().isDeletedOrGone())
			.map((entry) -> entry.getEntityKey())
			.collect(Collectors.toCollection(HashSet::new));
	}

}
