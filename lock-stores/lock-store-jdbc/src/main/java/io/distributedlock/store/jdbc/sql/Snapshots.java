package io.distributedlock.store.jdbc.sql;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.row.Claim;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.sql.LockReader.Reading;
import org.jspecify.annotations.Nullable;

/**
 * Reads locks with their queues and shares, and refreshes queue entries, without locking
 * the row of a lock (rule D35).
 */
public final class Snapshots {

	private final Dialect dialect;

	private final TableNames names;

	private final LockStatements fast;

	private final String instance;

	private final LockingServer lockingServer;

	public Snapshots(LockTables tables, LockStatements fast, String instance) {
		this.instance = instance;
		this.dialect = tables.dialect();
		this.names = tables.names();
		this.fast = fast;
		this.lockingServer = tables.lockingServer();
	}

	/**
	 * Reads with one query, so that the result is consistent.
	 * @return {@code null} if none of the locks has a row, or the server may be a replica
	 */
	public @Nullable Reading read(Session session, List<String> keys, Scope scope, long deadline) throws SQLException {
		Object[] padded = TableNames.padded(keys).toArray();
		String select = this.dialect.sql().clock() + ", lock_key, attempt, instance, expires_at, ";
		String where = " WHERE lock_key IN " + this.names.placeholders(keys);
		Sql query = Sql.of(select + "'L' AS kind, lock_state AS entry_state, first_token AS token, last_token AS since,"
				+ " waited AS permits FROM " + this.names.locks() + where, padded);
		Sql waiters = Sql.of(this.names.waiters() + where, padded);
		if (scope == Scope.HEAD) {
			waiters = Sql.of("(SELECT * FROM ")
				.append(waiters)
				.append(" ORDER BY instance = ? DESC, since LIMIT " + 3 * padded.length + ") w", this.instance);
		}
		if (scope != Scope.ROW) {
			query = query.append(" UNION ALL " + select + "'A', 'W', 0, since, 0 FROM ")
				.append(waiters)
				.append(" UNION ALL " + select + "claim_kind, claim_state, token, since, permits FROM "
						+ this.names.claims() + where, padded);
		}
		return this.fast.query(session, query.append(this.dialect.sql().allRows()), deadline, this::reading);
	}

	private @Nullable Reading reading(ResultSet result) throws SQLException {
		Map<String, LockRow> rows = new HashMap<>();
		List<Map.Entry<String, Claim>> claims = new ArrayList<>();
		long now = 0;
		while (result.next()) {
			if (!result.getString("kind").equals("L")) {
				claims.add(claim(result));
			}
			else if (this.dialect.sql().readOnlyServer(result) == null
					&& this.lockingServer.isCurrent(this.dialect.sql().server(result), System.nanoTime())) {
				now = this.dialect.sql().readClock(result);
				rows.put(result.getString("lock_key"), row(result));
			}
		}
		addClaims(rows, claims);
		return rows.isEmpty() ? null : new Reading(rows, Set.of(), now, 0);
	}

	/** The last token and "waited" share their columns with those of a claim. */
	static LockRow row(ResultSet result) throws SQLException {
		return new LockRow(result.getString("lock_key"), result.getString("entry_state"), result.getString("attempt"),
				result.getString("instance"), result.getLong("token"), result.getLong("since"),
				result.getLong("expires_at"), result.getInt("permits"));
	}

	static Map.Entry<String, Claim> claim(ResultSet result) throws SQLException {
		return Map.entry(result.getString("lock_key"),
				new Claim(Claim.Kind.of(result.getString("kind")), Claim.State.of(result.getString("entry_state")),
						result.getString("instance"), result.getString("attempt"), result.getInt("permits"),
						result.getLong("token"), result.getLong("since"), result.getLong("expires_at")));
	}

	static void addClaims(Map<String, LockRow> rows, List<Map.Entry<String, Claim>> claims) {
		claims.sort(Comparator.comparingLong((claim) -> claim.getValue().since()));
		for (Map.Entry<String, Claim> claim : claims) {
			LockRow row = rows.get(claim.getKey());
			// Entries that the lock's row does not announce have ended (rule D2).
			if (row != null && ((claim.getValue().kind() == Claim.Kind.ALONE) ? row.read().wasWaited()
					: row.read().mayHaveClaims())) {
				row.add(claim.getValue());
			}
		}
	}

	/**
	 * Writes the new expiry of a queue entry. A late statement neither shortens an entry,
	 * nor revives one that a handover has expired.
	 * @return {@code false} if the entry has left the queue or was replaced
	 */
	public boolean refresh(Session session, String key, Claim entry, long deadline) throws SQLException {
		boolean exclusive = entry.kind() == Claim.Kind.ALONE;
		return this.fast.update(session,
				Sql.of("UPDATE " + (exclusive ? this.names.waiters() : this.names.claims())
						+ " SET expires_at = ? WHERE lock_key = ? AND instance = ? AND attempt = ? AND since = ?"
						+ " AND expires_at BETWEEN 1 AND ?" + (exclusive ? "" : " AND claim_state = 'W'"),
						entry.expiresAt(), key, entry.instance(), entry.attempt(), entry.since(), entry.expiresAt()),
				deadline);
	}

	/**
	 * How much of a lock is read. A caller that a part of the entries rejects is also
	 * rejected by all of them.
	 */
	public enum Scope {

		/** Only the lock's row. */
		ROW,

		/** Also the claims, this instance's queue entry, and the first two of others. */
		HEAD,

		/** All entries. */
		ALL

	}

}
