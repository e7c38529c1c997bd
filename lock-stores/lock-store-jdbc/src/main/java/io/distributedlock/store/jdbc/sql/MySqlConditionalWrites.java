package io.distributedlock.store.jdbc.sql;

import java.sql.SQLException;

import io.distributedlock.spi.support.ServerClock;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.row.Claim;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.row.StoredRow;
import io.distributedlock.store.jdbc.sql.LockStatements.Kind;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes decisions from a snapshot on MySQL and MariaDB (rule D36). Each statement locks
 * the row of the lock first, and changes nothing unless the decision is still correct.
 * None of them grants a lock. A method returns {@code false} if the full transaction has
 * to follow.
 */
public final class MySqlConditionalWrites {

	private static final Logger logger = LoggerFactory.getLogger(MySqlLockStatements.class);

	private final TableNames names;

	private final ServerClock clock;

	private final MySqlLockStatements statements;

	MySqlConditionalWrites(TableNames names, ServerClock clock, MySqlLockStatements statements) {
		this.names = names;
		this.clock = clock;
		this.statements = statements;
	}

	/**
	 * Adds an entry to the queue. The holder may have changed since the snapshot. A
	 * shared row lock suffices, because new entries do not depend on each other. Many
	 * instances can therefore share one disk sync (rule D44).
	 */
	public boolean join(Session session, LockRow row, Claim entry, long deadline) throws SQLException {
		if (!row.read().wasWaited()) {
			// The flag may be set while the queue is empty, so it is set first.
			this.statements.update(session,
					Sql.of("UPDATE " + this.names.locks() + " SET waited = 1 WHERE lock_key = ? AND waited = 0"
							+ " AND lock_state <> 'F' AND " + MySqlLockSql.WRITABLE, row.key()),
					deadline);
		}
		Sql condition = Sql.of("lock_state <> 'F' AND waited <> 0 AND (attempt IS NULL OR attempt <> ?)",
				entry.attempt());
		Sql insert = Sql
			.of("INSERT INTO " + this.names.waiters() + " (lock_key, instance, attempt, since, expires_at)"
					+ " SELECT g.k, ?, ?, ?, ? FROM ", entry.instance(), entry.attempt(), entry.since(),
					entry.expiresAt())
			.append(lockRow(row, condition, "LOCK IN SHARE MODE", beforeHalfOf(row, entry.expiresAt(), deadline)))
			.append(" WHERE " + MySqlLockSql.BEFORE + "g.deadline"
					+ " ON DUPLICATE KEY UPDATE attempt = ?, since = ?, expires_at = ?", entry.attempt(), entry.since(),
					entry.expiresAt());
		return session.phase() != Session.Phase.COMMITTING && this.statements.update(session, insert, deadline);
	}

	/**
	 * Waits for the row of a lock, and deletes the queue entry of an attempt. A later
	 * snapshot therefore shows the effect of the attempt's earlier commands. The
	 * statement is correct at any time, so it does not check the deadline.
	 */
	public boolean leave(Session session, String key, String instance, String attempt, long deadline)
			throws SQLException {
		// An alias for the waiter table would require a default database.
		Sql delete = Sql.of(
				"DELETE " + this.names.waiters() + " FROM (SELECT lock_key AS k FROM " + this.names.locks()
						+ " h FORCE INDEX (PRIMARY) WHERE lock_key = ? AND " + MySqlLockSql.WRITABLE
						+ " LIMIT 1 FOR UPDATE) g STRAIGHT_JOIN " + this.names.waiters()
						+ " FORCE INDEX (PRIMARY) ON lock_key = g.k WHERE instance = ? AND attempt = ?",
				key, instance, attempt);
		return this.statements.write(session, Kind.ACQUIRE, delete, deadline) >= 0;
	}

	/**
	 * Releases a lock, and reserves it for a waiting instance. An update cannot insert or
	 * delete rows. The waiter's entry therefore becomes that of the successor, or expires
	 * and is deleted by a second statement.
	 * @param wait whether the statement may wait for the row
	 */
	public boolean handOver(Session session, LockRow row, Claim waiter, @Nullable Claim successor, boolean wait,
			long deadline) throws SQLException {
		Sql source = lockRow(row, isUnchanged("H", row.read()), forUpdate(wait),
				beforeHalfOf(row, row.expiresAt(), deadline));
		if (!release(session, row, source, this.names.waiters(), waiter, successor, deadline)) {
			return false;
		}
		if (successor == null) {
			try {
				this.statements.update(session,
						Sql.of("DELETE FROM " + this.names.waiters()
								+ " WHERE lock_key = ? AND instance = ? AND expires_at = 0", row.key(),
								waiter.instance()),
						deadline);
			}
			catch (SQLException ex) {
				session.broken();
				logger.debug("An expired queue entry remains until the next full transaction", ex);
			}
		}
		return true;
	}

	/**
	 * Releases the only share of a lock. The share's row expires.
	 * @param wait whether the statement may wait for the row
	 */
	public boolean endShare(Session session, LockRow row, Claim share, boolean wait, long deadline)
			throws SQLException {
		Sql source = lockRow(row, isUnchanged("S", row.read()), forUpdate(wait), this.clock.at(deadline));
		return release(session, row, source, this.names.claims(), share, null, deadline);
	}

	private static Sql isUnchanged(String state, StoredRow read) {
		return Sql.of("lock_state = ? AND last_token = ? AND expires_at = ? AND waited = ?", state, read.lastToken(),
				read.expiresAt(), (long) read.waited());
	}

	private boolean release(Session session, LockRow row, Sql source, String table, Claim removed,
			@Nullable Claim added, long deadline) throws SQLException {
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
					row.attempt(), row.instance(), row.expiresAt(), (long) row.waited())
			.append((added != null) ? Sql.of("e.instance = ?, e.attempt = ?, e.since = ?, e.expires_at = ?",
					added.instance(), added.attempt(), added.since(), added.expiresAt()) : Sql.of("e.expires_at = 0"))
			.append(" WHERE " + MySqlLockSql.BEFORE + "g.deadline");
		return this.statements.write(session, Kind.RELEASE, update, deadline) > 0;
	}

	/**
	 * A period that was computed from the snapshot must not be used up by the wait for
	 * the row.
	 */
	private long beforeHalfOf(LockRow row, long expiresAt, long deadline) {
		return Math.min(this.clock.at(deadline), row.now() + (expiresAt - row.now()) / 2);
	}

	/**
	 * Returns a table that has one row if the condition holds. The limit makes the server
	 * compute it first, and the deadline is a column so that it is compared afterwards.
	 */
	private Sql lockRow(LockRow row, Sql condition, String rowLock, long limit) {
		return Sql
			.of("(SELECT lock_key AS k, CAST(? AS SIGNED) AS deadline FROM " + this.names.locks()
					+ " h FORCE INDEX (PRIMARY) WHERE lock_key = ? AND " + MySqlLockSql.WRITABLE + " AND ", limit,
					row.key())
			.append(condition)
			.append(" LIMIT 1 " + rowLock + ") g");
	}

	private static String forUpdate(boolean wait) {
		return wait ? "FOR UPDATE" : "FOR UPDATE SKIP LOCKED";
	}

}
