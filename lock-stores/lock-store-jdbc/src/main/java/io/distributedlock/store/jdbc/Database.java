package io.distributedlock.store.jdbc;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import javax.sql.DataSource;

import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.JdbcErrors;
import io.distributedlock.store.jdbc.database.OwnThread;
import io.distributedlock.store.jdbc.database.PoolSchema;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Session.Phase;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.database.SqlDialect.FastPath;
import io.distributedlock.store.jdbc.database.SqlDialect.Pipelining;
import io.distributedlock.store.jdbc.database.TableNames;

/**
 * The database of a store, as it showed itself at first sight.
 *
 * @param sessions connections to it
 * @param severalStatements whether one call may contain several statements
 * @param fastPath the statements for uncontended locks
 * @param tables names of the tables, with the schema in which they were found
 * @param routed whether a middleware selects the server by the tables of a statement
 */
record Database(Sessions sessions, boolean severalStatements, FastPath fastPath, TableNames tables, boolean routed) {

	private static final int MOST_LOOKS = 3;

	private static final Duration PATIENCE = Duration.ofSeconds(1);

	/** MariaDB's driver also reports options that were set as properties in its URL. */
	private static final Pattern REPLAYING_URL = Pattern.compile("^jdbc:mariadb:[\\w-]+://.*transactionReplay=true");

	boolean usesUnion() {
		return (this.fastPath == FastPath.MYSQL || this.fastPath == FastPath.MARIADB) && !this.routed;
	}

	/**
	 * Looks at a database, on a thread of its own like all that follows.
	 */
	static Database of(DataSource source, TableNames names) {
		return OwnThread.call("distributed-lock-look",
				() -> JdbcErrors.STARTUP_RETRY.run(() -> look(source, names, MOST_LOOKS)));
	}

	private static Database look(DataSource source, TableNames names, int looks) {
		Connection connection;
		try {
			connection = source.getConnection();
		}
		catch (SQLException ex) {
			throw JdbcErrors.of(ex, Phase.OPENING)
				.exception(ex, Phase.OPENING, "of the DataSource " + source.getClass().getName(), null);
		}
		catch (RuntimeException ex) {
			throw StoreFailures.notExecuted("The DataSource " + source.getClass().getName()
					+ " does not provide a connection to a thread of the lock store: " + ex.getMessage()
					+ ". Locks require a DataSource that does not select the database by the calling thread,"
					+ " for example by tenant.", ex);
		}
		try (connection) {
			boolean autoCommit = Session.settle(connection);
			DatabaseMetaData meta = connection.getMetaData();
			Dialect dialect = Dialect.of(meta.getDatabaseProductName());
			Sessions sessions = new Sessions(source, dialect, JdbcErrors.address(meta.getURL()));
			dialect.sql().requireSupportedVersion(meta);
			if (REPLAYING_URL.matcher(String.valueOf(meta.getURL())).find()) {
				throw StoreFailures.notExecuted("The driver for " + sessions.address()
						+ " has transactionReplay=true. After a"
						+ " lost connection, it repeats statements without checking their results, so a lock can have"
						+ " two holders. Remove the option, or declare a @LockDataSource without it.", null);
			}
			sessions.learn(connection);
			Pipelining pipelining = dialect.sql().pipelining(connection);
			boolean routed = dialect.sql().routesByTable(connection);
			Database found = new Database(sessions, pipelining != Pipelining.NONE,
					dialect.sql().fastPath(connection, pipelining), routed ? names : find(connection, dialect, names),
					routed);
			if (autoCommit) {
				return found;
			}
			List<String> schemas = (names.isOpen() && dialect.sql().mayHaveLostItsSchema(connection))
					? dialect.sql().schemasWithTable(connection, names.given()) : List.of();
			boolean doubtful = !schemas.isEmpty()
					&& PoolSchema.maySelectAnother(source, schemas, found.tables.schema());
			connection.commit();
			// While this connection is not given back, the pool gives another one.
			Database other = (doubtful && looks > 1)
					? OwnThread.callWithin(PATIENCE, "distributed-lock-look", () -> look(source, names, looks - 1))
					: null;
			return (other != null) ? other : found.unlessAmbiguous(doubtful ? schemas : List.of());
		}
		catch (SQLException ex) {
			throw JdbcErrors.of(ex, Phase.WORKING).exception(ex, Phase.WORKING, "of the DataSource", null);
		}
	}

	/** Rule D23: an instance that guessed would not see the locks of the others. */
	private Database unlessAmbiguous(List<String> schemas) {
		if (schemas.size() > 1) {
			String table = this.tables.given();
			throw StoreFailures.notExecuted("PostgreSQL at " + this.sessions.address() + " has a table " + table
					+ " in each of the schemas " + String.join(", ", schemas) + ". The pool has auto-commit disabled,"
					+ " and its connections have no schema or have lost it in a rollback. Instances could use different"
					+ " tables, so a lock could have two holders. On all instances, set distributed-lock.jdbc.table to"
					+ " the table of this application: "
					+ schemas.stream().map((schema) -> schema + "." + table).collect(Collectors.joining(" or ")), null);
		}
		return this;
	}

	/**
	 * A connection may lose its schema later, or come back from the application with
	 * another one. Locks must not be looked for elsewhere then.
	 */
	private static TableNames find(Connection connection, Dialect dialect, TableNames names) throws SQLException {
		String query = dialect.sql().schemaOfTable();
		if (query == null || !names.isOpen()) {
			return names;
		}
		try (PreparedStatement statement = connection.prepareStatement(query)) {
			statement.setString(1, names.given());
			try (ResultSet result = statement.executeQuery()) {
				String schema = result.next() ? result.getString(1) : null;
				return (schema != null) ? names.in(schema) : names;
			}
		}
	}

}
