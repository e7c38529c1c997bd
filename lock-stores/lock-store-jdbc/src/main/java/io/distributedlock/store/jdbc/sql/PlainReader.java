package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.store.jdbc.database.JdbcErrors;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.SqlDialect;
import io.distributedlock.store.jdbc.row.LockRow;
import org.slf4j.LoggerFactory;

/**
 * Reads with one statement after the other, as all databases can.
 *
 * @param tables the lock tables
 * @param skipLocked whether {@code SKIP LOCKED} is known to work
 * @param usesUnion whether one query of MySQL or MariaDB reads the other data
 */
record PlainReader(LockTables tables, SkipLockedCheck skipLocked, AtomicBoolean usesUnion) implements LockReader {

	@Override
	public List<String> check() {
		return this.skipLocked.run();
	}

	@Override
	public boolean acceptsSnapshots() {
		return this.usesUnion.get();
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
		Reading reading = readRest(connection, rows, wait ? List.of() : keys);
		if (mayWait && !reading.locked().isEmpty()) {
			throw new SQLException("The row of " + keys.get(0) + " is locked", "55P03");
		}
		return reading;
	}

	private Reading readRest(Connection connection, Map<String, LockRow> rows, List<String> skippable)
			throws SQLException {
		List<String> missing = skippable.stream().filter((key) -> !rows.containsKey(key)).toList();
		List<String> waited = rows.values().stream().filter((row) -> row.read().wasWaited()).map(LockRow::key).toList();
		List<String> claimed = rows.values()
			.stream()
			.filter((row) -> row.read().mayHaveClaims())
			.map(LockRow::key)
			.toList();
		if (this.usesUnion.get() && !(missing.isEmpty() && waited.isEmpty() && claimed.isEmpty())) {
			try {
				return new UnionRead(this.tables).read(connection, rows, missing, waited, claimed);
			}
			catch (SQLException ex) {
				JdbcErrors error = JdbcErrors.of(ex, Session.Phase.WORKING);
				if (error != JdbcErrors.REJECTED && error != JdbcErrors.OTHER) {
					throw ex;
				}
				if (this.usesUnion.getAndSet(false)) {
					LoggerFactory.getLogger(PlainReader.class)
						.warn("A UNION query of the lock table {} and its waiter and claim tables failed. Locks use"
								+ " slower, separate queries until the application restarts. Give the three tables"
								+ " the same collation, or allow the query in the SQL firewall or proxy. Cause: {}",
								this.tables.names().locks(), ex.getMessage());
				}
			}
		}
		Set<String> locked = missing.isEmpty() ? Set.of() : this.tables.stored(connection, missing);
		long sent = System.nanoTime();
		long now = this.tables.now(connection, true);
		if (!waited.isEmpty()) {
			this.tables.claims().readQueues(connection, rows, waited);
		}
		if (!claimed.isEmpty()) {
			this.tables.claims().readClaims(connection, rows, claimed);
		}
		return new Reading(new LinkedHashMap<>(rows), locked, now, sent);
	}

}
