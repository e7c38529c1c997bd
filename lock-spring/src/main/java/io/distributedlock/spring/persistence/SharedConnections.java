package io.distributedlock.spring.persistence;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;

import javax.sql.DataSource;

import io.distributedlock.call.Futures;
import io.distributedlock.call.SharedPool;
import io.distributedlock.call.SharedPool.IdleConnection;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.hibernate.resource.transaction.spi.TransactionStatus;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SimpleConnectionHandle;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Finds the connection that a thread has from the lock store's pool but does not use:
 * that of an open session between transactions, or that of a completed transaction whose
 * callbacks are running. Its replacement has the same database and JDBC settings.
 */
public final class SharedConnections {

	private static final Logger logger = LoggerFactory.getLogger(SharedConnections.class);

	private final boolean hibernate = IdleConnections.detect().hibernate;

	private final AtomicLong nextWarning = new AtomicLong(System.nanoTime());

	private final Predicate<Object> completed;

	private final Object pool;

	private final Database database;

	private final Settings defaults;

	private SharedConnections(DataSource source, Predicate<Object> completed) throws SQLException {
		this.completed = completed;
		this.pool = poolOf(source);
		try (Connection connection = source.getConnection()) {
			this.database = Database.of(connection, true);
			this.defaults = Settings.of(connection);
			commit(connection);
		}
	}

	/**
	 * Lets the store of the pool use the idle connections of its callers.
	 * @param completed whether a resource belongs to a transaction that has completed
	 */
	public static void offerTo(SharedPool pool, Predicate<Object> completed, Executor newThread) {
		ThrowingSupplier<SharedConnections> inspection = () -> new SharedConnections((DataSource) pool.source(),
				completed);
		try {
			// Like the store's threads, a new thread has no routing key or transaction.
			pool.setFinder(Futures.join(CompletableFuture.supplyAsync(inspection, newThread))::find);
		}
		catch (RuntimeException ex) {
			logger.warn("The lock store's pool could not be inspected, so callers can exhaust it. {}",
					SharedPool.ADVICE, ex);
		}
	}

	/** Returns the pool behind wrappers, or the one that the routing key selects. */
	private static Object poolOf(DataSource source) {
		try {
			return source.isWrapperFor(AutoCloseable.class) ? source.unwrap(AutoCloseable.class) : source;
		}
		catch (SQLException | RuntimeException ex) {
			return source;
		}
	}

	private @Nullable IdleConnection find() {
		IdleConnection found = null;
		for (Map.Entry<Object, Object> resource : TransactionSynchronizationManager.getResourceMap().entrySet()) {
			SessionImplementor session = this.hibernate ? HibernateSessions.find(resource.getValue()) : null;
			if (session != null
					&& (!TransactionSynchronizationManager.isActualTransactionActive()
							|| this.completed.test(resource.getValue()))
					&& session.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected()) {
				DataSource source = HibernateSessions.dataSource(resource.getKey(), session);
				found = (source != null && poolOf(source) == this.pool) ? guarded(() -> giveUp(session, source))
						: found;
			}
			else if (resource.getValue() instanceof ConnectionHolder holder && this.completed.test(holder)
					&& holder.getConnectionHandle() instanceof SimpleConnectionHandle
					&& resource.getKey() instanceof DataSource source && poolOf(source) == this.pool) {
				found = guarded(() -> giveUp(holder, source));
			}
		}
		return found;
	}

	private @Nullable Runnable giveUp(SessionImplementor session, DataSource source) throws SQLException {
		LogicalConnectionImplementor connection = session.getJdbcCoordinator().getLogicalConnection();
		boolean idle = HibernateSessions.isIdle(session) && connection.getPhysicalJdbcTransaction()
			.getStatus()
			.isNotOneOf(TransactionStatus.FAILED_COMMIT, TransactionStatus.FAILED_ROLLBACK);
		// Hibernate selects the tenant's database for each new connection.
		boolean anyDatabase = session.getFactory().getSessionFactoryOptions().isMultiTenancyEnabled();
		Settings settings = idle ? reset(connection.getPhysicalConnection(), source, anyDatabase) : null;
		if (settings == null) {
			return null;
		}
		connection.manualDisconnect();
		return (Database.isSingle(source, false) && settings.equals(this.defaults)) ? null
				: () -> reconnect(connection::getPhysicalConnection, settings);
	}

	private @Nullable Runnable giveUp(ConnectionHolder holder, DataSource source)
			throws SQLException, ReflectiveOperationException {
		// The transaction manager keeps this holder, and closes its connection later.
		Method setConnection = ConnectionHolder.class.getDeclaredMethod("setConnection", Connection.class);
		setConnection.setAccessible(true);
		Connection connection = holder.getConnection();
		Settings settings = reset(connection, source, false);
		if (settings == null) {
			return null;
		}
		LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy();
		lazy.setTargetDataSource(source);
		lazy.setDefaultAutoCommit(this.defaults.autoCommit());
		lazy.setDefaultTransactionIsolation(this.defaults.isolation());
		Connection replacement = lazy.getConnection();
		settings.applyTo(replacement, this.defaults);
		setConnection.invoke(holder, replacement);
		connection.close();
		return Database.isSingle(source, false) ? null : () -> reconnect(() -> replacement, this.defaults);
	}

	/**
	 * Prepares a connection for its return to the pool.
	 * @return its previous settings, or {@code null} if the thread must keep it
	 */
	private @Nullable Settings reset(Connection connection, DataSource source, boolean anyDatabase)
			throws SQLException {
		if (TransactionSynchronizationManager.getResource(source) instanceof ConnectionHolder holder && holder.isOpen()
				|| !IdleConnections.isFetched(connection)
				|| !anyDatabase && !Database.of(connection, true).equals(this.database)) {
			return null;
		}
		// Reading the isolation level can cost a round trip.
		Settings settings = TransactionSynchronizationManager.isActualTransactionActive() ? Settings.of(connection)
				: this.defaults;
		if (connection.getAutoCommit() != settings.autoCommit()) {
			// The application has begun a transaction without Spring.
			return null;
		}
		commit(connection);
		this.defaults.applyTo(connection, settings);
		long due = this.nextWarning.get();
		long now = System.nanoTime();
		if (now - due >= 0 && this.nextWarning.compareAndSet(due, now + TimeUnit.MINUTES.toNanos(1))) {
			logger.warn("The connection pool is exhausted, so callers return their idle connections while they wait"
					+ " for the lock store. State on these connections, such as a session variable, is lost. If"
					+ " requests depend on such state, give the lock store a dedicated pool with a @LockDataSource"
					+ " bean. This warning is logged at most once per minute.");
		}
		return settings;
	}

	private static void commit(Connection connection) throws SQLException {
		if (!connection.getAutoCommit()) {
			connection.commit();
		}
	}

	// The routing key still selects the same database, but may change after the call.
	private void reconnect(Supplier<Connection> replacement, Settings settings) {
		try {
			replacement.get().getMetaData();
			settings.applyTo(replacement.get(), this.defaults);
		}
		catch (SQLException | RuntimeException ex) {
			logger.error(
					"A connection could not be replaced after a wait for the lock store. The next statement"
							+ " obtains one for its own routing key, with the pool's settings. {}",
					SharedPool.ADVICE, ex);
		}
	}

	private static IdleConnection guarded(Return action) {
		return () -> {
			try {
				return action.run();
			}
			catch (SQLException | ReflectiveOperationException | RuntimeException ex) {
				logger.warn("An idle connection could not be returned to the exhausted pool. {}", SharedPool.ADVICE,
						ex);
				return null;
			}
		};
	}

	private interface Return {

		@Nullable Runnable run() throws SQLException, ReflectiveOperationException;

	}

	private record Settings(boolean autoCommit, boolean readOnly, int isolation) {

		static Settings of(Connection connection) throws SQLException {
			return new Settings(connection.getAutoCommit(), connection.isReadOnly(),
					connection.getTransactionIsolation());
		}

		void applyTo(Connection connection, Settings current) throws SQLException {
			if (!equals(current)) {
				connection.setReadOnly(this.readOnly);
				connection.setTransactionIsolation(this.isolation);
				connection.setAutoCommit(this.autoCommit);
			}
		}

	}

}
