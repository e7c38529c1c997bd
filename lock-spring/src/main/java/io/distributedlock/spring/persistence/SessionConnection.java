package io.distributedlock.spring.persistence;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Consumer;

import javax.sql.DataSource;

import io.distributedlock.LockContext;
import org.hibernate.ConnectionReleaseMode;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.jspecify.annotations.Nullable;

import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The connection of a {@link RoutedSession}. It ensures that neither the wait for a lock
 * nor the comparison selects the database for the application. An instance is confined to
 * the thread that uses its session.
 */
@SuppressWarnings("serial")
final class SessionConnection implements SessionEventListener {

	private final SessionImplementor session;

	private final LogicalConnectionImplementor connection;

	private final @Nullable DataSource dataSource;

	/** False if only a read-only data source can replace the one pool. */
	final boolean routed;

	private boolean knownRouter;

	private @Nullable Database current;

	/**
	 * The database of the connection that was returned before the wait. Until the session
	 * is back there or writes, each transaction and statement selects its own connection.
	 */
	private @Nullable Database returned;

	/** Whether the lock found another database, so that the former may be a replica. */
	private boolean moved;

	/**
	 * Whether the lock found the former database. Any other one is then selected by a key
	 * inside the lock, and must not remain selected after a write.
	 */
	private boolean resumed;

	/**
	 * Whether a key can still replace the connection to the former database. A write ends
	 * that. So does a read, unless the data source is a known router.
	 */
	private boolean provisional;

	/** Whether the key selected the former database when this write transaction began. */
	private boolean writesToFormer;

	private boolean borrowed;

	private boolean comparing;

	SessionConnection(SessionImplementor session, @Nullable DataSource dataSource) {
		this.session = session;
		this.connection = session.getJdbcCoordinator().getLogicalConnection();
		this.dataSource = dataSource;
		this.routed = !Database.isSingle(dataSource, true);
		session.addEventListeners(this);
	}

	/** Returns the database of the connection, which it acquires if necessary. */
	Database database() {
		return (this.current != null) ? this.current : HibernateSessions.inspect(this.session, (physical) -> {
			Database database = Database.of(physical, this.routed);
			this.current = database;
			return database;
		});
	}

	/**
	 * Returns the database that the routing key selects, or null if it is unavailable.
	 */
	@Nullable Database primary() {
		TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
		try (Connection other = (this.dataSource != null) ? this.dataSource.getConnection() : null) {
			return (other != null) ? Database.of(other, this.routed) : null;
		}
		catch (SQLException | IllegalStateException ex) {
			return null;
		}
		finally {
			TransactionSynchronizationManager.setCurrentTransactionReadOnly(true);
		}
	}

	boolean isUndecided() {
		return !HibernateSessions.hasPhysicalConnection(this.session)
				&& !(this.session.isTransactionInProgress() && HibernateSessions.isJta(this.session));
	}

	/** Returns whether a failed statement cannot abort work of the application. */
	boolean toleratesErrors() {
		return this.borrowed || !TransactionSynchronizationManager.isActualTransactionActive();
	}

	/** Returns whether a missing row suggests another database rather than a deletion. */
	boolean mayLackRows() {
		return this.routed && this.dataSource != null && (this.borrowed || Database.isSpringRouter(this.dataSource));
	}

	void beforeReturn() {
		if (this.returned == null && !isUndecided()
				&& this.connection.getConnectionHandlingMode().getReleaseMode() == ConnectionReleaseMode.ON_CLOSE) {
			this.returned = database();
			this.moved = false;
			this.resumed = false;
			this.provisional = false;
		}
	}

	/** Returns false if the session used another database before the wait. */
	boolean resume(Database database) {
		this.resumed &= database.equals(this.returned);
		boolean same = select(database);
		if (same && this.borrowed && !this.session.isTransactionInProgress()) {
			this.borrowed = false;
			this.provisional = true;
			this.knownRouter = this.routed && this.dataSource != null && (Database.isSpringRouter(this.dataSource)
					|| this.dataSource.getClass().getSimpleName().contains("Routing"));
		}
		return same || this.returned == null;
	}

	void beforeWrite(Database database) {
		this.writesToFormer = select(database);
		this.provisional = false;
	}

	private boolean select(Database database) {
		boolean same = database.equals(this.returned);
		this.moved = same ? this.moved && this.resumed : this.returned != null;
		this.resumed |= same;
		if (same && !this.routed) {
			this.returned = null;
		}
		return same;
	}

	boolean writes() {
		return this.session.isTransactionInProgress()
				&& !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
	}

	boolean isReplica() {
		return HibernateSessions.inspect(this.session,
				(physical) -> Database.isReplica(physical, writes() && !this.borrowed));
	}

	/**
	 * Lets a write transaction select its database again if the key of its first read has
	 * led its lazy connection to a replica. It cannot have written anything there.
	 */
	void leaveReplica() {
		if (!this.writesToFormer || this.comparing || !writes() || isUndecided() || isShared()) {
			return;
		}
		this.writesToFormer = this.returned != null && !database().equals(this.returned) && isReplica();
		if (this.writesToFormer) {
			int isolation = this.session.doReturningWork(Connection::getTransactionIsolation);
			disconnect();
			this.session.doWork((lazy) -> {
				lazy.setTransactionIsolation(isolation);
				lazy.setAutoCommit(false);
			});
		}
	}

	/** Returns whether an open result or another library is using the connection. */
	private boolean isShared() {
		return this.connection.getResourceRegistry().hasRegisteredResources()
				|| this.dataSource != null && TransactionSynchronizationManager
					.getResource(this.dataSource) instanceof ResourceHolderSupport holder && holder.isOpen();
	}

	/**
	 * Runs work on the session's connection. If there is none yet, the work borrows one
	 * regardless of the read-only flag, and the application can still select another.
	 */
	void use(Consumer<Database> work) {
		boolean transaction = this.session.isTransactionInProgress();
		boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
		this.borrowed = isUndecided() && (this.routed || !transaction);
		Settings settings = (this.borrowed && transaction && this.connection.isPhysicallyConnected()) ? this.session
			.doReturningWork((lazy) -> new Settings(lazy.isReadOnly(), lazy.getTransactionIsolation())) : null;
		TransactionSynchronizationManager.setCurrentTransactionReadOnly(readOnly && !this.borrowed);
		this.comparing = true;
		try {
			if (isAvailable()) {
				work.accept(database());
			}
		}
		finally {
			try {
				endUse(transaction, settings);
			}
			finally {
				this.borrowed = false;
				this.comparing = false;
				TransactionSynchronizationManager.setCurrentTransactionReadOnly(readOnly);
			}
		}
	}

	private boolean isAvailable() {
		try {
			database();
			return true;
		}
		catch (IllegalStateException ex) {
			if (!Database.isSpringRouter(this.dataSource)) {
				throw ex;
			}
			// The router has no default target, and the application has set no key yet.
			return false;
		}
	}

	private void endUse(boolean transaction, @Nullable Settings settings) {
		Database used = this.current;
		if (!transaction && this.borrowed) {
			HibernateSessions.giveConnectionBack(this.session, null);
		}
		else if (!transaction) {
			HibernateSessions.endReading(this.session);
		}
		else if (this.borrowed && used != null) {
			// The application has sent no statement, so its transaction can begin again.
			disconnect();
			if (settings != null) {
				beginAgain(settings, used);
			}
		}
	}

	// A lazy connection does not reveal whether the application has set a schema on it.
	private void beginAgain(Settings settings, Database used) {
		Database unmodified;
		try {
			unmodified = database();
			disconnect();
		}
		finally {
			this.session.doWork((lazy) -> lazy.setAutoCommit(false));
		}
		this.session.doWork((lazy) -> {
			lazy.setReadOnly(settings.readOnly());
			lazy.setTransactionIsolation(settings.isolation());
			used.restore(lazy, unmodified);
		});
	}

	private void disconnect() {
		HibernateSessions.endReading(this.session);
		this.connection.manualDisconnect();
	}

	/** Must be called outside a transaction of the session. */
	void reselect(boolean write) {
		if (this.returned != null && !isUndecided() && !TransactionSynchronizationManager.isActualTransactionActive()) {
			this.moved |= this.resumed && !database().equals(this.returned);
			if (!this.moved && !this.provisional && database().equals(this.returned)) {
				this.returned = null;
			}
			// After the release, a view continues to read from the database of its
			// entities.
			else if (this.moved || write || !LockContext.leases().isEmpty()) {
				HibernateSessions.giveConnectionBack(this.session, null);
			}
		}
	}

	@Override
	public void jdbcPrepareStatementStart() {
		if (this.returned == null || this.comparing) {
			return;
		}
		if (!this.session.isTransactionInProgress()) {
			reselect(false);
		}
		else if (writes() && this.resumed) {
			this.provisional = false;
			leaveReplica();
		}
		else if (writes()) {
			this.returned = null;
		}
		else if (isUndecided() && (this.moved || this.returned.equals(primary()))) {
			this.session.doWork(SessionConnection::fetchPrimary);
		}
	}

	private static void fetchPrimary(Connection lazy) throws SQLException {
		boolean readOnly = lazy.isReadOnly();
		TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
		try {
			lazy.setReadOnly(false);
			lazy.getMetaData();
			lazy.setReadOnly(readOnly);
		}
		finally {
			TransactionSynchronizationManager.setCurrentTransactionReadOnly(true);
		}
	}

	@Override
	public void jdbcConnectionReleaseEnd() {
		this.current = null;
		this.provisional &= this.knownRouter;
	}

	@Override
	public void transactionCompletion(boolean successful) {
		this.writesToFormer = false;
	}

	private record Settings(boolean readOnly, int isolation) {
	}

}
