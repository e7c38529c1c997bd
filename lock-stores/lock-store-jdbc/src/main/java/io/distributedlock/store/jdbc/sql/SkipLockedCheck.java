package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.jdbc.database.OwnThread;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.row.ExclusiveCommands;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.row.Rules;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tests with two connections whether {@code FOR UPDATE SKIP LOCKED} locks the rows that
 * it returns (rule D29). TiDB accepts the clause and locks nothing.
 */
public final class SkipLockedCheck {

	private static final Logger logger = LoggerFactory.getLogger(SkipLockedCheck.class);

	private final Sessions sessions;

	private final LockTables tables;

	private final Duration timeout;

	private volatile boolean passed;

	public SkipLockedCheck(Sessions sessions, LockTables tables, Duration timeout) {
		this.sessions = sessions;
		this.tables = tables;
		this.timeout = timeout;
	}

	/**
	 * Returns whether the clause is known to lock rows.
	 */
	boolean hasPassed() {
		return this.passed;
	}

	/**
	 * Runs the test. An inconclusive test is no error, because it affects only speed.
	 * @return advice for the operator if the clause locks nothing
	 */
	List<String> run() {
		try {
			Boolean locks = locksRow(insertRow());
			this.passed = Boolean.TRUE.equals(locks);
			if (Boolean.FALSE.equals(locks)) {
				return List.of("The database at " + this.sessions.address() + " does not lock rows with FOR UPDATE"
						+ " SKIP LOCKED, as is the case with TiDB. The store uses an additional FOR UPDATE query instead."
						+ " This database is not supported. Use a supported database or another store for critical locks.");
			}
		}
		catch (SQLException ex) {
			logger.debug("SKIP LOCKED could not be tested, so rows are locked with an additional query", ex);
		}
		return List.of();
	}

	/**
	 * Commits a free row, which the periodic clean-up deletes if the test fails to.
	 */
	private List<String> insertRow() throws SQLException {
		String attempt = AttemptId.random().toString();
		LockRow row = new LockRow(StartupChecks.newKey());
		try (Session session = this.sessions.openAtStartup(this.timeout)) {
			row.begin(this.tables.now(session.connection()), new Rules(attempt, 0, 0, false));
			new ExclusiveCommands(row).abandon(attempt);
			row.end();
			this.tables.write(session.connection(), List.of(row), 0);
			session.commit();
		}
		return List.of(row.key());
	}

	private @Nullable Boolean locksRow(List<String> keys) throws SQLException {
		try (Session session = this.sessions.openAtStartup(this.timeout)) {
			Boolean locks = this.tables.rows(session.connection(), keys, true, 0).isEmpty() ? null
					: OwnThread.callWithin(this.timeout, "distributed-lock-skip-locked", () -> isSkipped(keys));
			// The commit also proves that this transaction was still open during the
			// test.
			OldRows.deleteTestRow(this.tables, session.connection(), keys.get(0));
			session.commit();
			return locks;
		}
	}

	private boolean isSkipped(List<String> keys) {
		try (Session session = this.sessions.openAtStartup(this.timeout)) {
			Connection connection = session.connection();
			if (this.tables.stored(connection, keys).isEmpty()) {
				throw new SQLException("The test row is not visible to the second connection");
			}
			boolean skipped = this.tables.rows(connection, keys, true, 0).isEmpty();
			session.rollback();
			return skipped;
		}
		catch (SQLException ex) {
			throw new IllegalStateException("Could not use a second connection", ex);
		}
	}

}
