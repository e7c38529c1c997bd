package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.SqlDialect;
import io.distributedlock.store.jdbc.row.LockRow;

/**
 * Reads with one statement after the other, as all databases can.
 */
record PlainReader(LockTables tables, SkipLockedCheck skipLocked) implements LockReader {

	@Override
	public List<String> check() {
		return this.skipLocked.run();
	}

	@Override
	public Reading read(Session session, List<String> keys, boolean mayWait, long timeoutMillis) throws SQLException {
		Connection connection = session.connection();
		boolean wait = mayWait && !session.isReserve();
		SqlDialect dialect = this.tables.dialect().sql();
		dialect.limitTransaction(connection, keys.size(), timeoutMillis);
		int seconds = dialect.usesReadTimeout() ? (int) Math.max(1, (timeoutMillis + 999) / 1000) : 0;
		Map<String, LockRow> rows = this.tables.rows(connection, keys, !wait, seconds);
		if (!wait && !rows.isEmpty() && !this.skipLocked.hasPassed()) {
			// This query waits only if the previous one has not locked the rows.
			rows = this.tables.rows(connection, List.copyOf(rows.keySet()), false, seconds);
		}
		Set<String> locked = wait ? Set.of() : locked(connection, keys, rows);
		if (mayWait && !locked.isEmpty()) {
			throw new SQLException("The row of " + keys.get(0) + " is locked", "55P03");
		}
		long sent = System.nanoTime();
		long now = this.tables.now(connection, true);
		List<String> waited = rows.values().stream().filter((row) -> row.read().wasWaited()).map(LockRow::key).toList();
		if (!waited.isEmpty()) {
			this.tables.claims().readQueues(connection, rows, waited);
		}
		List<String> claimed = rows.values()
			.stream()
			.filter((row) -> row.read().mayHaveClaims())
			.map(LockRow::key)
			.toList();
		if (!claimed.isEmpty()) {
			this.tables.claims().readClaims(connection, rows, claimed);
		}
		return new Reading(new LinkedHashMap<>(rows), locked, now, sent);
	}

	private Set<String> locked(Connection connection, List<String> keys, Map<String, LockRow> rows)
			throws SQLException {
		List<String> missing = keys.stream().filter((key) -> !rows.containsKey(key)).toList();
		return missing.isEmpty() ? Set.of() : this.tables.stored(connection, missing);
	}

}
