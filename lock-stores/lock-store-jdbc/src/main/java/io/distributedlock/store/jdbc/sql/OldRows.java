package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

import io.distributedlock.store.jdbc.database.SqlDialect;
import io.distributedlock.store.jdbc.database.TableNames;

/**
 * Finds and removes rows that nobody uses any more. What is old is found without locking
 * it and removed by key: a statement that looks for what it removes would lock all that
 * it sees.
 *
 * @param dialect the database
 * @param table the table of the rows
 * @param keyColumns the primary key, which starts with {@code lock_key}
 * @param timeColumns the columns that all contain a past time in an old row
 * @param unreferenced a further condition of the search, possibly empty
 */
record OldRows(SqlDialect dialect, String table, List<String> keyColumns, List<String> timeColumns,
		String unreferenced) {

	/**
	 * Finds locks that have been free, and tokens that have been passed by the clock,
	 * since some time, and that have neither a queue nor shares: as long as the row is
	 * free, nobody gets into it.
	 */
	static OldRows locks(LockTables tables) {
		TableNames names = tables.names();
		String where = (tables.dialect().sql().lookHint() + " WHERE ").stripLeading();
		return new OldRows(tables.dialect().sql(), names.locks(), List.of("lock_key"),
				List.of("expires_at", "last_token"),
				" AND NOT EXISTS (SELECT 1 FROM " + names.waiters() + " w " + where + "w.lock_key = l.lock_key)"
						+ " AND NOT EXISTS (SELECT 1 FROM " + names.claims() + " c " + where
						+ "c.lock_key = l.lock_key)");
	}

	static OldRows waiters(LockTables tables) {
		return new OldRows(tables.dialect().sql(), tables.names().waiters(), List.of("lock_key", "instance"),
				List.of("expires_at"), "");
	}

	static OldRows claims(LockTables tables) {
		return new OldRows(tables.dialect().sql(), tables.names().claims(), List.of("lock_key", "attempt"),
				List.of("expires_at"), "");
	}

	/**
	 * Deletes the row of a startup check. The statement does not change between versions,
	 * because a SQL firewall that rejects it would prevent the startup.
	 */
	static void deleteTestRow(LockTables tables, Connection connection, String key) throws SQLException {
		try (PreparedStatement statement = Sql
			.of("DELETE FROM " + tables.names().locks() + " WHERE lock_key = " + tables.names().key()
					+ " AND expires_at < ? AND last_token < ?", key, Long.MAX_VALUE, Long.MAX_VALUE)
			.prepare(connection)) {
			statement.executeUpdate();
		}
	}

	/**
	 * Returns the primary keys of old rows.
	 * @param from the first lock key, if the database scans in the order of the keys
	 */
	List<List<String>> find(Connection connection, String from, long before, int limit) throws SQLException {
		String where = (this.dialect.pollHint() + " WHERE ").stripLeading();
		Sql sql = Sql.of(select() + " l " + where).append(isOld(before)).append(this.unreferenced);
		if (this.dialect.scansInKeyOrder()) {
			sql = sql.append(" AND lock_key >= ? ORDER BY lock_key", from);
		}
		// For setMaxRows, MySQL's driver would overwrite the session's sql_select_limit.
		return this.dialect.allRows().isEmpty() ? keys(connection, sql, limit)
				: keys(connection, sql.append(" LIMIT " + limit), 0);
	}

	/**
	 * Deletes the rows that are still old, in the caller's transaction. The query skips
	 * locked rows, and the delete visits only rows that the query has locked. Neither
	 * waits for a row, so the transaction cannot be part of a deadlock (rule D38).
	 */
	int delete(Connection connection, List<List<String>> keys, long before) throws SQLException {
		Sql lock = Sql.of(select() + " " + this.dialect.lockHint(true))
			.append(where(keys, before))
			.append(this.dialect.allRows() + " " + this.dialect.lockClause(true));
		List<List<String>> locked = keys(connection, lock, 0);
		if (locked.isEmpty()) {
			return 0;
		}
		if (this.dialect.deletesSingleRows(connection)) {
			String delete = "DELETE FROM " + this.table + " WHERE " + String.join(" = ? AND ", this.keyColumns)
					+ " = ?";
			return LockTables.batch(connection, delete, locked.stream().map(List::toArray).toList()).length;
		}
		try (PreparedStatement statement = Sql.of(this.dialect.deleteByKey(this.table))
			.append(where(locked, before))
			.prepare(connection)) {
			return statement.executeUpdate();
		}
	}

	private String select() {
		return "SELECT " + String.join(", ", this.keyColumns) + " FROM " + this.table;
	}

	private Sql isOld(long before) {
		return new Sql(String.join(" < ? AND ", this.timeColumns) + " < ?",
				Collections.nCopies(this.timeColumns.size(), before));
	}

	private Sql where(List<List<String>> keys, long before) {
		int rows = TableNames.padded(keys.size());
		List<String> values = TableNames.padded(keys).stream().flatMap(List::stream).toList();
		String key = this.dialect.key();
		String matches = (this.keyColumns.size() == 1)
				? "lock_key IN (" + String.join(", ", Collections.nCopies(rows, key)) + ")" : String.join(" OR ",
						Collections.nCopies(rows, "lock_key = " + key + " AND " + this.keyColumns.get(1) + " = ?"));
		return Sql.of(" WHERE (" + matches + ") AND ", values.toArray()).append(isOld(before));
	}

	private List<List<String>> keys(Connection connection, Sql sql, int maxRows) throws SQLException {
		List<List<String>> keys = new ArrayList<>();
		try (PreparedStatement statement = sql.prepare(connection)) {
			statement.setMaxRows(maxRows);
			try (ResultSet result = statement.executeQuery()) {
				while (result.next()) {
					keys.add((this.keyColumns.size() == 1) ? List.of(result.getString(1))
							: List.of(result.getString(1), result.getString(2)));
				}
			}
		}
		return keys;
	}

}
