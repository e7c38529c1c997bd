package io.distributedlock.store.jdbc.sql;

import java.util.List;

import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.row.Claim;
import io.distributedlock.store.jdbc.row.ClaimChanges;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.row.StoredRow;
import org.jspecify.annotations.Nullable;

/**
 * Builds the statements that write a decision from a snapshot on MySQL and MariaDB (rule
 * D36). Each statement locks the row of the lock first, and changes nothing unless the
 * decision is still correct. None of them grants a lock.
 */
final class MySqlConditionalWrites {

	private final TableNames names;

	MySqlConditionalWrites(TableNames names) {
		this.names = names;
	}

	/**
	 * Sets {@code waited} before the first entry is added. The flag may be set while the
	 * queue is empty.
	 */
	Sql announceQueue(LockRow row) {
		return Sql.of("UPDATE " + this.names.locks() + " SET waited = 1 WHERE lock_key = ? AND waited = 0"
				+ " AND lock_state <> 'F' AND " + MySqlLockStatements.WRITABLE, row.key());
	}

	/**
	 * Adds an entry to the queue. The holder may have changed since the snapshot.
	 */
	Sql join(LockRow row, Claim entry, long limit) {
		Sql condition = Sql.of("lock_state <> 'F' AND waited <> 0 AND (attempt IS NULL OR attempt <> ?)",
				entry.attempt());
		return Sql
			.of("INSERT INTO " + this.names.waiters() + " (lock_key, instance, attempt, since, expires_at)"
					+ " SELECT g.k, ?, ?, ?, ? FROM ", entry.instance(), entry.attempt(), entry.since(),
					entry.expiresAt())
			.append(lockRow(row, condition, true, beforeHalfOf(row, entry.expiresAt(), limit)))
			.append(" WHERE " + MySqlLockStatements.BEFORE + "g.deadline"
					+ " ON DUPLICATE KEY UPDATE attempt = ?, since = ?, expires_at = ?", entry.attempt(), entry.since(),
					entry.expiresAt());
	}

	/**
	 * Deletes a queue entry. The statement is correct at any time, so it has no deadline.
	 * An alias for the waiter table would require a default database.
	 */
	Sql leave(String key, String instance, String attempt) {
		return Sql.of(
				"DELETE " + this.names.waiters() + " FROM (SELECT lock_key AS k FROM " + this.names.locks()
						+ " h FORCE INDEX (PRIMARY) WHERE lock_key = ? AND " + MySqlLockStatements.WRITABLE
						+ " LIMIT 1 FOR UPDATE) g STRAIGHT_JOIN " + this.names.waiters()
						+ " FORCE INDEX (PRIMARY) ON lock_key = g.k WHERE instance = ? AND attempt = ?",
				key, instance, attempt);
	}

	/**
	 * Returns the statement for a release that reserves the lock for a waiting instance,
	 * or that ends the only share. An update cannot insert or delete rows. The row of the
	 * removed entry therefore becomes the entry of the successor, or expires.
	 * @return {@code null} if the decision is of another kind
	 */
	@Nullable Sql release(LockRow row, boolean wait, long limit) {
		ClaimChanges changes = row.claims();
		if (changes.removed().size() != 1 || changes.added().size() > 1 || !changes.updated().isEmpty()) {
			return null;
		}
		Claim removed = changes.removed().get(0);
		StoredRow read = row.read();
		boolean handover = row.state().equals("R") && !read.mayHaveClaims();
		if (!handover && !(row.state().equals("F") && read.shared() && !read.wasWaited())) {
			return null;
		}
		String table = handover ? this.names.waiters() : this.names.claims();
		Sql source = lockRow(row,
				Sql.of("lock_state = ? AND last_token = ? AND expires_at = ? AND waited = ?", handover ? "H" : "S",
						read.lastToken(), read.expiresAt(), (long) read.waited()),
				wait, handover ? beforeHalfOf(row, row.expiresAt(), limit) : limit);
		if (row.waited() == 0) {
			// Another entry can be added without a change of the lock's row.
			source = Sql.of("(SELECT MAX(g.k) AS k, MAX(g.deadline) AS deadline FROM ")
				.append(source)
				.append(" STRAIGHT_JOIN " + table
						+ " q FORCE INDEX (PRIMARY) ON q.lock_key = g.k HAVING COUNT(*) = 1 FOR UPDATE) g");
		}
		Sql update = Sql.of("UPDATE ")
			.append(source)
			.append(" STRAIGHT_JOIN " + this.names.locks() + " l FORCE INDEX (PRIMARY) ON l.lock_key = g.k"
					+ " STRAIGHT_JOIN " + table + " e FORCE INDEX (PRIMARY) ON e.lock_key = g.k AND e.instance = ?"
					+ " AND e.attempt = ? SET l.lock_state = ?, l.attempt = ?, l.instance = ?, l.first_token = 0,"
					+ " l.expires_at = ?, l.waited = ?, ", removed.instance(), removed.attempt(), row.state(),
					row.attempt(), row.instance(), row.expiresAt(), (long) row.waited());
		List<Claim> added = changes.added();
		return (added.isEmpty() ? update.append("e.expires_at = 0")
				: update.append("e.instance = ?, e.attempt = ?, e.since = ?, e.expires_at = ?", added.get(0).instance(),
						added.get(0).attempt(), added.get(0).since(), added.get(0).expiresAt()))
			.append(" WHERE " + MySqlLockStatements.BEFORE + "g.deadline");
	}

	/**
	 * Deletes the queue entry that a release has expired.
	 */
	Sql deleteExpired(LockRow row, Claim entry) {
		return Sql.of("DELETE FROM " + this.names.waiters() + " WHERE lock_key = ? AND instance = ? AND expires_at = 0",
				row.key(), entry.instance());
	}

	/**
	 * A period that was computed from the snapshot must not be used up by the wait for
	 * the row.
	 */
	private static long beforeHalfOf(LockRow row, long expiresAt, long limit) {
		return Math.min(limit, row.now() + (expiresAt - row.now()) / 2);
	}

	/**
	 * Returns a table that has one row if the condition holds. The limit makes the server
	 * compute it first, and the deadline is a column so that it is compared afterwards.
	 */
	private Sql lockRow(LockRow row, Sql condition, boolean wait, long limit) {
		return Sql
			.of("(SELECT lock_key AS k, CAST(? AS SIGNED) AS deadline FROM " + this.names.locks()
					+ " h FORCE INDEX (PRIMARY) WHERE lock_key = ? AND " + MySqlLockStatements.WRITABLE + " AND ",
					limit, row.key())
			.append(condition)
			.append(" LIMIT 1 FOR UPDATE" + (wait ? "" : " SKIP LOCKED") + ") g");
	}

}
