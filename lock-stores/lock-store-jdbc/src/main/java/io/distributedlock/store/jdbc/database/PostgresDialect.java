package io.distributedlock.store.jdbc.database;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * PostgreSQL 12 or later.
 */
public final class PostgresDialect implements SqlDialect {

	/** Sets the timeouts of the current transaction. See {@link #bindLimits}. */
	public static final String LIMITS = "SELECT set_config('statement_timeout', ?, true), set_config('lock_timeout', ?, true),"
			+ " set_config('idle_in_transaction_session_timeout', ?, true),"
			+ " set_config('enable_seqscan', 'off', true), set_config('client_min_messages', 'warning', true),"
			+ " set_config('synchronous_commit', CASE current_setting('synchronous_commit') WHEN 'off' THEN 'on'"
			+ " ELSE current_setting('synchronous_commit') END, true)";

	/** The idle timeout closes the whole connection, so it has a lower bound. */
	private static final long SHORTEST_IDLE = 500;

	@Override
	public String displayName() {
		return "PostgreSQL";
	}

	@Override
	public boolean matches(String product) {
		return product.contains("postgresql");
	}

	@Override
	public String clock() {
		return "SELECT (EXTRACT(EPOCH FROM CLOCK_TIMESTAMP()) * 1000000)::BIGINT,"
				+ " current_setting('transaction_read_only'), inet_server_addr(), inet_server_port()";
	}

	@Override
	public @Nullable String readOnlyServer(ResultSet result) throws SQLException {
		String readOnly = result.getString(2);
		if (readOnly.equals("0") || readOnly.equalsIgnoreCase("off")) {
			return null;
		}
		return (result.getString(3) != null) ? result.getString(3) + ":" + result.getString(4) : "PostgreSQL";
	}

	@Override
	public String schemaOfTable() {
		// The other tables may be elsewhere, where the connection finds them.
		return "SELECT quote_ident(n.nspname) FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"
				+ " WHERE c.oid = to_regclass(?::TEXT) AND 2 = (SELECT count(*) FROM pg_class o WHERE"
				+ " o.relnamespace = n.oid AND o.relname IN (c.relname || '_waiter', c.relname || '_claim'))";
	}

	@Override
	public boolean mayHaveLostItsSchema(Connection connection) throws SQLException {
		// A pool may roll back after a metadata query, such as that of JPA at startup.
		// The search path is then the server's default.
		try (PreparedStatement statement = connection
			.prepareStatement("SELECT source IN ('session', 'client') FROM pg_settings WHERE name = 'search_path'");
				ResultSet result = statement.executeQuery()) {
			return !result.next() || !result.getBoolean(1);
		}
	}

	@Override
	public InsertMode insertMode() {
		return InsertMode.COUNTED_BATCH;
	}

	@Override
	public String insertValues(String parameters, int rows) {
		// The server would log each duplicate as an error. VALUES is avoided because the
		// driver may merge such inserts (reWriteBatchedInserts) and lose the counts.
		return "SELECT " + parameters + " ON CONFLICT DO NOTHING";
	}

	@Override
	public SessionSetup sessionSetup(Connection connection, boolean otherIsolation) {
		return new Setup(PostgresDriver.asksFirst(connection), otherIsolation);
	}

	@Override
	public void limitTransaction(Connection connection, int keys, long timeoutMillis) throws SQLException {
		try (PreparedStatement statement = connection.prepareStatement(LIMITS)) {
			bindLimits(statement, lockTimeout(keys), timeoutMillis);
			statement.execute();
		}
	}

	/**
	 * Binds the three parameters of a statement that starts with {@link #LIMITS}.
	 * @param statement the statement
	 * @param lockTimeout the longest wait for a row, in milliseconds
	 * @param timeoutMillis the remaining time
	 * @throws SQLException if the statement is closed
	 */
	public static void bindLimits(PreparedStatement statement, long lockTimeout, long timeoutMillis)
			throws SQLException {
		statement.setString(1, timeoutMillis + "ms");
		statement.setString(2, lockTimeout + "ms");
		statement.setString(3, Math.max(timeoutMillis, SHORTEST_IDLE) + "ms");
	}

	/**
	 * Returns how long a transaction may wait for a row. The wait is short if it would
	 * delay other keys.
	 * @param keys the number of rows to lock
	 * @return milliseconds, or 0 for no limit
	 */
	public static long lockTimeout(Session session, int keys) {
		return session.isReserve() ? 10 : lockTimeout(keys);
	}

	private static long lockTimeout(int keys) {
		return (keys > 1) ? 100 : 0;
	}

	@Override
	public void commit(Connection connection) throws SQLException {
		connection.clearWarnings();
		connection.commit();
		PostgresDriver.requireReplicated(connection.getWarnings());
	}

	@Override
	public String longestCommitWait() {
		// A role that the pool has set cannot see the sessions of the login user. CASE
		// resets the role first, for this statement only.
		// With synchronous_commit = local, the store's commits need no standby.
		return "SELECT CASE WHEN current_setting('synchronous_commit') = 'local' THEN 0"
				+ " WHEN set_config('role', 'none', true) IS NOT NULL THEN"
				+ " (SELECT (EXTRACT(EPOCH FROM clock_timestamp() - min(query_start)) * 1000)::BIGINT"
				+ " FROM pg_stat_activity WHERE wait_event = 'SyncRep') END";
	}

	@Override
	public boolean hasMillisecondTimeouts() {
		return true;
	}

	@Override
	public Pipelining pipelining(Connection connection) throws SQLException {
		if (PostgresDriver.joinsStatements(connection)) {
			return Pipelining.ONE_TRANSACTION;
		}
		return (PostgresDriver.acceptsSeveralStatements(connection)) ? Pipelining.ONE_CALL : Pipelining.NONE;
	}

	@Override
	public boolean supportsNotifications() {
		return true;
	}

	@Override
	public List<String> checkSettings(Session session, TableNames names, String address) throws SQLException {
		List<String> advice = new ArrayList<>();
		if (setting(session.connection(), "enable_hashjoin") == null) {
			advice.add("The database at " + address + " uses the protocol of PostgreSQL but lacks its settings, as is"
					+ " the case with CockroachDB. This database is not supported. If its nodes have separate clocks,"
					+ " a lock can expire early. Use PostgreSQL or another store for critical locks.");
		}
		if ("off".equals(setting(session.connection(), "fsync"))) {
			advice.add("PostgreSQL at " + address
					+ " has fsync = off. After a crash of its host, it can lose held locks and grant them to"
					+ " other callers. Set fsync = on.");
		}
		return advice;
	}

	@Override
	public String storageRepair() {
		return "SELECT 'SET LOGGED' FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"
				+ " WHERE n.nspname = ? AND c.relname = ? AND c.relpersistence = 'u'";
	}

	private static @Nullable String setting(Connection connection, String name) throws SQLException {
		try (PreparedStatement statement = connection.prepareStatement("SELECT current_setting('" + name + "', true)");
				ResultSet result = statement.executeQuery()) {
			result.next();
			return result.getString(1);
		}
	}

	@Override
	public List<String> schemasWithTable(Connection connection, String table) throws SQLException {
		List<String> schemas = new ArrayList<>();
		try (PreparedStatement statement = connection
			.prepareStatement("SELECT n.nspname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"
					+ " WHERE c.relname = lower(?) AND has_schema_privilege(n.oid, 'USAGE') ORDER BY 1")) {
			statement.setString(1, table);
			try (ResultSet result = statement.executeQuery()) {
				while (result.next()) {
					schemas.add(result.getString(1));
				}
			}
		}
		return schemas;
	}

	@Override
	public JdbcErrors classifyState(String state) {
		return switch (state) {
			case "55P03", "57014" -> JdbcErrors.BUSY;
			case "40P01" -> JdbcErrors.CONFLICT;
			case "42P01" -> JdbcErrors.NO_TABLE;
			case "42P05" -> JdbcErrors.UNPREPARED;
			// 57P: the administrator closes connections. 53: too many connections.
			default -> (state.startsWith("57P") || state.startsWith("53")) ? JdbcErrors.CONNECTION : JdbcErrors.OTHER;
		};
	}

	/**
	 * Sets the isolation level per transaction, because a pooler may pass the session to
	 * another client. A stricter level makes some single statements fail, and they are
	 * retried.
	 *
	 * @param asksFirst whether the driver describes statements before it runs them
	 * @param otherIsolation whether the pool's level is not {@code READ COMMITTED}
	 */
	private record Setup(boolean asksFirst, boolean otherIsolation) implements SessionSetup {

		@Override
		public @Nullable Undo configureDriver(Connection connection) throws SQLException {
			if (!this.asksFirst) {
				return null;
			}
			PostgresDriver.askFirst(connection, false);
			return () -> PostgresDriver.askFirst(connection, true);
		}

		@Override
		public @Nullable Undo beginTransaction(Connection connection, int graceSeconds) throws SQLException {
			if (this.otherIsolation) {
				try (Statement statement = connection.createStatement()) {
					statement.execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
				}
			}
			return null;
		}

		@Override
		public boolean setsIsolation() {
			return true;
		}

	}

}
