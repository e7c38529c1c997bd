package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

import io.distributedlock.spring.connection.Classpath;
import io.distributedlock.spring.connection.Connections;
import io.distributedlock.spring.connection.HibernateSessions;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.SimpleConnectionHandle;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * The snapshot that a transaction of the thread goes on reading from, if its isolation is
 * one that has such a snapshot. Databases take it with the first statement that reads, so
 * a transaction that has sent none has none yet. Only the driver knows that.
 */
final class TransactionSnapshot {

	private static final Logger logger = LoggerFactory.getLogger(TransactionSnapshot.class);

	private static final List<Driver> DRIVERS = List.of(
			Driver.of("org.postgresql.core.BaseConnection", List.of("getTransactionState"),
					(state) -> !String.valueOf(state).equals("IDLE")),
			Driver.of("com.mysql.cj.MysqlConnection",
					List.of("getSession", "getServerSession", "inTransactionOnServer"), Boolean.TRUE::equals),
			Driver.of("org.mariadb.jdbc.Connection", List.of("getContext", "getServerStatus"),
					(status) -> status instanceof Integer flags && (flags & 1) != 0));

	// By cause, so that one broken connection does not hide an incompatible driver.
	private static final Set<String> warned = ConcurrentHashMap.newKeySet();

	private TransactionSnapshot() {
	}

	/**
	 * Tells whether the transaction of the thread reads what was committed some time ago.
	 * @param lockName the requested lock, for the warning if the check is not possible
	 * @return false also if the driver is none of those that tell
	 */
	static boolean isTaken(String lockName) {
		for (Object resource : List.copyOf(TransactionSynchronizationManager.getResourceMap().values())) {
			try {
				if (testConnection(resource, (connection) -> isTaken(connection, lockName))) {
					return true;
				}
			}
			catch (RuntimeException ex) {
				warnOfFailure(lockName, ex);
			}
		}
		return false;
	}

	private static boolean isTaken(Connection connection, String lockName) {
		try {
			return Connections.isFetched(connection) && hasBegun(connection, lockName)
					&& isSnapshot(connection.getTransactionIsolation());
		}
		catch (SQLException | ReflectiveOperationException ex) {
			warnOfFailure(lockName, ex);
			return false;
		}
	}

	// Hibernate's ConnectionHandle would acquire a connection that the session lacks.
	private static boolean testConnection(Object resource, Predicate<Connection> test) {
		if (resource instanceof ConnectionHolder holder) {
			ConnectionHandle handle = holder.getConnectionHandle();
			return (handle instanceof SimpleConnectionHandle || handle != null && !Classpath.HIBERNATE)
					&& test.test(holder.getConnection());
		}
		return Classpath.HIBERNATE && HibernateSessions.testConnectionInTransaction(resource, test);
	}

	private static boolean hasBegun(Connection connection, String lockName)
			throws SQLException, ReflectiveOperationException {
		Boolean begun = hasBegun(connection);
		if (begun != null) {
			return begun;
		}
		if (!connection.getAutoCommit() && isSnapshot(connection.getTransactionIsolation())) {
			warnOnce(lockName, "its connection does not expose a supported driver for PostgreSQL, MySQL or MariaDB",
					null);
		}
		return false;
	}

	/** Returns {@code null} for an unknown driver. */
	private static @Nullable Boolean hasBegun(Connection connection) throws SQLException, ReflectiveOperationException {
		for (Driver driver : DRIVERS) {
			Class<?> type = driver.type();
			if (type != null && connection.isWrapperFor(type)) {
				return driver.hasBegun(type, connection.unwrap(type));
			}
		}
		return null;
	}

	private static void warnOfFailure(String lockName, Exception ex) {
		warnOnce(lockName, "reading its state from the JDBC driver failed with " + ex.getClass().getName(), ex);
	}

	private static void warnOnce(String lockName, String cause, @Nullable Exception failure) {
		if (warned.add(cause)) {
			logger.atWarn()
				.setCause(failure)
				.addKeyValue("lock.name", Printable.of(lockName))
				.log("The lock '{}' is acquired inside a transaction whose snapshot cannot be checked, because {}."
						+ " At REPEATABLE READ, such calls are not rejected and can read data that is older than"
						+ " the lock. Begin the transaction inside the lock, or use READ COMMITTED."
						+ " (This warning is logged once.)", Printable.of(lockName), cause);
		}
	}

	/**
	 * Not with SERIALIZABLE: MySQL and MariaDB then read what is current and lock it, and
	 * PostgreSQL lets one of two such transactions fail.
	 */
	private static boolean isSnapshot(int isolation) {
		return isolation == Connection.TRANSACTION_REPEATABLE_READ;
	}

	/**
	 * How a driver tells whether a statement has begun the transaction on the server.
	 *
	 * @param type its type of connections, or null if the driver is absent
	 * @param path methods without parameters, each called on the result of the one before
	 * @param begun tells it from the last result
	 */
	private record Driver(@Nullable Class<?> type, List<String> path, Predicate<@Nullable Object> begun) {

		static Driver of(String connection, List<String> path, Predicate<@Nullable Object> begun) {
			ClassLoader loader = TransactionSnapshot.class.getClassLoader();
			return new Driver(
					ClassUtils.isPresent(connection, loader) ? ClassUtils.resolveClassName(connection, loader) : null,
					path, begun);
		}

		boolean hasBegun(Class<?> type, Object connection) throws ReflectiveOperationException {
			Class<?> declaring = type;
			Object value = connection;
			for (String name : this.path) {
				Method method = declaring.getMethod(name);
				value = method.invoke(value);
				declaring = method.getReturnType();
			}
			return this.begun.test(value);
		}

	}

}
