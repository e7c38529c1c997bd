package io.distributedlock.store.jdbc.database;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;

import org.jspecify.annotations.Nullable;

/**
 * What differs from one database to another. All clocks are read in a statement of their
 * own, after the rows are locked, and must not stand still during a transaction: a time
 * from before a long wait for a row would be stale.
 */
public enum Dialect {

	/** PostgreSQL 12 or later. */
	POSTGRESQL(
			"SELECT (EXTRACT(EPOCH FROM CLOCK_TIMESTAMP()) * 1000000)::BIGINT,"
					+ " current_setting('transaction_read_only'), inet_server_addr(), inet_server_port()",
			"", "FOR UPDATE") {

		@Override
		public @Nullable String readOnlyServer(ResultSet result) throws SQLException {
			if (!isOn(result.getString(2))) {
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

	},

	/**
	 * MySQL 8 or later. The time zone of a session has no effect on this clock. The query
	 * starts with a variable, so that the ProxySQL rule for the driver's own queries of
	 * variables also matches it.
	 */
	MYSQL("SELECT @@read_only, @@innodb_read_only, @@hostname, @@port,"
			+ " TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))", "FORCE INDEX (PRIMARY)", "FOR UPDATE") {

		@Override
		public long readClock(ResultSet result) throws SQLException {
			return result.getLong(5);
		}

		@Override
		public @Nullable String readOnlyServer(ResultSet result) throws SQLException {
			return (isOn(result.getString(1)) || isOn(result.getString(2)))
					? result.getString(3) + ":" + result.getString(4) : null;
		}

		@Override
		public String schemaOfTable() {
			return "SELECT CONCAT('`', REPLACE(DATABASE(), '`', '``'), '`') FROM DUAL WHERE ? <> ''";
		}

	},

	/** MariaDB 10.6 or later. */
	MARIADB(MYSQL.clock, MYSQL.lockHint, MYSQL.lockClause) {

		@Override
		public long readClock(ResultSet result) throws SQLException {
			return MYSQL.readClock(result);
		}

		@Override
		public @Nullable String readOnlyServer(ResultSet result) throws SQLException {
			return MYSQL.readOnlyServer(result);
		}

		@Override
		public @Nullable String schemaOfTable() {
			return MYSQL.schemaOfTable();
		}

	},

	/**
	 * H2 2.3.230 or later. All its clocks stand still during a transaction, but for the
	 * one that goes into its random identifiers of version 7.
	 */
	H2("SELECT RANDOM_UUID(7)", "", "FOR UPDATE") {

		@Override
		public long readClock(ResultSet result) throws SQLException {
			return (UUID.fromString(result.getString(1)).getMostSignificantBits() >>> 16) * 1000;
		}

	},

	/** Oracle 19 or later; written by the manual, not run. */
	ORACLE("SELECT ((TRUNC(SYS_EXTRACT_UTC(SYSTIMESTAMP)) - DATE '1970-01-01') * 86400"
			+ " + EXTRACT(HOUR FROM SYS_EXTRACT_UTC(SYSTIMESTAMP)) * 3600"
			+ " + EXTRACT(MINUTE FROM SYS_EXTRACT_UTC(SYSTIMESTAMP)) * 60"
			+ " + EXTRACT(SECOND FROM SYS_EXTRACT_UTC(SYSTIMESTAMP))) * 1000000 FROM DUAL", "", "FOR UPDATE"),

	/** SQL Server 2016 or later; written by the manual, not run. */
	SQLSERVER(
			"SELECT DATEDIFF_BIG(MICROSECOND, '1970-01-01', SYSUTCDATETIME()), COALESCE(@@SERVERNAME, 'SQL Server'),"
					+ " CAST(DATABASEPROPERTYEX(DB_NAME(), 'Updateability') AS VARCHAR(20))",
			"WITH (UPDLOCK, ROWLOCK)", "") {

		@Override
		public @Nullable String readOnlyServer(ResultSet result) throws SQLException {
			return "READ_ONLY".equals(result.getString(3)) ? result.getString(2) : null;
		}

		@Override
		public String lockHint(boolean skip) {
			// Where readers see snapshots (READ_COMMITTED_SNAPSHOT), READPAST is refused
			// without the fourth.
			return skip ? "WITH (UPDLOCK, ROWLOCK, READPAST, READCOMMITTEDLOCK)" : super.lockHint(false);
		}

		@Override
		public String key() {
			// The driver sends texts as NVARCHAR, and the server would convert the column
			// to compare them, perhaps that of each row.
			return "CAST(? AS VARCHAR(512))";
		}

		@Override
		public String lockClause(boolean skip) {
			return "";
		}

		@Override
		public String lookHint() {
			return "WITH (NOLOCK)";
		}

		@Override
		public String pollHint() {
			// Without READ_COMMITTED_SNAPSHOT a plain query waits for a row that is being
			// written. With that option, READPAST requires READCOMMITTEDLOCK.
			return "WITH (READPAST, READCOMMITTEDLOCK)";
		}

	};

	/** Where the scripts are, which users run too. */
	private static final String SCRIPTS = "/io/distributedlock/store/jdbc/";

	private static final String PLACEHOLDER = "@@table@@";

	private final String clock;

	private final String lockHint;

	private final String lockClause;

	Dialect(String clock, String lockHint, String lockClause) {
		this.clock = clock;
		this.lockHint = lockHint;
		this.lockClause = lockClause;
	}

	/**
	 * Finds the dialect of a database.
	 * @param product what its driver calls it
	 * @throws IllegalArgumentException if it is none that this store speaks
	 */
	public static Dialect of(String product) {
		String name = product.toLowerCase(Locale.ROOT);
		if (name.contains("postgresql")) {
			return POSTGRESQL;
		}
		if (name.contains("mariadb")) {
			return MARIADB;
		}
		if (name.contains("mysql")) {
			return MYSQL;
		}
		if (name.equals("h2")) {
			return H2;
		}
		if (name.contains("oracle")) {
			return ORACLE;
		}
		if (name.contains("sql server")) {
			return SQLSERVER;
		}
		throw new IllegalArgumentException("The JDBC lock store does not know the database '" + product
				+ "'. Use PostgreSQL, MySQL, MariaDB, H2, Oracle or SQL Server, or another store for locks.");
	}

	/**
	 * Returns the query that reads the clock.
	 */
	public String clock() {
		return this.clock;
	}

	/**
	 * Takes the clock from the current row of its query.
	 * @return microseconds since 1970
	 */
	public long readClock(ResultSet result) throws SQLException {
		return result.getLong(1);
	}

	/**
	 * Returns the name of the server if it calls itself read-only, from the current row
	 * of the query that reads the clock. One that was the primary before a failover still
	 * reads, and what it reads is old; and there are users who may write to it all the
	 * same. The other databases refuse to lock rows then, whoever asks.
	 */
	public @Nullable String readOnlyServer(ResultSet result) throws SQLException {
		return null;
	}

	private static boolean isOn(String setting) {
		return !setting.equals("0") && !setting.equalsIgnoreCase("OFF");
	}

	/**
	 * Returns the query for the schema in which a connection finds a table, quoted, with
	 * the table as its only parameter; null if it is left to each connection.
	 */
	public @Nullable String schemaOfTable() {
		return null;
	}

	/**
	 * Returns what stands for a key that rows are looked for by.
	 */
	public String key() {
		return "?";
	}

	/**
	 * Goes behind a table whose rows are to be locked by key.
	 * @param skip whether rows that somebody else has locked are left out
	 */
	public String lockHint(boolean skip) {
		return this.lockHint;
	}

	/**
	 * Goes to the end of a query that locks rows.
	 * @param skip whether rows that somebody else has locked are left out
	 */
	public String lockClause(boolean skip) {
		return skip ? this.lockClause + " SKIP LOCKED" : this.lockClause;
	}

	/** Goes behind a table that is looked at without waiting for anybody. */
	public String lookHint() {
		return "";
	}

	/**
	 * Returns the table hint for a query that reads only committed rows and must not wait
	 * for a locked row. The query may omit such a row.
	 */
	public String pollHint() {
		return "";
	}

	/** MySQL or MariaDB, whose limits are those of a connection. */
	public boolean isMySql() {
		return this == MYSQL || this == MARIADB;
	}

	/**
	 * Returns the name of the script that makes the tables.
	 */
	String script() {
		return "schema-" + name().toLowerCase(Locale.ROOT) + ".sql";
	}

	/**
	 * Returns the statements that make the tables, if they are not there.
	 */
	public List<String> schema(TableNames tables) {
		List<String> statements = new ArrayList<>();
		StringBuilder statement = new StringBuilder();
		boolean blocks = this == ORACLE;
		for (String line : readScript().replace(PLACEHOLDER, tables.locks()).lines().toList()) {
			if (line.startsWith("--")) {
				continue;
			}
			if (blocks && line.equals("/")) {
				add(statement, statements);
			}
			else if (!blocks && line.endsWith(";")) {
				add(statement.append(line, 0, line.length() - 1), statements);
			}
			else {
				statement.append(line).append('\n');
			}
		}
		add(statement, statements);
		return List.copyOf(statements);
	}

	private static void add(StringBuilder statement, List<String> to) {
		String text = statement.toString().strip();
		if (!text.isEmpty()) {
			to.add(text);
		}
		statement.setLength(0);
	}

	private String readScript() {
		try (InputStream script = Dialect.class.getResourceAsStream(SCRIPTS + script())) {
			if (script == null) {
				throw new IllegalStateException("The script " + script() + " is missing from lock-store-jdbc");
			}
			return new String(script.readAllBytes(), StandardCharsets.UTF_8);
		}
		catch (IOException ex) {
			throw new IllegalStateException("The script " + script() + " cannot be read", ex);
		}
	}

}
