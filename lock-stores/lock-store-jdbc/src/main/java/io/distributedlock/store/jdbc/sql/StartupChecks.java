package io.distributedlock.store.jdbc.sql;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.store.jdbc.database.JdbcErrors;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Session.Phase;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.row.Claim.Kind;
import io.distributedlock.store.jdbc.row.ExclusiveCommands;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.row.Rules;
import org.slf4j.LoggerFactory;

/**
 * Tries what locks need, in a transaction that is undone: each kind of statement on all
 * tables. And looks for settings that would harm.
 */
public final class StartupChecks {

	private static final long TOO_OLD_OR_NEW = 1_000_000L * 60 * 60 * 24 * 365 * 30;

	/** Allows for a cold JVM. The network timeout still limits each response. */
	private static final long READ_TIMEOUT_MILLIS = 10_000;

	private final Sessions sessions;

	private final LockTables tables;

	private final String address;

	private final StoreOptions options;

	private final LockReader reader;

	public StartupChecks(Sessions sessions, LockTables tables, LockReader reader, StoreOptions options) {
		this.sessions = sessions;
		this.tables = tables;
		this.address = sessions.address();
		this.options = options;
		this.reader = reader;
	}

	public List<String> run() {
		List<String> advice;
		try {
			advice = JdbcErrors.STARTUP_RETRY.run(this::checkTablesAndSettings);
		}
		catch (StoreException ex) {
			// A changed table may be the cause.
			JdbcErrors kind = JdbcErrors.of(ex, Phase.WORKING);
			List<String> changes = (kind == JdbcErrors.OTHER || kind == JdbcErrors.CONFLICT) ? checkDefinitions()
					: List.of();
			throw changes.isEmpty() ? ex
					: StoreFailures.reworded(ex, ex.getMessage() + " " + String.join(" ", changes), ex);
		}
		advice.addAll(checkDefinitions());
		// As for the listener, only PostgreSQL can identify its server.
		if (this.tables.dialect().sql().supportsNotifications()) {
			new SingleWriterCheck(this.sessions, this.options.commandTimeout()).run();
		}
		advice.addAll(this.reader.check());
		return advice;
	}

	private List<String> checkDefinitions() {
		TableCheck check = new TableCheck(this.tables.dialect().sql(), new ArrayList<>(), new ArrayList<>());
		checkDefinition(check, this.tables.names().locks(), 1, LockTables.COLUMNS);
		checkDefinition(check, this.tables.names().waiters(), 2, "lock_key, instance, attempt, since, expires_at");
		checkDefinition(check, this.tables.names().claims(), 2,
				"lock_key, attempt, instance, claim_kind, claim_state, permits, token, since, expires_at");
		if (!check.errors().isEmpty()) {
			throw StoreFailures.notExecuted(String.join(" ", check.errors()) + " [database " + this.address + "]",
					null);
		}
		return check.warnings();
	}

	private void checkDefinition(TableCheck check, String table, int keySize, String columns) {
		try (Session session = this.sessions.openAtStartup(Duration.ofMillis(READ_TIMEOUT_MILLIS))) {
			try {
				check.run(session, table, keySize, columns);
			}
			finally {
				session.rollback();
			}
		}
		catch (SQLException | RuntimeException | AbstractMethodError ex) {
			LoggerFactory.getLogger(TableCheck.class)
				.info("Could not check the definition of {}: {}", table, ex.toString());
		}
	}

	private List<String> checkTablesAndSettings() {
		Session session = null;
		try {
			session = this.sessions.openAtStartup(this.options.commandTimeout());
			List<String> advice = new ArrayList<>();
			tryTables(session);
			advice.addAll(this.tables.dialect().sql().checkSettings(session, this.tables.names(), this.address));
			// Last, because it changes the planner settings of the transaction.
			this.reader.read(session, List.of(newKey()), true, READ_TIMEOUT_MILLIS);
			session.rollback();
			return advice;
		}
		catch (SQLException | RuntimeException ex) {
			Phase phase = (session != null) ? session.phase() : Phase.OPENING;
			JdbcErrors kind = JdbcErrors.of(ex, phase);
			if (session != null) {
				session.rollback();
				if (kind == JdbcErrors.READ_ONLY) {
					session.broken();
				}
			}
			throw (ex instanceof StoreException known) ? known
					: kind.exception(ex, phase, this.address, this.tables.dialect());
		}
		finally {
			if (session != null) {
				session.close();
			}
		}
	}

	static String newKey() {
		return LockKey.of("distributed-lock-check", AttemptId.random().toString()).id();
	}

	private void tryTables(Session session) throws SQLException {
		long now = this.tables.now(session.connection());
		if (now < TOO_OLD_OR_NEW || now > 6 * TOO_OLD_OR_NEW) {
			throw StoreFailures.notExecuted("The clock of the database at " + this.address
					+ " reports an implausible time (" + now + " microseconds since 1970). Correct the clock.", null);
		}
		String id = newKey();
		List<String> keys = List.of(id);
		LockRow row = this.tables.rows(session.connection(), keys, false, 0).getOrDefault(id, new LockRow(id));
		String caller = AttemptId.random().toString();
		write(session, row, now, caller);
		Map<String, LockRow> again = this.tables.rows(session.connection(), keys, true, 0);
		row = again.get(id);
		if (row == null) {
			throw StoreFailures.notExecuted("The table " + this.tables.names().locks() + " at " + this.address
					+ " does not return the row that was written to it."
					+ " Check the table for triggers and row-level security policies.", null);
		}
		if (this.tables.stored(session.connection(), keys).isEmpty()) {
			throw StoreFailures.notExecuted("A query at " + this.address + " does not see the writes of its own"
					+ " transaction, so a lock could have two holders. The likely cause is read/write splitting."
					+ " In ShardingSphere, set transactionalReadQueryStrategy: PRIMARY. Alternatively, declare a"
					+ " @LockDataSource that connects to the primary.", null);
		}
		this.tables.claims().readQueues(session.connection(), again, keys);
		this.tables.claims().readClaims(session.connection(), again, keys);
		write(session, row, now + 1, caller);
		String otherCase = id.toUpperCase(Locale.ROOT);
		if (!this.tables.stored(session.connection(), List.of(otherCase)).isEmpty()
				|| this.tables.claims().deleteClaim(session.connection(), otherCase, caller)) {
			throw StoreFailures.notExecuted("The column lock_key of " + this.tables.names().locks() + " or "
					+ this.tables.names().claims() + " has a case-insensitive collation, so locks whose keys differ"
					+ " only in case could fail or be lost." + TableCheck.RESTORE, null);
		}
		OldRows.deleteTestRow(this.tables, session.connection(), id);
		this.tables.claims().deleteWaiter(session.connection(), id, this.options.instanceId());
		this.tables.claims().deleteClaim(session.connection(), id, caller);
	}

	private void write(Session session, LockRow row, long now, String caller) throws SQLException {
		row.begin(now, new Rules(this.options.instanceId(), 1_000_000, 1_000_000, true));
		new ExclusiveCommands(row).acquire(AttemptId.random().toString(), this.options.commandTimeout(), 1, true);
		row.enqueue(Kind.ALONE, AttemptId.random().toString(), 0);
		row.enqueue(Kind.FAIR, caller, 0);
		row.end();
		this.tables.write(session.connection(), List.of(row), 0);
	}

}
