package io.distributedlock.store.jdbc.database;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collection;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * MySQL 8 or later.
 */
class MySqlDialect implements SqlDialect {

	private static final String SHARDING_SPHERE = "org.apache.shardingsphere.driver.jdbc.core.connection.ShardingSphereConnection";

	@Override
	public String displayName() {
		return "MySQL";
	}

	@Override
	public boolean matches(String product) {
		return product.contains("mysql") && !product.contains("mariadb");
	}

	@Override
	public String clock() {
		// The time zone of the session has no effect. The query starts with a variable,
		// so
		// that the ProxySQL rule for the driver's own queries of variables also matches
		// it.
		return "SELECT @@read_only, @@innodb_read_only, @@hostname, @@port,"
				+ " TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))";
	}

	@Override
	public long readClock(ResultSet result) throws SQLException {
		return result.getLong(5);
	}

	@Override
	public @Nullable String readOnlyServer(ResultSet result) throws SQLException {
		return (isOn(result.getString(1)) || isOn(result.getString(2))) ? server(result) : null;
	}

	@Override
	public String server(ResultSet result) throws SQLException {
		return result.getString(3) + ":" + result.getString(4);
	}

	private static boolean isOn(String setting) {
		return !setting.equals("0") && !setting.equalsIgnoreCase("OFF");
	}

	@Override
	public String schemaOfTable() {
		return "SELECT CONCAT('`', REPLACE(DATABASE(), '`', '``'), '`') FROM DUAL WHERE ? <> ''";
	}

	@Override
	public boolean routesByTable(Connection connection) {
		return Wrappers.unwrap(connection, SHARDING_SPHERE) != null;
	}

	@Override
	public List<String> checkSettings(Session session, TableNames names, String address) {
		Object used = Wrappers.get(Wrappers.unwrap(session.connection(), SHARDING_SPHERE),
				"getDatabaseConnectionManager", "getConnectionContext", "getUsedDataSourceNames");
		return (used instanceof Collection<?> sources && sources.size() > 1) ? List
			.of("ShardingSphere sends the session settings of each lock transaction to all of its data sources."
					+ " Locks therefore need a connection to each one, and can copy wait_timeout and the isolation"
					+ " level from one to another. Declare a @LockDataSource that connects directly to the"
					+ " database with the table " + names.given() + ".")
				: List.of();
	}

	@Override
	public String lockHint(boolean skip) {
		return "FORCE INDEX (PRIMARY)";
	}

	@Override
	public @Nullable String keyRepair(String key, boolean unique, Map<String, List<String>> indexes) {
		List<String> primary = indexes.get("PRIMARY");
		if (primary == null) {
			return "ADD PRIMARY KEY (" + key + ")";
		}
		// An AUTO_INCREMENT column needs an index. MySQL's invisible key cannot be kept.
		String former = primary.contains("my_row_id") ? "DROP my_row_id"
				: "ADD UNIQUE (" + String.join(", ", primary) + ")";
		return (unique && primary.get(0).equals("lock_key")) ? null
				: "DROP PRIMARY KEY, ADD PRIMARY KEY (" + key + "), " + former;
	}

	@Override
	public String truncationRepair() {
		// Any session can disable the strict mode.
		return "MODIFY lock_key VARCHAR(512) CHARACTER SET ascii COLLATE ascii_bin NOT NULL";
	}

	@Override
	public String storageRepair() {
		return "SELECT 'ENGINE = InnoDB' FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?"
				+ " AND ENGINE IN ('MyISAM', 'Aria', 'MEMORY')";
	}

	@Override
	public String deleteByKey(String table) {
		// Only the syntax for several tables accepts an index hint.
		return "DELETE " + table + " FROM " + table + " " + lockHint(true);
	}

	@Override
	public boolean sendsBatchesRowByRow() {
		return true;
	}

	@Override
	public boolean deletesSingleRows(Connection connection) throws SQLException {
		try (Statement statement = connection.createStatement();
				ResultSet result = statement.executeQuery("SELECT @@SESSION.sql_safe_updates")) {
			return result.next() && isOn(result.getString(1));
		}
	}

	@Override
	public boolean scansInKeyOrder() {
		return true;
	}

	@Override
	public InsertMode insertMode() {
		// A batch may return no update counts.
		return InsertMode.MULTI_ROW;
	}

	@Override
	public String allRows() {
		// An explicit limit takes precedence over sql_select_limit.
		return " LIMIT " + Integer.MAX_VALUE;
	}

	@Override
	public SessionSetup sessionSetup(Connection connection, boolean otherIsolation) throws SQLException {
		return new Setup(MySqlSettings.isolationVariable(connection));
	}

	@Override
	public FastPath fastPath(Connection connection, Pipelining pipelining) throws SQLException {
		// A proxy reports its own version to the driver.
		String reported = connection.getMetaData().getDatabaseProductVersion();
		String version;
		try (Statement statement = connection.createStatement();
				ResultSet result = statement.executeQuery("SHOW SESSION VARIABLES LIKE 'version'")) {
			version = result.next() ? result.getString(2) : "";
		}
		// The statements rely on the order in which the server evaluates expressions.
		if ((reported + version).matches("(?i).*(TiDB|OceanBase|Vitess).*")) {
			return FastPath.NONE;
		}
		if (version.contains("MariaDB")) {
			// SET STATEMENT would pin the connection in ProxySQL, and ShardingSphere
			// cannot parse it.
			return (reported.contains(version) && !routesByTable(connection)) ? FastPath.MARIADB : FastPath.NONE;
		}
		return FastPath.MYSQL;
	}

	@Override
	public String longestCommitWait() {
		// Only the first commit waits for the replica. The others wait for that commit.
		return "SELECT MAX(TIME) * 1000 FROM information_schema.PROCESSLIST"
				+ " WHERE LOWER(INFO) = 'commit' OR LOWER(STATE) IN ('commit', 'waiting for handler commit')"
				+ " OR STATE LIKE 'Waiting for semi-sync ACK%'";
	}

	@Override
	public boolean usesWriteTimeout() {
		// The server would continue to wait for a row after the client has disconnected,
		// and keep the other rows of the transaction locked.
		return true;
	}

	@Override
	public JdbcErrors classifyState(String state) {
		return (state.equals("70100")) ? JdbcErrors.BUSY : JdbcErrors.OTHER;
	}

	@Override
	public JdbcErrors classifyCode(int code, String state) {
		return switch (code) {
			// With the state 40001, this code is a deadlock in SQL Server.
			case 1205 -> (state.equals("40001")) ? JdbcErrors.OTHER : JdbcErrors.BUSY;
			case 1317, 3024 -> JdbcErrors.BUSY;
			case 1062, 1213 -> JdbcErrors.CONFLICT;
			// MariaDB reports a deadlock on an AUTO_INCREMENT column with this code.
			case 1467 -> (state.equals("HY000")) ? JdbcErrors.CONFLICT : JdbcErrors.OTHER;
			case 1290, 1792, 1836, 1874 -> JdbcErrors.READ_ONLY;
			case 1598, 1665 -> JdbcErrors.BINARY_LOG;
			case 1044, 1142 -> JdbcErrors.DENIED;
			default -> JdbcErrors.OTHER;
		};
	}

	/**
	 * Applies {@link MySqlSettings} to each transaction. A stricter isolation level would
	 * also lock the gaps between rows, and without the idle timeout a lost host would
	 * keep rows locked.
	 *
	 * @param isolationVariable the server's name for the isolation variable
	 */
	private record Setup(String isolationVariable) implements SessionSetup {

		@Override
		public Undo beginTransaction(Connection connection, int graceSeconds) throws SQLException {
			try (Statement statement = connection.createStatement()) {
				MySqlSettings previous = MySqlSettings.prepare(statement, this.isolationVariable, graceSeconds);
				return () -> restore(connection, previous);
			}
		}

		private static void restore(Connection connection, MySqlSettings previous) throws SQLException {
			try (Statement statement = connection.createStatement()) {
				previous.apply(statement);
			}
		}

		@Override
		public boolean setsIsolation() {
			return true;
		}

	}

}
