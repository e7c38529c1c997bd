package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.spi.support.ServerClock;
import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.row.Claim;
import io.distributedlock.store.jdbc.row.ExclusiveCommands;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.row.Rules;
import io.distributedlock.store.jdbc.sql.LockStatements.Done;
import io.distributedlock.store.jdbc.sql.LockStatements.Kind;
import io.distributedlock.store.jdbc.sql.LockStatements.Request;
import io.distributedlock.store.jdbc.sql.LockTables;
import io.distributedlock.store.jdbc.sql.MySqlLockStatements;
import io.distributedlock.store.jdbc.sql.Snapshots;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests that a write has no effect if any one of its conditions no longer holds.
 */
@Tag("gate")
class WriteConditionTests {

	private static final long HOUR = TimeUnit.HOURS.toMicros(1);

	private static final long FUTURE = 4_000_000_000_000_000L;

	private static final Claim WAITER = Claim.place(Claim.Kind.ALONE, "other", "waiter", 0, 1, FUTURE);

	private static HikariDataSource pool;

	private final ServerClock clock = new ServerClock();

	private final TableNames names = new TableNames(TableNames.DEFAULT);

	private final LockTables tables = new LockTables(Dialect.MYSQL, this.names, false);

	private final Sessions sessions = new Sessions(pool, Dialect.MYSQL, "test");

	private MySqlLockStatements statements;

	private Session.Phase phase;

	@BeforeAll
	static void start() {
		pool = MariaDbServer.shared().pool("mariadb");
	}

	@AfterAll
	static void stop() {
		pool.close();
	}

	@BeforeEach
	void holdWithOneWaiter() throws SQLException {
		this.statements = new MySqlLockStatements(this.names, this.clock, "jvm",
				sql("SELECT VERSION()").contains("MariaDB"), false);
		this.clock.reset(now(), System.nanoTime());
		for (String table : List.of("distributed_lock", "distributed_lock_waiter", "distributed_lock_claim")) {
			sql("DELETE FROM " + table);
		}
		sql("INSERT INTO distributed_lock VALUES ('a', 'H', 'holder', 'jvm', 1, 1, " + FUTURE + ", 1)");
		sql("INSERT INTO distributed_lock_waiter (lock_key, instance, attempt, since, expires_at)"
				+ " VALUES ('a', 'other', 'waiter', 1, " + FUTURE + ")");
	}

	@Test
	void handoverReservesAnUnchangedLock() throws SQLException {
		assertThat(handOver()).isTrue();
		assertThat(sql("SELECT CONCAT(lock_state, attempt) FROM distributed_lock")).isEqualTo("Rwaiter");
	}

	@ParameterizedTest
	@ValueSource(strings = { "UPDATE distributed_lock SET lock_state = 'C'",
			"UPDATE distributed_lock SET last_token = 2", "UPDATE distributed_lock SET expires_at = expires_at + 1",
			"UPDATE distributed_lock SET waited = 2", "UPDATE distributed_lock_waiter SET attempt = 'next'",
			"INSERT INTO distributed_lock_waiter (lock_key, instance, attempt, since, expires_at) VALUES ('a', 'x', 'x', 2, 2)" })
	void handoverDoesNotChangeALockThatHasChangedSinceItsSnapshot(String change) throws SQLException {
		sql(change);
		String before = contents();
		assertThat(handOver()).isFalse();
		assertThat(contents()).isEqualTo(before);
	}

	@Test
	void handoverHasNoEffectAfterItsDeadlineOrOnALockedRow() throws SQLException {
		try (Connection other = pool.getConnection()) {
			other.setAutoCommit(false);
			Pool.run(other, "UPDATE distributed_lock SET attempt = 'next', last_token = 2");
			assertThat(handOver()).isFalse();
			other.rollback();
		}
		this.clock.reset(now() - HOUR, System.nanoTime());
		assertThat(handOver()).isFalse();
	}

	@ParameterizedTest
	@ValueSource(strings = { "lock_state = 'F'", "waited = 0", "attempt = 'caller'" })
	void callerDoesNotJoinAQueueThatNoReleaseWouldServe(String change) throws SQLException {
		sql("UPDATE distributed_lock SET " + change);
		Claim entry = Claim.place(Claim.Kind.ALONE, "jvm", "caller", 0, 2, FUTURE);
		boolean joined = run(
				(session) -> this.statements.conditionalWrites().join(session, snapshot("a"), entry, deadline()));
		assertThat(joined).isFalse();
	}

	@Test
	void abandonedAttemptDoesNotRemoveTheEntryOfALaterOne() throws SQLException {
		String before = contents();
		run((session) -> this.statements.conditionalWrites().leave(session, "a", "other", "earlier", deadline()));
		assertThat(contents()).isEqualTo(before);
	}

	@Test
	void refreshOfAQueueEntryDoesNotChangeAPermitThatWasGrantedMeanwhile() throws SQLException {
		sql("INSERT INTO distributed_lock_claim (lock_key, attempt, claim_kind, claim_state, instance, permits, token,"
				+ " since, expires_at) VALUES ('a', 'caller', 'P', 'R', 'jvm', 2, 0, 1, 5)");
		Claim entry = Claim.place(Claim.Kind.PERMITS, "jvm", "caller", 2, 1, FUTURE);
		Snapshots snapshots = new Snapshots(this.tables, this.statements, "jvm");
		boolean refreshed = run((session) -> snapshots.refresh(session, "a", entry, deadline()));
		assertThat(refreshed).isFalse();
	}

	@ParameterizedTest
	@ValueSource(strings = { "last_token = 2", "expires_at = 2" })
	void writeOfSeveralRowsConflictsIfOneHasChanged(String change) throws SQLException {
		sql("INSERT INTO distributed_lock VALUES ('b', 'H', 'holder', 'jvm', 1, 1, " + FUTURE + ", 1)");
		sql("UPDATE distributed_lock SET " + change + " WHERE lock_key = 'b'");
		List<LockRow> rows = List.of(released("a"), released("b"));
		try (Connection connection = pool.getConnection()) {
			assertThatExceptionOfType(SQLException.class).isThrownBy(() -> this.tables.write(connection, rows, 0))
				.withMessageContaining("Another transaction");
		}
	}

	@Test
	void commandOfAnAttemptChangesOnlyTheLockThatItNames() throws SQLException {
		assertThat(send(Kind.KEEP, "b", "holder")).isEmpty();
		assertThat(sql("SELECT lock_state FROM distributed_lock")).isEqualTo("H");
	}

	@Test
	void acquisitionHasNoEffectIfTheClockOfTheServerIsFarBehind() throws SQLException {
		this.clock.reset(now() + HOUR, System.nanoTime());
		assertThat(send(Kind.ACQUIRE, "b", "caller")).isEmpty();
		assertThat(sql("SELECT COUNT(*) FROM distributed_lock")).isEqualTo("1");
	}

	/** The store reports an unknown outcome unless the session is done. */
	@Test
	void outcomeOfAStatementIsKnownIfItChangedAllRowsOrNone() throws SQLException {
		assertKnownOutcome(Kind.ACQUIRE, 1);
		assertKnownOutcome(Kind.RELEASE, 1);
		assertKnownOutcome(Kind.RELEASE, 0);
		this.clock.reset(now() - HOUR, System.nanoTime());
		assertKnownOutcome(Kind.ACQUIRE, 0);
	}

	private void assertKnownOutcome(Kind kind, int changed) throws SQLException {
		assertThat(send(kind, "b", "caller")).hasSize(changed);
		assertThat(this.phase).isEqualTo(Session.Phase.DONE);
	}

	private boolean handOver() throws SQLException {
		LockRow row = released("a");
		return run((session) -> this.statements.conditionalWrites()
			.handOver(session, row, WAITER, null, false, deadline()));
	}

	private LockRow released(String key) throws SQLException {
		LockRow row = snapshot(key);
		new ExclusiveCommands(row).release("holder", Duration.ZERO);
		row.end();
		return row;
	}

	private LockRow snapshot(String key) throws SQLException {
		LockRow row = new LockRow(key, "H", "holder", "jvm", 1, 1, FUTURE, 1);
		row.add(WAITER);
		row.begin(now(), new Rules("jvm", HOUR, HOUR, true));
		return row;
	}

	private List<Done> send(Kind kind, String key, String attempt) throws SQLException {
		List<Request> requests = List.of(new Request(key, attempt, 1, HOUR, deadline(), false));
		return run((session) -> this.statements.run(session, kind, requests, deadline()));
	}

	private <R> R run(Write<R> write) throws SQLException {
		try (Session session = this.sessions.open(true, deadline())) {
			R result = write.run(session);
			this.phase = session.phase();
			assertThat(this.statements.supports(Kind.ACQUIRE)).as("The statement was accepted").isTrue();
			return result;
		}
	}

	private static long deadline() {
		return System.nanoTime() + Commands.TIMEOUT.toNanos();
	}

	private static long now() throws SQLException {
		return Long.parseLong(sql("SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))"));
	}

	private static String contents() throws SQLException {
		return sql("SELECT GROUP_CONCAT(l.lock_state, l.attempt, l.last_token, l.expires_at, l.waited, w.attempt,"
				+ " w.expires_at ORDER BY w.since) FROM distributed_lock l, distributed_lock_waiter w");
	}

	private static String sql(String sql) throws SQLException {
		try (Connection connection = pool.getConnection()) {
			return Pool.run(connection, sql);
		}
	}

	private interface Write<R> {

		R run(Session session) throws SQLException;

	}

}
