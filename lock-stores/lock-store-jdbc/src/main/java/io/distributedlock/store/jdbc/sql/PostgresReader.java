package io.distributedlock.store.jdbc.sql;

import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import io.distributedlock.store.jdbc.database.PostgresDialect;
import io.distributedlock.store.jdbc.database.PostgresDriver;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.row.LockRow;

/**
 * Reads all in one round trip: the driver sends the statements together, and the database
 * runs them one after the other, each with a snapshot of its own, so that queues and
 * shares are read after the rows are locked. The limits are those of this transaction
 * only.
 */
final class PostgresReader implements LockReader {

	private final String sql;

	PostgresReader(LockTables tables) {
		String locks = tables.names().locks();
		// A missing row is inserted, so that no later write can conflict (rule D37).
		this.sql = PostgresDialect.LIMITS + "; INSERT INTO " + locks
				+ " (lock_key, lock_state, first_token, last_token, expires_at, waited) SELECT k, 'F', 0, 0, 0, 0"
				+ " FROM unnest(?::VARCHAR[]) k ON CONFLICT DO NOTHING RETURNING 1"
				+ "; SELECT lock_key, lock_state, attempt, instance, first_token, last_token, expires_at, waited FROM "
				+ locks + " WHERE lock_key = ANY (?) ORDER BY lock_key FOR UPDATE; " + tables.dialect().sql().clock()
				+ "; SELECT w.lock_key, w.instance, w.attempt, w.since, w.expires_at FROM " + tables.names().waiters()
				+ " w WHERE w.lock_key = ANY (?) ORDER BY w.lock_key, w.since; "
				+ ClaimTables.claims(tables.names(), "= ANY (?)");
	}

	@Override
	public Reading read(Session session, List<String> keys, boolean wait, long timeoutMillis) throws SQLException {
		return read(session, keys, List.of(), timeoutMillis);
	}

	@Override
	public Reading readToAcquire(Session session, String key, long timeoutMillis) throws SQLException {
		return read(session, List.of(key), List.of(key), timeoutMillis);
	}

	private Reading read(Session session, List<String> keys, List<String> inserted, long timeoutMillis)
			throws SQLException {
		Connection connection = session.connection();
		Map<String, LockRow> rows = new LinkedHashMap<>();
		Array array = connection.createArrayOf("varchar", keys.toArray());
		try (PreparedStatement statement = LockTables.query(connection, this.sql)) {
			PostgresDialect.bindLimits(statement, PostgresDialect.lockTimeout(session, keys.size()), timeoutMillis);
			statement.setArray(4, connection.createArrayOf("varchar", inserted.toArray()));
			statement.setArray(5, array);
			statement.setArray(6, array);
			statement.setArray(7, array);
			statement.execute();
			PostgresDriver.nextResult(statement).close();
			try (ResultSet locked = PostgresDriver.nextResult(statement)) {
				while (locked.next()) {
					LockRow row = LockTables.row(locked);
					rows.put(row.key(), row);
				}
			}
			long now;
			try (ResultSet clock = PostgresDriver.nextResult(statement)) {
				clock.next();
				now = clock.getLong(1);
			}
			try (ResultSet queues = PostgresDriver.nextResult(statement)) {
				ClaimTables.addQueues(queues, rows);
			}
			try (ResultSet claims = PostgresDriver.nextResult(statement)) {
				ClaimTables.addClaims(claims, rows);
			}
			rows.values().forEach(LockRow::claimsRead);
			return new Reading(rows, Set.of(), now, 0);
		}
	}

}
