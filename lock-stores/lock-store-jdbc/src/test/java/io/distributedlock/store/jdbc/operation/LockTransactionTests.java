package io.distributedlock.store.jdbc.operation;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.spi.support.ServerClock;
import io.distributedlock.store.jdbc.Databases;
import io.distributedlock.store.jdbc.Proxies;
import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Session.Phase;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.row.ExclusiveCommands;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.store.jdbc.signal.Signals;
import io.distributedlock.store.jdbc.sql.LockReader;
import io.distributedlock.store.jdbc.sql.LockTables;
import io.distributedlock.store.jdbc.sql.SkipLockedCheck;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/**
 * Tests that the reply to a command matches what its transaction has committed on
 * PostgreSQL, where one call can contain the writes and the commit.
 */
@Tag("gate")
class LockTransactionTests {

	private static final LockKey KEY = LockKey.of("stock");

	private static final Duration TTL = TestTimes.TTL;

	private static PostgresServer server;

	private static HikariDataSource pool;

	private final List<String> statements = new ArrayList<>();

	private final Sessions sessions = new Sessions(Proxies.connections(pool, (connection, method, arguments) -> {
		if (method.getName().equals("prepareStatement")) {
			this.statements.add((String) arguments[0]);
		}
		return method.invoke(connection, arguments);
	}), Dialect.POSTGRESQL, "test");

	private final LockTables tables = new LockTables(Dialect.POSTGRESQL, new TableNames(TableNames.DEFAULT), false);

	private final Signals signals = new Signals(this.tables, TTL);

	private final StoreOptions options = StoreOptions.defaults();

	private final LockTransaction transaction = new LockTransaction(this.tables,
			LockReader.of(this.tables, true, false, new SkipLockedCheck(this.sessions, this.tables, TTL)),
			new ServerClock(), this.options, this.signals, true);

	private final AttemptId holder = AttemptId.random();

	private Phase phase;

	@BeforeAll
	static void start() {
		server = PostgresServer.start();
		pool = Databases.pool(server.url(), 2);
		Databases.initialize(pool);
	}

	@AfterAll
	static void stop() {
		pool.close();
		server.close();
	}

	@BeforeEach
	void reset() {
		Databases.execute(pool, "DROP FUNCTION IF EXISTS fault CASCADE", "DELETE FROM distributed_lock",
				"DELETE FROM distributed_lock_waiter");
	}

	@Test
	void grantIsCommittedWithItsWriteInOneCall() throws SQLException {
		assertThat(run(acquire(KEY, this.holder, deadline()))).isInstanceOf(AcquireReply.Granted.class);
		assertThat(holders()).containsExactly(this.holder.toString());
		assertThat(this.phase).isEqualTo(Phase.DONE);
		assertThat(this.statements).hasSize(2).last().asString().endsWith("COMMIT");
	}

	@Test
	void commandWithoutAWriteEndsItsTransactionAndCreatesNoRow() throws SQLException {
		try (Session session = this.sessions.open(false, deadline())) {
			this.transaction.run(session, List.of(release(deadline())), true, deadline());
			assertThat(session.phase()).isEqualTo(Phase.DONE);
			assertThat(server.query("SELECT pid FROM pg_stat_activity WHERE state = 'idle in transaction'")).isEmpty();
		}
	}

	@Test
	void lateAcquisitionIsOmittedAndALateReleaseIsNot() throws SQLException {
		run(acquire(KEY, this.holder, deadline()));
		AttemptId timely = AttemptId.random();
		runTogether(
				List.of(release(System.nanoTime()), acquire(LockKey.of("late"), AttemptId.random(), System.nanoTime()),
						acquire(LockKey.of("timely"), timely, deadline())));
		assertThat(holders()).containsExactly(timely.toString());
	}

	@Test
	void acquisitionThatBecomesLateDuringItsTransactionIsNotCommitted() throws SQLException {
		run(acquire(KEY, this.holder, deadline()));
		run(release(deadline()));
		catchThrowable(
				() -> run(new Operation<AcquireReply>(KEY, System.nanoTime() + 200_000_000, Operation.Lane.LOOK) {

					@Override
					AcquireReply run(LockRow row) {
						await().pollInterval(Duration.ofMillis(10)).until(this::isLate);
						return new ExclusiveCommands(row).acquire("late", TTL, 1, false);
					}

					@Override
					boolean isForbiddenLate() {
						return true;
					}

				}));
		assertThat(holders()).isEmpty();
	}

	@Test
	void eachHandoverSendsOneNotification() throws SQLException {
		for (int i = 0; i < 2; i++) {
			holdWithWaiter();
			assertThat(run(release(deadline()))).isEqualTo(new ReleaseReply.Released(true));
			assertThat(this.statements).filteredOn((sql) -> sql.contains("pg_notify")).hasSize(1);
		}
		assertThat(this.statements).hasSize(2);
	}

	@Test
	void forceReleaseTellsTheHolderAndTheNextWaiter() throws SQLException {
		holdWithWaiter();
		long token = Long.parseLong(server.query("SELECT first_token FROM distributed_lock").get(0));
		assertThat(run(new Operations.ForceRelease(KEY, (row) -> row.release(token), deadline()))).isTrue();
		assertThat(this.statements).anyMatch((sql) -> sql.contains("pg_notify"));
		try (Connection connection = pool.getConnection()) {
			assertThat(this.tables.readWord(connection, this.options.instanceId()))
				.containsExactly(this.holder.toString());
		}
	}

	@Test
	void failedCommitHasAnUnknownOutcome() throws SQLException {
		holdWithWaiter();
		run(release(deadline()));
		holdWithWaiter();
		beforeEachUpdate("RAISE EXCEPTION 'Broken'");
		// The first call contains a notification, and the second no longer does.
		for (String state : List.of("08007", "P0001")) {
			assertThatExceptionOfType(SQLException.class).isThrownBy(() -> run(release(deadline())))
				.matches((ex) -> ex.getSQLState().equals(state));
			assertThat(this.phase).isEqualTo(Phase.COMMITTING);
		}
	}

	@Test
	void writeThatChangedNoRowGrantsNoLock() {
		beforeEachUpdate("RETURN NULL");
		assertAcquisitionFails("changed although it was locked");
	}

	@Test
	void commitThatNoStandbyConfirmedGrantsNoLock() {
		beforeEachUpdate("RAISE WARNING 'canceling wait for synchronous replication due to user request'; RETURN NEW");
		assertAcquisitionFails("synchronous replication");
	}

	private void assertAcquisitionFails(String message) {
		Databases.execute(pool, "INSERT INTO distributed_lock VALUES ('stock', 'F', NULL, NULL, 0, 1, 1, 0)");
		assertThatExceptionOfType(SQLException.class).isThrownBy(() -> run(acquire(KEY, this.holder, deadline())))
			.withMessageContaining(message);
	}

	private void holdWithWaiter() throws SQLException {
		reset();
		run(acquire(KEY, this.holder, deadline()));
		Databases.execute(pool, "UPDATE distributed_lock SET waited = 1",
				"INSERT INTO distributed_lock_waiter (lock_key, instance, attempt, since, expires_at)"
						+ " VALUES ('stock', 'other', 'waiter', 1, " + Long.MAX_VALUE + ")");
		this.statements.clear();
	}

	private static void beforeEachUpdate(String action) {
		Databases.execute(pool,
				"CREATE FUNCTION fault() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN " + action + "; END $$",
				"CREATE TRIGGER fault BEFORE UPDATE ON distributed_lock FOR EACH ROW EXECUTE FUNCTION fault()");
	}

	private Operation<AcquireReply> acquire(LockKey key, AttemptId attempt, long deadline) {
		return new Operations.Acquire(new AcquireCommand(key, attempt, TTL, 1, false, TTL), false, deadline,
				this.signals);
	}

	private Operation<ReleaseReply> release(long deadline) {
		return new Operations.Release(new ReleaseCommand(KEY, this.holder, Duration.ZERO, TTL), null, deadline,
				this.signals);
	}

	private <R> R run(Operation<R> operation) throws SQLException {
		runTogether(List.of(operation));
		return operation.getNow(null);
	}

	private void runTogether(List<Operation<?>> operations) throws SQLException {
		try (Session session = this.sessions.open(false, deadline())) {
			try {
				this.transaction.run(session, operations, operations.size() == 1, deadline()).forEach(Runnable::run);
			}
			finally {
				this.phase = session.phase();
				session.rollback();
			}
		}
	}

	private static long deadline() {
		return System.nanoTime() + TestTimes.TIMEOUT.toNanos();
	}

	private static List<String> holders() {
		return server.query("SELECT attempt FROM distributed_lock WHERE lock_state = 'H'");
	}

}
