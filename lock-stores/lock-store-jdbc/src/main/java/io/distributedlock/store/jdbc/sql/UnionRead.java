package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.row.Claim;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.sql.LockReader.Reading;

/**
 * Reads the clock, the queues and the shares with one query on MySQL and MariaDB, after a
 * transaction has locked its rows. The result also has a snapshot of each skipped lock.
 *
 * @param tables the lock tables
 */
record UnionRead(LockTables tables) {

	/**
	 * Completes the locked rows.
	 * @param missing the keys whose rows were skipped or do not exist
	 * @param waited the keys of locked rows that may have a queue
	 * @param claimed the keys of locked rows that may have claims
	 */
	Reading read(Connection connection, Map<String, LockRow> rows, List<String> missing, List<String> waited,
			List<String> claimed) throws SQLException {
		TableNames names = this.tables.names();
		Sql query = Sql.of(this.tables.dialect().sql().clock() + ", '' AS lock_key, '' AS attempt, '' AS instance,"
				+ " 0 AS expires_at, 'T' AS kind, '' AS entry_state, 0 AS token, 0 AS since, 0 AS permits");
		query = union(query, "'L', lock_state, first_token, last_token, waited", names.locks(), missing, List.of());
		query = union(query, "'A', 'W', 0, since, 0", names.waiters(), missing, waited);
		query = union(query, "claim_kind, claim_state, token, since, permits", names.claims(), missing, claimed);
		Map<String, LockRow> skipped = new HashMap<>();
		List<Map.Entry<String, Claim>> claims = new ArrayList<>();
		long sent = System.nanoTime();
		long now = 0;
		try (PreparedStatement statement = query.append(this.tables.dialect().sql().allRows()).prepare(connection);
				ResultSet result = statement.executeQuery()) {
			while (result.next()) {
				switch (result.getString("kind")) {
					case "T" -> now = this.tables.now(result, true);
					case "L" -> skipped.put(result.getString("lock_key"), Snapshots.row(result));
					default -> claims.add(Snapshots.claim(result));
				}
			}
		}
		Map<String, LockRow> all = new HashMap<>(rows);
		all.putAll(skipped);
		Snapshots.addClaims(all, claims);
		rows.values().stream().filter((row) -> row.read().mayHaveClaims()).forEach(LockRow::claimsRead);
		return new Reading(all, Set.copyOf(skipped.keySet()), now, sent);
	}

	private Sql union(Sql query, String columns, String table, List<String> missing, List<String> locked) {
		List<String> keys = Stream.concat(missing.stream(), locked.stream()).toList();
		// The first five values stand for the columns of the clock.
		return keys.isEmpty() ? query
				: query.append(
						" UNION ALL SELECT '', '', '', 0, 0, lock_key, attempt, instance, expires_at, " + columns
								+ " FROM " + table + " WHERE lock_key IN " + this.tables.names().placeholders(keys),
						TableNames.padded(keys).toArray());
	}

}
