package io.distributedlock.store.jdbc.sql;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.store.jdbc.database.Session;

import io.distributedlock.store.jdbc.row.LockRow;

/**
 * Locks rows, then reads the clock, then the queues and shares.
 */
public interface LockReader {

	/**
	 * Returns what reads the tables of a database.
	 * @param severalStatements whether one call may contain several of PostgreSQL's
	 * statements
	 * @param usesUnion whether the server accepts the snapshots of MySQL and MariaDB
	 */
	static LockReader of(LockTables tables, boolean severalStatements, boolean usesUnion, SkipLockedCheck skipLocked) {
		return severalStatements ? new PostgresReader(tables)
				: new PlainReader(tables, skipLocked, new AtomicBoolean(usesUnion));
	}

	/**
	 * Tests at startup how the database locks rows.
	 * @return advice for the operator
	 */
	default List<String> check() {
		return List.of();
	}

	/** Returns whether the server accepts the snapshots of MySQL and MariaDB. */
	default boolean acceptsSnapshots() {
		return false;
	}

	/**
	 * Locks and reads.
	 * @param keys sorted
	 * @param wait whether rows that somebody else has locked may be waited for
	 */
	Reading read(Session session, List<String> keys, boolean wait, long timeoutMillis) throws SQLException;

	/**
	 * Locks and reads one lock that is about to be acquired. The reader may insert a
	 * missing row.
	 */
	default Reading readToAcquire(Session session, String key, long timeoutMillis) throws SQLException {
		return read(session, List.of(key), true, timeoutMillis);
	}

	/**
	 * What was read.
	 *
	 * @param rows by key; only those that exist, and perhaps snapshots of the locked ones
	 * @param locked keys of rows that somebody else has locked
	 * @param now the clock, read after the rows were locked
	 * @param clockSent when the clock was asked for, 0 if together with the rest
	 */
	record Reading(Map<String, LockRow> rows, Set<String> locked, long now, long clockSent) {

		public long sent(long all) {
			return (this.clockSent != 0) ? this.clockSent : all;
		}

	}

}
