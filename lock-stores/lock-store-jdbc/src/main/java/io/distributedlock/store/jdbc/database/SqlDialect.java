package io.distributedlock.store.jdbc.database;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * Everything that differs between databases. Each database has one stateless
 * implementation, which is registered in {@link Dialect}. The defaults use standard SQL
 * and plain JDBC.
 */
public interface SqlDialect {

	/**
	 * Returns the name of the database for messages.
	 * @return the name
	 */
	String displayName();

	/**
	 * Returns whether this dialect handles a database.
	 * @param product the product name that the driver reports, in lower case
	 * @return whether the name matches
	 */
	boolean matches(String product);

	/**
	 * Rejects a version of the database that cannot run the statements of this dialect.
	 */
	default void requireSupportedVersion(DatabaseMetaData database) throws SQLException {
	}

	/**
	 * Returns the query that reads the clock. It runs after the rows are locked, and its
	 * result must be the time of that query, not the start of the transaction.
	 * @return a query with one row
	 */
	String clock();

	/**
	 * Extracts the time from the result of {@link #clock()}.
	 * @param result positioned on the row
	 * @return microseconds since 1970
	 * @throws SQLException if the row cannot be read
	 */
	default long readClock(ResultSet result) throws SQLException {
		return result.getLong(1);
	}

	/**
	 * Detects a read-only server in the result of {@link #clock()}. A former primary
	 * returns stale rows, and privileged users may still write to it. A database that
	 * rejects row locks on such a server does not need this check.
	 * @param result positioned on the row
	 * @return the name of the server if it is read-only, otherwise {@code null}
	 * @throws SQLException if the row cannot be read
	 */
	default @Nullable String readOnlyServer(ResultSet result) throws SQLException {
		return null;
	}

	/**
	 * Identifies the server in the result of {@link #clock()}, if a replica of this
	 * database can be writable.
	 * @param result positioned on the row
	 * @return the name of the server, or {@code null} if the name is not significant
	 * @throws SQLException if the row cannot be read
	 */
	default @Nullable String server(ResultSet result) throws SQLException {
		return null;
	}

	/**
	 * Returns whether background connections are checked with {@link #readOnlyServer}.
	 * @return {@code false} to omit the query because it never detects anything
	 */
	default boolean reportsReadOnly() {
		return true;
	}

	/**
	 * Returns the query for the quoted schema in which a connection finds a table. The
	 * table name is the only parameter.
	 * @return the query, or {@code null} if each connection uses its current schema
	 */
	default @Nullable String schemaOfTable() {
		return null;
	}

	/**
	 * Returns whether a middleware selects the server by the tables of each statement.
	 * @param connection a connection of the pool
	 * @return {@code true} if the middleware does not know the physical schema
	 */
	default boolean routesByTable(Connection connection) {
		return false;
	}

	/**
	 * Returns whether a rollback may have reset the schema that the pool configured.
	 * @param connection a connection without auto-commit
	 * @return {@code true} to look up the schema on another connection
	 * @throws SQLException if the query fails
	 */
	default boolean mayHaveLostItsSchema(Connection connection) throws SQLException {
		return false;
	}

	/**
	 * Returns the schemas in which a connection that has lost its schema may belong.
	 * @param connection any connection
	 * @param table the unqualified name of the lock table
	 * @return the accessible schemas that contain such a table
	 * @throws SQLException if the query fails
	 */
	default List<String> schemasWithTable(Connection connection, String table) throws SQLException {
		return List.of();
	}

	/**
	 * Returns how to restore a shortened {@code lock_key}, if the database can truncate
	 * values without an error.
	 * @return a clause of {@code ALTER TABLE}, or {@code null} if long values fail
	 */
	default @Nullable String truncationRepair() {
		return null;
	}

	/**
	 * Returns whether statements in the schema file end with a line that contains only a
	 * slash.
	 * @return {@code false} if they end with a semicolon
	 */
	default boolean endsStatementsWithSlash() {
		return false;
	}

	/**
	 * Returns the placeholder for a key in a condition.
	 * @return an expression with one parameter
	 */
	default String key() {
		return "?";
	}

	/**
	 * Returns the table hint for a query that locks rows by key.
	 * @param skip whether rows that another transaction has locked are omitted
	 * @return the hint, possibly empty
	 */
	default String lockHint(boolean skip) {
		return "";
	}

	/**
	 * Returns the end of a query that locks rows.
	 * @param skip whether rows that another transaction has locked are omitted
	 * @return the clause, possibly empty
	 */
	default String lockClause(boolean skip) {
		return (skip) ? "FOR UPDATE SKIP LOCKED" : "FOR UPDATE";
	}

	/**
	 * Returns the clause that overrides a row limit of the session.
	 * @return the clause with a leading space, or an empty string
	 */
	default String allRows() {
		return "";
	}

	/**
	 * Returns the start of a statement that deletes several rows by key, and does not
	 * wait for other rows.
	 * @param table the name of the table
	 * @return the statement without its condition
	 */
	default String deleteByKey(String table) {
		return "DELETE FROM " + table + " " + lockHint(true);
	}

	/**
	 * Returns whether a driver may need one round trip for each row of a JDBC batch.
	 * @return whether the rows of a table should share a statement
	 */
	default boolean sendsBatchesRowByRow() {
		return false;
	}

	/**
	 * Returns whether the server may reject {@link #deleteByKey} for several rows.
	 * @param connection the connection of the transaction
	 * @return whether each row needs its own statement
	 * @throws SQLException if a query fails
	 */
	default boolean deletesSingleRows(Connection connection) throws SQLException {
		return false;
	}

	/**
	 * Returns whether a search can continue at a key without sorting or random reads.
	 * @return whether rows are stored in the order of their keys
	 */
	default boolean scansInKeyOrder() {
		return false;
	}

	/**
	 * Returns the table hint for a query that must find locked rows without waiting.
	 * @return the hint, possibly empty
	 */
	default String lookHint() {
		return "";
	}

	/**
	 * Returns the table hint for a query that reads only committed rows and must not wait
	 * for a locked row. The query may omit such a row.
	 * @return the hint, possibly empty
	 */
	default String pollHint() {
		return "";
	}

	/**
	 * Returns how the rows of new locks are inserted.
	 * @return the mode that fits {@link #insertValues}
	 */
	default InsertMode insertMode() {
		return InsertMode.BATCH;
	}

	/**
	 * Returns the part of an {@code INSERT} that follows the column list.
	 * @param parameters the placeholders of one row, separated by commas
	 * @param rows the number of rows, which exceeds 1 only with
	 * {@link InsertMode#MULTI_ROW}
	 * @return the values and any clause that handles duplicates
	 */
	default String insertValues(String parameters, int rows) {
		return "VALUES (" + parameters + ")" + (", (" + parameters + ")").repeat(rows - 1);
	}

	/**
	 * Determines how the connections of a pool have to be prepared. Called once.
	 * @param connection a connection of the pool
	 * @param otherIsolation whether its isolation level is not {@code READ COMMITTED}
	 * @return the setup for all connections of the pool
	 * @throws SQLException if a query fails
	 */
	default SessionSetup sessionSetup(Connection connection, boolean otherIsolation) throws SQLException {
		return SessionSetup.NONE;
	}

	/**
	 * Sets the server's timeouts for a transaction before it locks rows.
	 * @param connection the connection of the transaction
	 * @param keys the number of rows to lock
	 * @param timeoutMillis the remaining time
	 * @throws SQLException if a statement fails
	 */
	default void limitTransaction(Connection connection, int keys, long timeoutMillis) throws SQLException {
	}

	/**
	 * Commits a transaction.
	 * @param connection the connection of the transaction
	 * @throws SQLException if the commit fails, or is reported as not replicated
	 */
	default void commit(Connection connection) throws SQLException {
		connection.commit();
	}

	/**
	 * Returns the query for the age in milliseconds of the oldest commit that waits for a
	 * replica. It runs with auto-commit, and must find the commits of the same user
	 * without additional privileges.
	 * @return the query, or {@code null} if the database has none
	 */
	default @Nullable String longestCommitWait() {
		return null;
	}

	/**
	 * Returns whether the server's timeouts have millisecond precision.
	 * @return {@code false} if network timeouts have to be rounded up to whole seconds
	 */
	default boolean hasMillisecondTimeouts() {
		return false;
	}

	/**
	 * Returns whether the query that locks rows gets a JDBC query timeout.
	 * @return whether to set the timeout
	 */
	default boolean usesReadTimeout() {
		return true;
	}

	/**
	 * Returns whether writes that may wait for a row get a JDBC query timeout.
	 * @return whether to set the timeout
	 */
	default boolean usesWriteTimeout() {
		return false;
	}

	/**
	 * Determines whether the store can send PostgreSQL's combined statements.
	 * @param connection a connection of the pool
	 * @return {@link Pipelining#NONE} unless the database understands these statements
	 * @throws SQLException if the connection fails
	 */
	default Pipelining pipelining(Connection connection) throws SQLException {
		return Pipelining.NONE;
	}

	/**
	 * Determines which statements can change uncontended locks with auto-commit.
	 * @param connection a connection of the pool
	 * @param pipelining the result of {@link #pipelining}
	 * @return the fast path of the server
	 * @throws SQLException if a query fails
	 */
	default FastPath fastPath(Connection connection, Pipelining pipelining) throws SQLException {
		return (pipelining == Pipelining.ONE_TRANSACTION) ? FastPath.POSTGRESQL : FastPath.NONE;
	}

	/**
	 * Returns whether the database supports PostgreSQL's {@code LISTEN} and
	 * {@code NOTIFY}.
	 * @return {@code false} if waiting instances poll
	 */
	default boolean supportsNotifications() {
		return false;
	}

	/**
	 * Checks at startup for server settings that endanger locks.
	 * @param session a session whose transaction is rolled back afterwards
	 * @param names the lock tables
	 * @param address the address of the database for messages
	 * @return advice for the operator, one entry per finding
	 * @throws SQLException if a query fails
	 */
	default List<String> checkSettings(Session session, TableNames names, String address) throws SQLException {
		return List.of();
	}

	/**
	 * Returns the {@code ALTER TABLE} clause that gives a table the index that it needs.
	 * @param key the key columns, separated by commas
	 * @param unique whether the key is already unique
	 * @param indexes the columns of each unique index, by its name
	 * @return the clause, or {@code null} if the table needs no change
	 */
	default @Nullable String keyRepair(String key, boolean unique, Map<String, List<String>> indexes) {
		return (unique) ? null : (indexes.isEmpty() ? "ADD PRIMARY KEY (" : "ADD UNIQUE (") + key + ")";
	}

	/**
	 * Returns the query for the {@code ALTER TABLE} clause that makes a table durable and
	 * transactional. Its parameters are the schema and the table.
	 * @return a query that returns no row for a correct table, or {@code null}
	 */
	default @Nullable String storageRepair() {
		return null;
	}

	/**
	 * Classifies a vendor-specific SQL state. {@link JdbcErrors} passes each error to all
	 * dialects, so a rule must not match a different error of another database.
	 * @param state the SQL state, possibly empty
	 * @return the meaning, or {@link JdbcErrors#OTHER} if it is unknown
	 */
	default JdbcErrors classifyState(String state) {
		return JdbcErrors.OTHER;
	}

	/**
	 * Classifies a vendor code, under the same condition as {@link #classifyState}.
	 * @param code the vendor code
	 * @param state the SQL state, for codes that several databases use
	 * @return the meaning, or {@link JdbcErrors#OTHER} if it is unknown
	 */
	default JdbcErrors classifyCode(int code, String state) {
		return JdbcErrors.OTHER;
	}

	/**
	 * Extracts vendor codes that the driver reports only in the text of an error.
	 * @param message the message of the exception
	 * @return the codes in order of appearance
	 */
	default List<Integer> codesInMessage(String message) {
		return List.of();
	}

	/**
	 * The statements for uncontended locks.
	 */
	enum FastPath {

		/** Every command needs a full transaction. */
		NONE,

		/** PostgreSQL's statements. */
		POSTGRESQL,

		/** MySQL's statements. */
		MYSQL,

		/** MySQL's statements with MariaDB's timeouts. */
		MARIADB

	}

	/**
	 * How rows are inserted, and how a duplicate key is detected.
	 */
	enum InsertMode {

		/** A JDBC batch, in which a duplicate causes an error. */
		BATCH,

		/** A JDBC batch, in which any update count other than 1 is a duplicate. */
		COUNTED_BATCH,

		/** One statement, in which a duplicate causes an error or another count. */
		MULTI_ROW

	}

	/**
	 * Whether one call may contain several of PostgreSQL's statements.
	 */
	enum Pipelining {

		/** Each statement needs a separate call. */
		NONE,

		/** One call may contain several statements. */
		ONE_CALL,

		/** The statements of one call also form one transaction. */
		ONE_TRANSACTION

	}

}
