package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.SqlDialect.InsertMode;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.row.Signal;

/**
 * Reads and writes the tables, in plain statements that all databases understand.
 */
public final class LockTables {

	static final String COLUMNS = "lock_key, lock_state, attempt, instance, first_token, last_token, expires_at,"
			+ " waited";

	private static final String PARAMETERS = "?, ?, ?, ?, ?, ?, ?, ?";

	private static final List<String> UPDATED = List.of("lock_state", "attempt", "instance", "first_token",
			"last_token", "expires_at", "waited");

	/** The error code of MySQL and MariaDB. */
	private static final int DUPLICATE_KEY = 1062;

	/** Becomes no lock's key: keys are percent-encoded. */
	private static final String MAILBOX = "!";

	private final Dialect dialect;

	private final TableNames names;

	private final boolean routed;

	private final String clock;

	private final String insertRow;

	private final String updateRow;

	private final ClaimTables claims;

	private final LockingServer lockingServer = new LockingServer();

	public LockTables(Dialect dialect, TableNames names, boolean routed) {
		// Without a table, the query could read the clock of any shard or replica.
		this.clock = dialect.sql().clock()
				+ (routed ? ", COUNT(*) FROM " + names.locks() + " WHERE 1 = 0 FOR UPDATE" : "");
		this.routed = routed;
		this.dialect = dialect;
		this.names = names.comparedWith(dialect.sql().key());
		this.insertRow = insert(1);
		this.updateRow = "UPDATE " + names.locks() + " SET " + String.join(" = ?, ", UPDATED) + " = ? WHERE lock_key = "
				+ this.names.key() + " AND last_token = ? AND expires_at = ?";
		this.claims = new ClaimTables(this.names, dialect.sql().allRows());
	}

	private String insert(int rows) {
		return "INSERT INTO " + this.names.locks() + " (" + COLUMNS + ") "
				+ this.dialect.sql().insertValues(PARAMETERS, rows);
	}

	public Dialect dialect() {
		return this.dialect;
	}

	ClaimTables claims() {
		return this.claims;
	}

	LockingServer lockingServer() {
		return this.lockingServer;
	}

	public TableNames names() {
		return this.names;
	}

	/**
	 * Reads the clock.
	 * @throws ReadOnlyServerException if the server says at the same time that it is not
	 * the primary, whose word counts
	 */
	public long now(Connection connection) throws SQLException {
		return now(connection, false);
	}

	long now(Connection connection, boolean afterLocking) throws SQLException {
		try (PreparedStatement statement = connection.prepareStatement(this.clock);
				ResultSet result = statement.executeQuery()) {
			result.next();
			return now(result, afterLocking);
		}
	}

	long now(ResultSet result, boolean afterLocking) throws SQLException {
		String readOnly = this.dialect.sql().readOnlyServer(result);
		if (readOnly != null) {
			throw new ReadOnlyServerException(readOnly);
		}
		if (afterLocking) {
			this.lockingServer.observe(this.dialect.sql().server(result), System.nanoTime());
		}
		return this.dialect.sql().readClock(result);
	}

	/**
	 * Locks rows, in the order of their keys, and reads them.
	 * @param keys sorted
	 * @param skip whether to leave out those that somebody else has locked
	 * @return the rows that are there
	 */
	Map<String, LockRow> rows(Connection connection, List<String> keys, boolean skip, int timeoutSeconds)
			throws SQLException {
		String sql = "SELECT " + COLUMNS + " FROM " + this.names.locks() + " " + this.dialect.sql().lockHint(skip)
				+ " WHERE lock_key IN " + this.names.placeholders(keys) + " ORDER BY lock_key"
				+ this.dialect.sql().allRows() + " " + this.dialect.sql().lockClause(skip);
		Map<String, LockRow> rows = new LinkedHashMap<>();
		try (PreparedStatement statement = query(connection, sql)) {
			limit(statement, timeoutSeconds);
			bind(statement, keys);
			try (ResultSet result = statement.executeQuery()) {
				while (result.next()) {
					LockRow row = row(result);
					rows.put(row.key(), row);
				}
			}
		}
		return rows;
	}

	/**
	 * Finds out which rows are there, locked or not.
	 */
	Set<String> stored(Connection connection, List<String> keys) throws SQLException {
		String sql = "SELECT lock_key FROM " + this.names.locks() + " " + this.dialect.sql().lookHint()
				+ " WHERE lock_key IN " + this.names.placeholders(keys) + this.dialect.sql().allRows();
		Set<String> stored = new HashSet<>();
		try (PreparedStatement statement = query(connection, sql)) {
			bind(statement, keys);
			try (ResultSet result = statement.executeQuery()) {
				while (result.next()) {
					stored.add(result.getString(1));
				}
			}
		}
		return stored;
	}

	/**
	 * Prepares a query that returns all of its rows immediately, regardless of the
	 * defaults of the URL or the pool (rule D32). A row limit would hide holders, and a
	 * cursor would lock its later rows only after the following queries have run.
	 */
	static PreparedStatement query(Connection connection, String sql) throws SQLException {
		PreparedStatement statement = connection.prepareStatement(sql);
		statement.setFetchSize(0);
		statement.setMaxRows(0);
		return statement;
	}

	static LockRow row(ResultSet result) throws SQLException {
		return new LockRow(result.getString(1), result.getString(2), result.getString(3), result.getString(4),
				result.getLong(5), result.getLong(6), result.getLong(7), result.getInt(8));
	}

	/**
	 * Writes what changed.
	 * @param timeoutSeconds limit for each statement that may wait for a row, 0 for none
	 * @return the keys that were omitted because another transaction inserted them first
	 * @throws ConflictException if somebody else made or changed one of the rows first
	 */
	public Set<String> write(Connection connection, List<LockRow> all, int timeoutSeconds) throws SQLException {
		List<LockRow> rows = new ArrayList<>(all);
		List<LockRow> added = new ArrayList<>(
				rows.stream().filter((row) -> row.isChanged() && !row.read().stored()).toList());
		Set<String> omitted = new HashSet<>();
		if (this.dialect.sql().insertMode() == InsertMode.MULTI_ROW) {
			while (!added.isEmpty()) {
				try {
					insertAndCount(connection, added, timeoutSeconds);
					break;
				}
				catch (SQLException ex) {
					// This error undoes only its statement, so the other locks continue.
					if (ex.getErrorCode() != DUPLICATE_KEY || all.size() == 1
							|| !omitted.addAll(stored(connection, added.stream().map(LockRow::key).toList()))
							|| !added.removeIf((row) -> omitted.contains(row.key()))) {
						throw ex;
					}
				}
			}
			rows.removeIf((row) -> omitted.contains(row.key()));
		}
		else {
			write(connection, this.insertRow, added, true);
		}
		List<LockRow> updated = rows.stream().filter((row) -> row.isChanged() && row.read().stored()).toList();
		MultiRowWrites multiRow = this.dialect.sql().sendsBatchesRowByRow()
				? new MultiRowWrites(connection, this.dialect.sql(), timeoutSeconds) : null;
		if (multiRow != null && updated.size() > 1) {
			multiRow.update(this.names.locks(), UPDATED, updated.stream().map(LockTables::updateValues).toList());
		}
		else {
			write(connection, this.updateRow, updated, false);
		}
		this.claims.write(rows, (sql, executions) -> batch(connection, sql, executions, timeoutSeconds), multiRow);
		return omitted;
	}

	private static Object[] updateValues(LockRow row) {
		return new Object[] { row.state(), row.attempt(), row.instance(), row.firstToken(), row.lastToken(),
				row.expiresAt(), (long) row.waited(), row.key(), row.read().lastToken(), row.read().expiresAt() };
	}

	/**
	 * Returns the statements that write the changes of a stored row. If the row itself
	 * has changed, its update is the first one.
	 */
	public List<Sql> statements(LockRow row) throws SQLException {
		List<Sql> all = new ArrayList<>();
		if (row.isChanged()) {
			all.add(Sql.of(this.updateRow, updateValues(row)));
		}
		this.claims.write(List.of(row), (sql, executions) -> executions.forEach((each) -> all.add(Sql.of(sql, each))),
				null);
		return all;
	}

	private void write(Connection connection, String sql, List<LockRow> rows, boolean insert) throws SQLException {
		if (rows.isEmpty()) {
			return;
		}
		try (PreparedStatement statement = connection.prepareStatement(sql)) {
			for (LockRow row : rows) {
				if (insert) {
					statement.setString(1, row.key());
				}
				int at = bind(statement, insert ? 2 : 1, row);
				if (!insert) {
					statement.setString(at++, row.key());
					statement.setLong(at++, row.read().lastToken());
					statement.setLong(at, row.read().expiresAt());
				}
				addBatch(statement, rows.size());
			}
			requireOneEach(execute(statement, rows.size()),
					!insert || this.dialect.sql().insertMode() == InsertMode.BATCH);
		}
	}

	/**
	 * Inserts the rows with one statement. An error or the count reveals a duplicate.
	 */
	private void insertAndCount(Connection connection, List<LockRow> rows, int timeoutSeconds) throws SQLException {
		try (PreparedStatement statement = connection.prepareStatement(insert(rows.size()))) {
			limit(statement, timeoutSeconds);
			int at = 1;
			for (LockRow row : rows) {
				statement.setString(at, row.key());
				at = bind(statement, at + 1, row);
			}
			if (statement.executeUpdate() != rows.size()) {
				throw new ConflictException();
			}
		}
	}

	private static int bind(PreparedStatement statement, int first, LockRow row) throws SQLException {
		int at = first;
		statement.setString(at++, row.state());
		statement.setString(at++, row.attempt());
		statement.setString(at++, row.instance());
		statement.setLong(at++, row.firstToken());
		statement.setLong(at++, row.lastToken());
		statement.setLong(at++, row.expiresAt());
		statement.setInt(at++, row.waited());
		return at;
	}

	private static void requireOneEach(int[] counts, boolean uncounted) throws SQLException {
		for (int count : counts) {
			if (count == -1) {
				throw new SQLException("The database reports no update counts. On SQL Server, run SET NOCOUNT OFF on"
						+ " each connection, for example with spring.datasource.hikari.connection-init-sql.");
			}
			if (count != 1 && !(uncounted && count == Statement.SUCCESS_NO_INFO)) {
				throw new ConflictException();
			}
		}
	}

	private static void limit(Statement statement, int timeoutSeconds) throws SQLException {
		if (timeoutSeconds > 0) {
			statement.setQueryTimeout(timeoutSeconds);
		}
	}

	static int[] batch(Connection connection, String sql, List<Object[]> all) throws SQLException {
		return batch(connection, sql, all, 0);
	}

	static int[] batch(Connection connection, String sql, List<Object[]> all, int timeoutSeconds) throws SQLException {
		if (all.isEmpty()) {
			return new int[0];
		}
		try (PreparedStatement statement = connection.prepareStatement(sql)) {
			limit(statement, timeoutSeconds);
			for (Object[] values : all) {
				Sql.of(sql, values).bind(statement);
				addBatch(statement, all.size());
			}
			return execute(statement, all.size());
		}
	}

	private static void addBatch(PreparedStatement statement, int rows) throws SQLException {
		if (rows > 1) {
			statement.addBatch();
		}
	}

	/**
	 * Executes a single row without a batch, for which MySQL's driver would first query
	 * whether the session is read-only.
	 */
	private static int[] execute(PreparedStatement statement, int rows) throws SQLException {
		return (rows > 1) ? statement.executeBatch() : new int[] { statement.executeUpdate() };
	}

	/**
	 * Leaves word for instances that poll: that a grant was ended by force. A reservation
	 * they see for themselves.
	 */
	public void leaveWord(Connection connection, List<Signal> revoked, long now, long life, int timeoutSeconds)
			throws SQLException {
		List<Object[]> words = new ArrayList<>();
		for (Signal signal : revoked) {
			words
				.add(new Object[] { signal.attempt(), now, now + life, MAILBOX + signal.instance(), signal.attempt() });
		}
		batch(connection, this.claims.insertWaiter(), words, timeoutSeconds);
	}

	/**
	 * Reads what was left for an instance.
	 * @return attempts whose grants were ended by force
	 */
	public List<String> readWord(Connection connection, String instance) throws SQLException {
		String sql = "SELECT attempt FROM " + this.names.waiters() + " " + this.dialect.sql().pollHint()
				+ " WHERE lock_key = " + this.names.key();
		List<String> attempts = new ArrayList<>();
		try (PreparedStatement statement = query(connection, sql)) {
			statement.setString(1, MAILBOX + instance);
			try (ResultSet result = statement.executeQuery()) {
				while (result.next()) {
					attempts.add(result.getString(1));
				}
			}
		}
		batch(connection, this.claims.deleteWaiter(),
				attempts.stream().map((attempt) -> new Object[] { MAILBOX + instance, attempt }).toList());
		return attempts;
	}

	/**
	 * Finds the reservations for an instance among keys, of the lock or of a share.
	 * @param ahead receives, for each entry of the instance in the waiter table and its
	 * first entry for each fair lock, the number of entries before it
	 * @param nextAfterKeptKey receives each entry that is among the first for a kept key
	 */
	public Set<Reservation> reservations(Connection connection, String instance, List<String> keys, PollScope scope,
			IntConsumer ahead, Consumer<Reservation> nextAfterKeptKey) throws SQLException {
		String hint = " " + this.dialect.sql().pollHint();
		String awaited = hint + " WHERE lock_key IN " + this.names.placeholders(keys);
		String own = awaited + " AND instance = ?";
		List<String> parts = new ArrayList<>();
		parts.add("SELECT lock_key, attempt, -1 FROM " + this.names.locks() + awaited
				+ " AND (instance = ? AND lock_state = 'R' OR lock_state = 'C')");
		if (scope != PollScope.EXCLUSIVE) {
			parts.add("SELECT lock_key, attempt, -1 FROM " + this.names.claims() + own + " AND claim_state = 'R'");
		}
		parts.add("SELECT lock_key, attempt, (SELECT COUNT(*) FROM " + this.names.waiters() + " a" + hint
				+ " WHERE a.lock_key = w.lock_key AND a.since < w.since) FROM " + this.names.waiters() + " w" + own);
		// ShardingSphere rejects a derived table in a union for MySQL.
		if (scope == PollScope.FAIR && !this.routed) {
			// The poller pauses longer for each entry ahead. Callers leave a fair queue
			// quickly, so at most three are counted.
			parts.add("SELECT lock_key, NULL, (SELECT CASE WHEN COUNT(*) < 3 THEN COUNT(*) ELSE 3 END FROM "
					+ this.names.claims() + " a" + hint + " WHERE a.lock_key = f.lock_key AND a.since < f.since)"
					+ " FROM (SELECT lock_key, MIN(since) AS since FROM " + this.names.claims() + own
					+ " AND claim_kind = 'F' GROUP BY lock_key) f");
		}
		try (PreparedStatement statement = query(connection, String.join(" UNION ALL ", parts))) {
			int next = 1;
			for (int part = 0; part < parts.size(); part++) {
				next = bind(statement, next, keys);
				statement.setString(next++, instance);
			}
			try (ResultSet result = statement.executeQuery()) {
				return PollRows.read(result, ahead, nextAfterKeptKey);
			}
		}
	}

	static void bind(PreparedStatement statement, List<String> keys) throws SQLException {
		bind(statement, 1, keys);
	}

	private static int bind(PreparedStatement statement, int first, List<String> keys) throws SQLException {
		int padded = TableNames.padded(keys.size());
		for (int i = 0; i < padded; i++) {
			statement.setString(first + i, keys.get(Math.min(i, keys.size() - 1)));
		}
		return first + padded;
	}

	/**
	 * A lock, or a share of it, that is kept for an attempt.
	 *
	 * @param key which lock
	 * @param attempt for what
	 */
	public record Reservation(String key, String attempt) {
	}

	/**
	 * The server calls itself read-only, whatever this user may do there.
	 */
	static final class ReadOnlyServerException extends SQLException {

		private static final long serialVersionUID = 1L;

		ReadOnlyServerException(String server) {
			super("The server " + server + " reports that it is read-only", "25006");
		}

	}

	/**
	 * Somebody else made or changed a row at the same time; to be tried again.
	 */
	static final class ConflictException extends SQLException {

		private static final long serialVersionUID = 1L;

		ConflictException() {
			super("Another transaction inserted or updated the same row first", "40001");
		}

	}

}
