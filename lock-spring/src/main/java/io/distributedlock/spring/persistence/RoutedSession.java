package io.distributedlock.spring.persistence;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.sql.DataSource;

import io.distributedlock.LockContext;
import jakarta.persistence.OptimisticLockException;
import org.hibernate.JDBCException;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.AutoFlushEvent;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.LoadEvent;
import org.hibernate.event.spi.LoadEventListener;
import org.hibernate.exception.SQLGrammarException;
import org.hibernate.resource.jdbc.spi.StatementInspector;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A session whose data source may lead to several databases. The earlier entities are
 * compared with the database that is selected at the acquisition, and with that of the
 * first read-write transaction. Any other database affects only the entities that the
 * application reads or writes there, and a replica affects none. An instance is confined
 * to the thread that uses its session.
 */
@SuppressWarnings("serial")
final class RoutedSession implements SessionEventListener {

	private static final Map<Object, RoutedSession> open = new ConcurrentHashMap<>();

	private static final Map<Object, Boolean> observedFactories = Collections.synchronizedMap(new WeakHashMap<>());

	private static final Database NONE = new Database(null, null, null);

	private final SessionImplementor session;

	final SessionConnection connection;

	/** The earlier entities, and the database that each was last compared with. */
	private final Map<EntityKey, Database> sources = new HashMap<>();

	/** Entities without a row. They may belong to another database, so they remain. */
	private final Set<EntityKey> absent = new HashSet<>();

	/**
	 * Reloaded entities. Even after the release, a write must not copy them elsewhere.
	 */
	private final Set<EntityKey> reloaded = new HashSet<>();

	private @Nullable SessionReload refresh;

	private Database atAcquisition = NONE;

	/** The database that was selected before the last read-write transaction. */
	private Database beforeWrite = NONE;

	/** The database that the routing key selects for the current transaction. */
	private @Nullable Database selected;

	private boolean hasWritten;

	private boolean transactionChecked;

	private boolean checking;

	private RoutedSession(SessionImplementor session, @Nullable DataSource dataSource) {
		this.session = session;
		this.connection = new SessionConnection(session, dataSource);
		session.addEventListeners(this);
		observedFactories.computeIfAbsent(session.getFactory(), (factory) -> {
			EventListenerRegistry listeners = session.getFactory().getEventEngine().getListenerRegistry();
			listeners.getEventListenerGroup(EventType.LOAD).prependListener(RoutedSession::beforeLoad);
			listeners.getEventListenerGroup(EventType.AUTO_FLUSH).prependListener(RoutedSession::beforeQuery);
			return true;
		});
	}

	/** Returns null if the session's data source leads to one database. */
	static @Nullable RoutedSession of(SessionImplementor session) {
		DataSource dataSource = HibernateSessions.dataSource(session);
		return Database.isSingle(dataSource, false) ? null
				: open.computeIfAbsent(session, (key) -> new RoutedSession(session, dataSource));
	}

	void acquired(SessionReload refresh) {
		this.refresh = refresh;
		this.hasWritten = false;
		this.transactionChecked = false;
		this.sources.clear();
		this.absent.clear();
		if (this.connection.routed) {
			refresh.entities().forEach((key) -> this.sources.put(key, NONE));
		}
		this.atAcquisition = NONE;
		check((same) -> this.connection.use((database) -> {
			this.atAcquisition = database;
			if (!this.connection.resume(database)) {
				refresh.report.otherDatabase();
			}
			if (this.connection.mayLackRows()) {
				compare(refresh, database, this.sources.keySet().stream());
			}
			else {
				refresh.run((key) -> true, (key) -> {
					this.reloaded.add(key);
					return true;
				});
				this.sources.replaceAll((key, former) -> database);
			}
		}));
		this.beforeWrite = this.atAcquisition;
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
		this.connection.reselect(!readOnly);
		if (!this.sources.isEmpty() && !LockContext.leases().isEmpty()) {
			check((last) -> this.connection.use((database) -> {
				this.selected = database;
				if (!readOnly) {
					this.connection.beforeWrite(database);
				}
				if (!readOnly && !database.equals(this.beforeWrite)) {
					this.beforeWrite = database;
					compareForWrite(last, database);
				}
			}));
		}
	}

	private static void beforeLoad(LoadEvent event, LoadEventListener.LoadType type) {
		RoutedSession routed = (type == LoadEventListener.GET) ? open.get(event.getSession()) : null;
		if (routed != null) {
			routed.check((refresh) -> routed.beforeFind(refresh, event));
		}
	}

	private void beforeFind(SessionReload refresh, LoadEvent event) {
		EntityKey key = this.session.generateEntityKey(event.getEntityId(),
				this.session.getFactory().getMappingMetamodel().getEntityDescriptor(event.getEntityClassName()));
		beforeUse(refresh, Set.of(key), this.sources::containsKey);
		// The application expects this row in the current database, so it was deleted.
		if (!LockContext.leases().isEmpty() && this.absent.remove(key)) {
			this.connection.use((database) -> refresh.run(key::equals, key::equals));
		}
	}

	private static void beforeQuery(AutoFlushEvent event) {
		RoutedSession routed = open.get(event.getSession());
		if (routed != null) {
			routed.check((refresh) -> routed.beforeUse(refresh, routed.sources.keySet(),
					(key) -> Arrays.stream(key.getPersister().getPropertySpaces())
						.anyMatch(event.getQuerySpaces()::contains)
							|| routed.connection.writes() && refresh.isModified(key)));
		}
	}

	@Override
	public void flushStart() {
		try {
			check((refresh) -> beforeUse(refresh, this.sources.keySet(), refresh::isModified));
		}
		catch (OptimisticLockingFailureException ex) {
			// At a commit, Spring reports only the exceptions of JPA as conflicts.
			// Hibernate 6 would replace this exception with its cause, so it has none.
			throw new OptimisticLockException(ex.getMessage());
		}
	}

	private void beforeUse(SessionReload refresh, Set<EntityKey> candidates, Predicate<EntityKey> isUsed) {
		boolean locked = !LockContext.leases().isEmpty();
		boolean transaction = this.session.isTransactionInProgress();
		if (this.sources.isEmpty() || !locked && !this.connection.writes()) {
			return;
		}
		this.connection.leaveReplica();
		if (locked && transaction && !this.transactionChecked) {
			if (this.connection.writes()) {
				this.hasWritten |= compareForWrite(refresh, this.connection.database());
			}
			else if (this.connection.isUndecided()) {
				this.selected = this.connection.primary();
			}
			this.transactionChecked = true;
		}
		List<EntityKey> used = candidates.stream()
			.filter((key) -> (locked || this.reloaded.contains(key)) && isUsed.test(key))
			.toList();
		if (!used.isEmpty() && this.connection.writes()) {
			compare(refresh, this.connection.database(), used.stream());
		}
		else if (!used.isEmpty() && !transaction) {
			this.connection.reselect(false);
			this.connection.use((database) -> compare(refresh, database, used.stream()));
		}
		else if (this.selected != null && !used.stream().map(this.sources::get).allMatch(this.selected::equals)) {
			// A database that only the read-only flag selects is a replica.
			this.connection.use((database) -> compare(refresh, database,
					database.equals(this.selected) ? used.stream() : Stream.empty()));
		}
	}

	private boolean compareForWrite(SessionReload refresh, Database database) {
		boolean all = !this.hasWritten || database.equals(this.atAcquisition);
		return compare(refresh, database, (all ? this.sources.keySet() : this.absent).stream());
	}

	/** Returns false if the database is a replica. */
	private boolean compare(SessionReload refresh, Database database, Stream<EntityKey> entities) {
		Set<EntityKey> keys = entities.filter((key) -> !database.equals(this.sources.get(key)))
			.collect(Collectors.toSet());
		if (keys.isEmpty()) {
			return true;
		}
		if (!database.equals(this.atAcquisition) && this.atAcquisition != NONE) {
			if (this.connection.isReplica()) {
				return false;
			}
			refresh.report.otherDatabase();
		}
		Set<EntityKey> before = refresh.entities();
		this.absent.removeAll(keys);
		if (this.session.isTransactionInProgress() && this.connection.toleratesErrors()) {
			// A failed query of Hibernate would mark the transaction for rollback.
			Map<Object, Boolean> tables = new HashMap<>();
			keys.stream()
				.filter((key) -> !tables.computeIfAbsent(key.getPersister(), (type) -> hasTable(key)))
				.forEach(this.absent::add);
		}
		try {
			refresh.run((key) -> keys.contains(key) && !this.absent.contains(key), this::hasRow);
		}
		catch (SQLGrammarException ex) {
			tolerateMissingTable(ex);
			LargeObjects.read(this.session, () -> refresh
				.run(keys.stream().filter(this::hasRow).collect(Collectors.toSet())::contains, (key) -> true));
		}
		refresh.entities()
			.stream()
			.filter((key) -> keys.contains(key) || !before.contains(key))
			.forEach((key) -> this.sources.put(key, database));
		return true;
	}

	private boolean hasTable(EntityKey key) {
		String sql = "select 1 from " + key.getPersister().getMappedTableDetails().getTableName() + " t where 1 = 0";
		StatementInspector inspector = this.session.getJdbcSessionContext().getStatementInspector();
		Connection physical = this.session.getJdbcCoordinator().getLogicalConnection().getPhysicalConnection();
		try (Statement statement = physical.createStatement()) {
			return statement
				.execute((inspector != null) ? Objects.requireNonNullElse(inspector.inspect(sql), sql) : sql);
		}
		catch (SQLException ex) {
			JDBCException failure = this.session.getJdbcServices().getSqlExceptionHelper().convert(ex, sql);
			if (!(failure instanceof SQLGrammarException missing)) {
				throw failure;
			}
			tolerateMissingTable(missing);
			return false;
		}
	}

	/** Records whether an entity that differs is about to be reloaded. */
	private boolean hasRow(EntityKey key) {
		try {
			if (key.getPersister().getDatabaseSnapshot(key.getIdentifier(), this.session) != null) {
				this.reloaded.add(key);
				return true;
			}
		}
		catch (SQLGrammarException ex) {
			tolerateMissingTable(ex);
		}
		this.absent.add(key);
		return false;
	}

	// PostgreSQL has aborted the transaction, if there is one.
	private void tolerateMissingTable(SQLGrammarException ex) {
		if (!this.connection.toleratesErrors()) {
			throw ex;
		}
		HibernateSessions.endReading(this.session);
	}

	// The statements of a check cause the same events as those of the application.
	private void check(Consumer<SessionReload> check) {
		if (this.refresh != null && !this.checking) {
			this.checking = true;
			try {
				check.accept(this.refresh);
			}
			finally {
				this.checking = false;
			}
		}
	}

	@Override
	public void transactionCompletion(boolean successful) {
		this.transactionChecked = false;
	}

	@Override
	public void end() {
		open.remove(this.session);
	}

}
