package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.SignallingLockStore.SignalReceiver;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.spi.support.ServerClock;
import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.operation.LockTransaction;
import io.distributedlock.store.jdbc.operation.Operation;
import io.distributedlock.store.jdbc.operation.Operations;
import io.distributedlock.store.jdbc.operation.Route;
import io.distributedlock.store.jdbc.operation.SharedOperation;
import io.distributedlock.store.jdbc.operation.SnapshotDecisions;
import io.distributedlock.store.jdbc.signal.Signals;
import io.distributedlock.store.jdbc.sql.LockReader;
import io.distributedlock.store.jdbc.sql.LockTables;
import io.distributedlock.store.jdbc.sql.MySqlLockStatements;
import io.distributedlock.store.jdbc.sql.SkipLockedCheck;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests which commands receive a reply that is based on a row without its row lock. The
 * other commands receive none, and the store repeats them.
 */
@Tag("gate")
class SnapshotReplyTests {

	private static final LockKey KEY = LockKey.of("a");

	private static final Duration TTL = Commands.TTL;

	private static HikariDataSource pool;

	private final List<String> calls = new ArrayList<>();

	private String trigger = "none";

	private Interference interference;

	private final Sessions sessions = new Sessions(Proxies.connections(pool, (connection, method, arguments) -> {
		this.calls.add(method.getName());
		if (method.getName().equals("prepareStatement") && ((String) arguments[0]).contains(this.trigger)) {
			this.trigger = "none";
			this.interference.run();
		}
		return method.invoke(connection, arguments);
	}), Dialect.MYSQL, "test");

	private final LockTables tables = new LockTables(Dialect.MYSQL, new TableNames(TableNames.DEFAULT), false);

	private final Signals signals = new Signals(this.tables, TTL);

	private final AttemptId holder = AttemptId.random();

	private final StoreOptions options = StoreOptions.defaults().withQueueEntryTtl(TTL);

	private MySqlLockStatements fast;

	private Route transaction;

	private Route snapshots;

	@BeforeAll
	static void start() {
		pool = MariaDbServer.shared().pool("mariadb", "&transactionIsolation=READ-COMMITTED");
	}

	@AfterAll
	static void stop() {
		pool.close();
	}

	@BeforeEach
	void reset() throws SQLException {
		ServerClock clock = new ServerClock();
		this.fast = new MySqlLockStatements(this.tables.names(), clock, this.options.instanceId(),
				sql("SELECT VERSION()").contains("MariaDB"), false);
		this.transaction = new LockTransaction(this.tables,
				LockReader.of(this.tables, false, true, new SkipLockedCheck(this.sessions, this.tables, TTL)), clock,
				this.options, this.signals, false);
		this.snapshots = new SnapshotDecisions(this.tables, this.fast, this.fast.conditionalWrites(), this.options,
				this.signals);
		for (String table : List.of("distributed_lock", "distributed_lock_waiter", "distributed_lock_claim")) {
			sql("DELETE FROM " + table);
		}
	}

	@Test
	void snapshotRejectsButNeverGrants() throws SQLException {
		run(this.transaction, acquire(KEY, this.holder));
		assertThat(run(this.snapshots, acquire(KEY, AttemptId.random()))).isInstanceOf(Refused.class);
		assertThat(run(this.snapshots, extend())).isNull();
		addWaiter();
		assertThat(run(this.snapshots, extend())).isInstanceOf(ExtendReply.Yield.class);
		sql("UPDATE distributed_lock SET expires_at = 1");
		assertThat(run(this.snapshots, acquire(KEY, AttemptId.random()))).isNull();
	}

	@Test
	void releaseOnASnapshotRepliesOnlyAfterItsWrite() throws SQLException {
		run(this.transaction, acquire(KEY, this.holder));
		addWaiter();
		Operation<Void> abandoned = abandon();
		run(this.snapshots, abandoned);
		assertThat(abandoned).isNotDone();
		assertThat(run(this.snapshots, new Operations.Release(release(), null, deadline(), this.signals)))
			.isEqualTo(new ReleaseReply.Released(true));
		for (boolean renewed : List.of(true, false)) {
			sql("DELETE FROM distributed_lock");
			run(this.transaction,
					SharedOperation.acquire(new SharedAcquireCommand(KEY, this.holder, Share.READERS, TTL, false, TTL),
							deadline(), this.signals));
			before(renewed ? "SET l.lock_state" : "none", () -> sql("UPDATE distributed_lock SET last_token = 1"));
			assertThat(run(this.snapshots, SharedOperation.release(release(), deadline(), this.signals)))
				.isEqualTo(renewed ? null : new ReleaseReply.Released(false));
		}
	}

	@Test
	void waiterIsToldThatItIsQueuedOnlyIfItsEntryIsStored() throws SQLException {
		this.signals.receiver(new SignalReceiver() {

			@Override
			public void reserved(String keyId, AttemptId attempt) {
			}

			@Override
			public void revoked(String keyId, AttemptId attempt) {
			}

			@Override
			public void resumed() {
			}

		}, () -> {
		});
		run(this.transaction, acquire(KEY, this.holder));
		AcquireCommand waiter = Commands.repeated(KEY, AttemptId.random());
		run(this.transaction, new Operations.AcquireInOrder(List.of(waiter), deadline(), this.signals));
		assertThat(run(this.snapshots, new Operations.AcquireInOrder(List.of(waiter), deadline(), this.signals)))
			.singleElement()
			.isInstanceOf(Refused.class);
		// As on PostgreSQL, this route can refresh an entry, but cannot add one.
		Route withoutWrites = new SnapshotDecisions(this.tables, this.fast, null, this.options, this.signals);
		assertThat(run(withoutWrites, new Operations.Acquire(waiter, true, deadline(), this.signals))).isNull();
	}

	@Test
	void repeatedRequestForAPermitReceivesItsStoredToken() throws SQLException {
		// The token then differs from the time of the request, which is stored too.
		sql("INSERT INTO distributed_lock VALUES ('a', 'F', NULL, NULL, 0, 4000000000000000, 1, 0)");
		SharedAcquireCommand command = new SharedAcquireCommand(KEY, this.holder, new Share.Permits(2), TTL, false,
				TTL);
		for (int i = 0; i < 2; i++) {
			assertThat(run(this.transaction, SharedOperation.acquire(command, deadline(), this.signals)))
				.isEqualTo(new Granted(4_000_000_000_000_001L, 1));
		}
	}

	@Test
	void attemptWithoutTracesIsAbandonedOnASnapshot() throws SQLException {
		run(this.transaction, acquire(KEY, AttemptId.random()));
		Operation<Void> abandoned = abandon();
		run(this.snapshots, abandoned);
		assertThat(abandoned).isCompleted();
	}

	@Test
	void batchRepliesForALockedRowOnlyWithoutAChange() throws SQLException {
		run(this.transaction, acquire(KEY, this.holder));
		addWaiter();
		try (Connection other = pool.getConnection()) {
			other.setAutoCommit(false);
			Pool.run(other, "SELECT * FROM distributed_lock FOR UPDATE");
			assertThat(skip(acquire(KEY, AttemptId.random()))).isInstanceOf(Refused.class);
			assertThat(skip(extend())).isInstanceOf(ExtendReply.Yield.class);
			assertThat(skip(new Operations.Inspect(KEY, "jdbc", deadline()))).isPresent();
			assertThat(skip(new Operations.Release(release(), null, deadline(), this.signals))).isNull();
			Pool.run(other, "UPDATE distributed_lock SET expires_at = 1, waited = 0");
			other.commit();
			Pool.run(other, "SELECT * FROM distributed_lock FOR UPDATE");
			assertThat(skip(acquire(KEY, AttemptId.random()))).isNull();
			assertThat(skip(new Operations.Inspect(KEY, "jdbc", deadline()))).isEqualTo(Optional.empty());
			other.rollback();
		}
	}

	@Test
	void batchDoesNotGrantALockWhoseRowAnotherInstanceInsertedFirst() throws SQLException {
		List<Operation<AcquireReply>> batch = Stream.of(KEY, LockKey.of("b"))
			.map((key) -> acquire(key, this.holder))
			.toList();
		before("INSERT INTO", () -> sql("INSERT INTO distributed_lock VALUES ('a', 'H', 'x', 'x', 1, 1, 1, 0)"));
		run(this.transaction, List.copyOf(batch), false, deadline());
		assertThat(batch.get(0)).isNotDone();
		assertThat(batch.get(1).getNow(null)).isInstanceOf(Granted.class);
	}

	/** The driver's cancellation could hit the next user of the connection. */
	@Test
	void connectionIsDiscardedOnlyIfAWriteEndsAfterItsTimeout() throws SQLException {
		run(this.transaction, acquire(KEY, this.holder));
		assertThat(this.calls).doesNotContain("abort");
		long deadline = System.nanoTime() + 100_000_000;
		before("UPDATE distributed_lock SET", () -> await().until(() -> System.nanoTime() - deadline > 0));
		run(this.transaction, List.of(new Operations.Release(release(), null, deadline, this.signals)), true, deadline);
		assertThat(this.calls).contains("abort");
	}

	private void addWaiter() throws SQLException {
		sql("UPDATE distributed_lock SET waited = 1");
		sql("INSERT INTO distributed_lock_waiter (lock_key, instance, attempt, since, expires_at)"
				+ " VALUES ('a', 'other', 'waiter', 1, " + Long.MAX_VALUE + ")");
	}

	private void before(String statement, Interference action) {
		this.trigger = statement;
		this.interference = action;
	}

	private Operation<AcquireReply> acquire(LockKey key, AttemptId attempt) {
		return new Operations.Acquire(Commands.command(key, attempt, TTL), false, deadline(), this.signals);
	}

	private Operation<ExtendReply> extend() {
		return new Operations.Extend(new ExtendCommand(KEY, this.holder, TTL, 1, TTL), deadline());
	}

	private Operation<Void> abandon() {
		return new Operations.Abandon(new AbandonCommand(KEY, this.holder, TTL), deadline(), this.signals);
	}

	private ReleaseCommand release() {
		return new ReleaseCommand(KEY, this.holder, Duration.ZERO, TTL);
	}

	private <R> R skip(Operation<R> operation) throws SQLException {
		run(this.transaction, List.of(operation), false, deadline());
		return operation.getNow(null);
	}

	private <R> R run(Route route, Operation<R> operation) throws SQLException {
		run(route, List.of(operation), true, deadline());
		return operation.getNow(null);
	}

	private void run(Route route, List<Operation<?>> operations, boolean wait, long deadline) throws SQLException {
		try (Session session = this.sessions.open(route.usesAutoCommit(), deadline())) {
			route.run(session, operations, wait, deadline).forEach(Runnable::run);
		}
	}

	private static long deadline() {
		return System.nanoTime() + Commands.TIMEOUT.toNanos();
	}

	private static String sql(String sql) throws SQLException {
		try (Connection connection = pool.getConnection()) {
			return Pool.run(connection, sql);
		}
	}

	private interface Interference {

		void run() throws SQLException;

	}

}
