package io.distributedlock.spring.connection;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Predicate;

import javax.sql.DataSource;

import org.hibernate.ConnectionAcquisitionMode;
import org.hibernate.ConnectionReleaseMode;
import org.hibernate.Session;
import org.hibernate.SessionEventListener;
import org.hibernate.SessionFactory;
import org.hibernate.engine.jdbc.connections.spi.ConnectionProvider;
import org.hibernate.engine.jdbc.spi.JdbcCoordinator;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.jdbc.ReturningWork;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The sessions of Hibernate that Spring has bound to a thread, and their connections.
 */
public final class HibernateSessions {

	/** The property of a session whose connection the library has returned. */
	private static final String RETURNED = "io.distributedlock.connection-returned";

	private HibernateSessions() {
	}

	/**
	 * Finds the session in what is bound to a thread.
	 * @param resource what Spring has bound, of whatever kind
	 * @return the session, or null if there is none that is open
	 */
	public static @Nullable SessionImplementor find(Object resource) {
		if (!(resource instanceof EntityManagerHolder holder)) {
			return null;
		}
		try {
			return (holder.getEntityManager().getDelegate() instanceof SessionImplementor session) ? session : null;
		}
		catch (IllegalStateException ex) {
			// It holds an agent without a persistence context, or one that is closed.
			return null;
		}
	}

	/**
	 * Tests the connection that a session has already acquired for its transaction.
	 * @param resource what Spring has bound to the thread, of whatever kind
	 * @return false also if there is no such connection
	 */
	public static boolean testConnectionInTransaction(Object resource, Predicate<Connection> test) {
		SessionImplementor session = find(resource);
		if (session == null || !session.isTransactionInProgress()) {
			return false;
		}
		LogicalConnectionImplementor connection = session.getJdbcCoordinator().getLogicalConnection();
		if (connection.isPhysicallyConnected()) {
			return test.test(connection.getPhysicalConnection());
		}
		// With JTA, the pool keeps the connection between the statements of a
		// transaction.
		return isJta(session) && session.doReturningWork((pooled) -> {
			// Atomikos enlists a connection only for a statement. Without one, MySQL's
			// driver would report no transaction, and Atomikos would continue the
			// transaction on another connection.
			if (TransactionSynchronizationManager.isActualTransactionActive()) {
				pooled.createStatement().close();
			}
			return test.test(pooled);
		});
	}

	/**
	 * Returns whether a factory is Hibernate's, and has no tenant connection provider.
	 */
	public static boolean usesDataSource(Object factory) {
		return ((EntityManagerFactoryInfo) factory)
			.getNativeEntityManagerFactory() instanceof SessionFactoryImplementor sessions
				&& dataSource(sessions) != null;
	}

	/** Returns whether a new session of a factory can belong to a tenant. */
	public static boolean hasTenants(Object factory) {
		return ((SessionFactoryImplementor) sessionFactory(factory)).getCurrentTenantIdentifierResolver() != null;
	}

	/** Returns the holder of a new session, whose end closes the connection. */
	@SuppressWarnings("serial")
	public static Object openOn(Connection connection, Object factory) {
		Session session = sessionFactory(factory).withOptions().connection(connection).openSession();
		session.addEventListeners(new SessionEventListener() {

			@Override
			public void end() {
				JdbcUtils.closeConnection(connection);
			}

		});
		return new EntityManagerHolder(session);
	}

	// The return types of the factory's subtype differ between Hibernate's versions.
	private static SessionFactory sessionFactory(Object factory) {
		return (SessionFactory) ((EntityManagerFactoryInfo) factory).getNativeEntityManagerFactory();
	}

	/** Unlike {@code doWork}, this cannot release a connection that is in use. */
	public static Connection connection(SessionImplementor session) {
		return session.getJdbcCoordinator().getLogicalConnection().getPhysicalConnection();
	}

	/** Applies a function to the {@link #connection}, and converts its failure. */
	public static <T> T inspect(SessionImplementor session, ReturningWork<T> inspection) {
		try {
			return inspection.execute(connection(session));
		}
		catch (SQLException ex) {
			throw session.getJdbcServices().getSqlExceptionHelper().convert(ex, "Unable to inspect the connection");
		}
	}

	/**
	 * Returns whether the session has used one connection, and keeps it until its end.
	 */
	public static boolean hasOneConnection(SessionImplementor session) {
		return keepsConnection(session) && hasPhysicalConnection(session)
				&& !session.getProperties().containsKey(RETURNED);
	}

	static boolean keepsConnection(SessionImplementor session) {
		return session.getJdbcCoordinator()
			.getLogicalConnection()
			.getConnectionHandlingMode()
			.getReleaseMode() == ConnectionReleaseMode.ON_CLOSE;
	}

	public static boolean isJta(SessionImplementor session) {
		return session.getTransactionCoordinator().getTransactionCoordinatorBuilder().isJta();
	}

	public static boolean hasPhysicalConnection(SessionImplementor session) {
		LogicalConnectionImplementor connection = session.getJdbcCoordinator().getLogicalConnection();
		return connection.isPhysicallyConnected() && Connections.isFetched(connection.getPhysicalConnection());
	}

	/**
	 * Gives the connection of a session back to its pool. Not within a transaction, not
	 * while the application works with it or reads a result, and not if the application
	 * has brought it.
	 */
	static void giveConnectionBack(@Nullable SessionImplementor session) {
		if (session != null && isIdle(session)) {
			session.setProperty(RETURNED, true);
			try {
				endReading(session);
			}
			finally {
				session.getJdbcCoordinator().getLogicalConnection().manualDisconnect();
			}
		}
	}

	private static boolean isIdle(SessionImplementor session) {
		LogicalConnectionImplementor connection = session.getJdbcCoordinator().getLogicalConnection();
		return !session.isTransactionInProgress() && connection.isPhysicallyConnected() && !isReading(session)
				&& connection.getConnectionHandlingMode().getAcquisitionMode() == ConnectionAcquisitionMode.AS_NEEDED
				&& !isWorking();
	}

	/** Returns {@code null} with Hibernate's multi-tenancy. */
	public static @Nullable DataSource dataSource(SessionImplementor session) {
		return dataSource(session.getFactory());
	}

	private static @Nullable DataSource dataSource(SessionFactoryImplementor factory) {
		ConnectionProvider provider = factory.getServiceRegistry().getService(ConnectionProvider.class);
		return (provider != null && provider.isUnwrappableAs(DataSource.class)) ? provider.unwrap(DataSource.class)
				: null;
	}

	/**
	 * Ends what a session has read without a transaction. A pool without auto-commit
	 * leaves one open for it, and with it perhaps a snapshot. Committed, since a pool may
	 * have set something in it. If the application itself works with the connection, the
	 * transaction is its own.
	 */
	public static void endReading(SessionImplementor session) {
		if (session.getJdbcCoordinator().getLogicalConnection().isPhysicallyConnected()
				&& !inspect(session, Connection::getAutoCommit) && !isWorking()) {
			boolean reading = isReading(session);
			session.doWork((connection) -> endReading(connection, reading));
		}
	}

	/**
	 * A commit may end a result that is being read, such as a stream. It is needed all
	 * the same where what is read next would be as old as that result.
	 */
	private static void endReading(Connection connection, boolean reading) throws SQLException {
		if (!(reading && connection.getTransactionIsolation() <= Connection.TRANSACTION_READ_COMMITTED)) {
			connection.commit();
		}
	}

	private static boolean isReading(SessionImplementor session) {
		return session.getJdbcCoordinator().getLogicalConnection().getResourceRegistry().hasRegisteredResources();
	}

	/**
	 * Tells whether the lock is asked for by what the application does with a connection
	 * of Hibernate, as in {@code Session.doWork}.
	 */
	private static boolean isWorking() {
		return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
			.walk((frames) -> frames.anyMatch((frame) -> frame.getMethodName().equals("coordinateWork")
					&& JdbcCoordinator.class.isAssignableFrom(frame.getDeclaringClass())));
	}

}
