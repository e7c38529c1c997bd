package io.distributedlock.store.jdbc.database;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.postgresql.jdbc.PgConnection;
import org.postgresql.util.PSQLWarning;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What is to be known of PostgreSQL's driver, which may not be there.
 */
public final class PostgresDriver {

	/** The planner settings of the fast path. CockroachDB rejects some of them. */
	public static final String PLANNER_SETTINGS = "set_config('enable_seqscan', 'off', true),"
			+ " set_config('enable_hashjoin', 'off', true), set_config('enable_mergejoin', 'off', true),"
			+ " set_config('plan_cache_mode', 'force_generic_plan', true)";

	private static final Logger logger = LoggerFactory.getLogger(PostgresDriver.class);

	private static final String TRIAL = "SELECT set_config('distributed_lock.joined', (?::BIGINT)::TEXT, true), "
			+ PLANNER_SETTINGS + "; SELECT current_setting('distributed_lock.joined', true)";

	private static final int USUAL_THRESHOLD = 5;

	private PostgresDriver() {
	}

	/**
	 * Tells whether the driver asks what a statement returns before it runs it, since it
	 * was told to have all values in binary ({@code prepareThreshold=-1}). Statements
	 * that go together are no transaction then, and it mixes up their columns.
	 */
	static boolean asksFirst(Connection connection) {
		try {
			return connection.unwrap(PgConnection.class).getPrepareThreshold() < 0;
		}
		catch (SQLException | LinkageError ex) {
			logger.debug("The driver is not the standard PostgreSQL driver", ex);
			return false;
		}
	}

	/**
	 * Sets whether it asks first, for statements that are made from now on.
	 */
	static void askFirst(Connection connection, boolean ask) throws SQLException {
		PgConnection driver = connection.unwrap(PgConnection.class);
		driver.setForceBinary(ask);
		driver.setPrepareThreshold(ask ? -1 : USUAL_THRESHOLD);
	}

	/**
	 * Tells whether the driver sends statements that go together as one transaction. It
	 * does not in its simple mode, and other drivers may not: so it is tried. The result
	 * is also false if the server rejects the {@link #PLANNER_SETTINGS}.
	 */
	public static boolean joinsStatements(Connection connection) throws SQLException {
		boolean autoCommit = connection.getAutoCommit();
		if (!autoCommit) {
			connection.commit();
			connection.setAutoCommit(true);
		}
		boolean asksFirst = asksFirst(connection);
		if (asksFirst) {
			askFirst(connection, false);
		}
		try (PreparedStatement statement = connection.prepareStatement(TRIAL)) {
			statement.setLong(1, 1);
			statement.execute();
			try (ResultSet result = nextResult(statement)) {
				return result.next() && "1".equals(result.getString(1));
			}
		}
		catch (SQLException ex) {
			if (JdbcErrors.of(ex, Session.Phase.WORKING) == JdbcErrors.CONNECTION) {
				throw ex;
			}
			logger.debug("The driver or server does not support the fast path, so every lock command must read its"
					+ " row first", ex);
			return false;
		}
		finally {
			if (asksFirst) {
				askFirst(connection, true);
			}
			if (!autoCommit) {
				connection.setAutoCommit(false);
			}
		}
	}

	/**
	 * Returns whether one call may contain several statements. Druid's SQL firewall
	 * rejects such a call by default.
	 */
	public static boolean acceptsSeveralStatements(Connection connection) throws SQLException {
		try (Statement statement = connection.createStatement()) {
			statement.execute("SELECT 1; SELECT 2");
			return true;
		}
		catch (SQLException ex) {
			if (JdbcErrors.of(ex, Session.Phase.WORKING) == JdbcErrors.CONNECTION) {
				throw ex;
			}
			logger.debug("Several statements in one call are rejected, so they are sent separately", ex);
			if (!connection.getAutoCommit()) {
				connection.rollback();
			}
			return false;
		}
	}

	/**
	 * Rejects a commit whose wait for a synchronous standby was cancelled. PostgreSQL
	 * reports it as a success with a warning, so the transaction must have set
	 * {@code client_min_messages} to a level that includes warnings.
	 */
	public static void requireReplicated(@Nullable SQLWarning warnings) throws SQLException {
		for (SQLWarning warning = warnings; warning != null; warning = warning.getNextWarning()) {
			if (isCancelledStandbyWait(warning)) {
				throw new UnconfirmedCommitException(warning.getMessage());
			}
		}
	}

	private static boolean isCancelledStandbyWait(SQLWarning warning) {
		try {
			// The warning has no specific SQL state, and the server may translate its
			// text.
			if (warning instanceof PSQLWarning known
					&& "SyncRepWaitForLSN".equals(known.getServerErrorMessage().getRoutine())) {
				return true;
			}
		}
		catch (LinkageError ex) {
			logger.debug("The driver is not the standard PostgreSQL driver", ex);
		}
		return String.valueOf(warning.getMessage()).contains("wait for synchronous replication");
	}

	/**
	 * Returns the result of the next one of statements that went together.
	 */
	public static ResultSet nextResult(PreparedStatement statement) throws SQLException {
		if (!statement.getMoreResults()) {
			throw new SQLException("The driver returned fewer results than there were statements");
		}
		return statement.getResultSet();
	}

	/**
	 * Tells whether the driver has the server keep statements that are used often.
	 */
	public static boolean preparesStatements(Connection connection) throws SQLException {
		return connection.unwrap(PGConnection.class).getPrepareThreshold() != 0;
	}

	/**
	 * Waits for notifications.
	 * @param patience how long; zero for those that are there
	 * @return their texts, none if none came in time
	 */
	public static List<String> notifications(Connection connection, Duration patience) throws SQLException {
		PGConnection driver = connection.unwrap(PGConnection.class);
		int millis = (int) patience.toMillis();
		PGNotification[] came = (millis > 0) ? driver.getNotifications(millis) : driver.getNotifications();
		List<String> texts = new ArrayList<>();
		// Older drivers give null for none.
		if (came != null) {
			for (PGNotification each : came) {
				texts.add(each.getParameter());
			}
		}
		return texts;
	}

}
