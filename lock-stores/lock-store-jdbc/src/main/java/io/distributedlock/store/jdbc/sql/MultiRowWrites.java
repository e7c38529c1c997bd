package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import io.distributedlock.store.jdbc.database.SqlDialect;
import io.distributedlock.store.jdbc.database.TableNames;

/**
 * Writes many rows with one statement on MySQL and MariaDB, because a JDBC batch would
 * keep the rows locked for one round trip each (rule D8). The transaction has locked the
 * rows of all locks that these statements change.
 *
 * @param connection the connection of the transaction
 * @param dialect the dialect of the database
 * @param timeoutSeconds the limit for each statement
 */
record MultiRowWrites(Connection connection, SqlDialect dialect, int timeoutSeconds) {

	/** With the longest keys, a statement for this many entries has less than 1 MB. */
	private static final int MOST_ENTRIES = 512;

	/** The same limit for locks, whose update repeats the key for each column. */
	private static final int MOST_LOCKS = 128;

	/**
	 * Updates rows of the lock table, and fails unless all still have the token and the
	 * expiry that were read.
	 * @param rows the values of the columns, followed by the key, token and expiry
	 */
	void update(String table, List<String> columns, List<Object[]> rows) throws SQLException {
		for (List<Object[]> part : split(rows, MOST_LOCKS)) {
			List<Object[]> padded = TableNames.padded(part);
			List<Object> values = new ArrayList<>();
			IntStream.range(0, columns.size())
				.forEach((i) -> padded.forEach((row) -> Collections.addAll(values, row[columns.size()], row[i])));
			padded.forEach((row) -> values.addAll(Arrays.asList(row).subList(columns.size(), row.length)));
			String choice = " = CASE lock_key" + " WHEN ? THEN ?".repeat(padded.size()) + " END";
			// With the limit, sql_safe_updates accepts the statement for any primary key.
			String sql = "UPDATE " + table + " " + this.dialect.lockHint(false) + " SET "
					+ String.join(choice + ", ", columns) + choice + " WHERE "
					+ String.join(" OR ",
							Collections.nCopies(padded.size(), "lock_key = ? AND last_token = ? AND expires_at = ?"))
					+ " LIMIT " + padded.size();
			if (execute(sql, values.toArray()) != part.size()) {
				throw new LockTables.ConflictException();
			}
		}
	}

	/**
	 * Inserts entries, or updates the given columns of those that exist.
	 * @param insert the statement that inserts one entry
	 */
	void upsert(String insert, List<String> columns, List<Object[]> rows) throws SQLException {
		String next = ", " + insert.substring(insert.lastIndexOf('('));
		// MariaDB lacks the row alias with which MySQL 8 replaces this function.
		String update = columns.stream()
			.map((column) -> column + " = VALUES(" + column + ")")
			.collect(Collectors.joining(", ", " ON DUPLICATE KEY UPDATE ", ""));
		for (List<Object[]> part : split(rows, MOST_ENTRIES)) {
			execute(insert + next.repeat(part.size() - 1) + update, flat(part));
		}
	}

	/**
	 * Deletes entries.
	 * @param column the second column of the primary key
	 * @param rows the primary key of an entry, or only a lock's key for all its entries
	 */
	void delete(String table, String column, List<Object[]> rows) throws SQLException {
		for (List<Object[]> part : split(rows, MOST_ENTRIES)) {
			List<Object[]> padded = TableNames.padded(part);
			// The expiry is never negative. If the condition had only key columns, the
			// server could scan the table despite the hint, and wait for other locks.
			execute(padded.stream()
				.map((row) -> (row.length > 1) ? "lock_key = ? AND " + column + " = ?" : "lock_key = ?")
				.collect(Collectors.joining(" OR ", this.dialect.deleteByKey(table) + " WHERE expires_at >= 0 AND (",
						")")),
					flat(padded));
		}
	}

	private int execute(String sql, Object[] values) throws SQLException {
		return LockTables.batch(this.connection, sql, List.<Object[]>of(values), this.timeoutSeconds)[0];
	}

	private static List<List<Object[]>> split(List<Object[]> rows, int size) {
		return IntStream.iterate(0, (from) -> from < rows.size(), (from) -> from + size)
			.mapToObj((from) -> rows.subList(from, Math.min(rows.size(), from + size)))
			.toList();
	}

	private static Object[] flat(List<Object[]> rows) {
		return rows.stream().flatMap(Arrays::stream).toArray();
	}

}
