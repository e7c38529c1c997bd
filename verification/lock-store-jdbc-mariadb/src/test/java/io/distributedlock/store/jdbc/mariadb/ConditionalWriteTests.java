package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.JdbcLockStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Other instances change a lock between a snapshot and the statement that writes the
 * decision (rules D35 and D36).
 */
@Tag("gate")
@ParameterizedClass
@CsvSource({ "mysql, ''", "mariadb, &transactionIsolation=READ-COMMITTED&useAffectedRows=true" })
class ConditionalWriteTests {

	private static final LockKey KEY = LockKey.of("stock", 1);

	private static final String RELEASE = "SET l.lock_state = ?";

	private static final String JOIN = "SELECT g.k, ?";

	private static final String LEAVE = "lock_key = g.k WHERE instance";

	private static final String POLL = "a.since < w.since";

	private static final String SNAPSHOT = "'L' AS kind";

	private final AtomicInteger snapshots = new AtomicInteger();

	private final AtomicInteger polls = new AtomicInteger();

	private final AttemptId own = AttemptId.random();

	private final AttemptId second = AttemptId.random();

	private final AttemptId third = AttemptId.random();

	private final AtomicReference<Runnable> interference = new AtomicReference<>();

	@Parameter(0)
	private String driver;

	@Parameter(1)
	private String options;

	private volatile String trigger = "none";

	private HikariDataSource pool;

	private Commands tested;

	private Commands other;

	private Commands another;

	@BeforeEach
	void start() {
		this.pool = MariaDbServer.shared().pool(this.driver, this.options);
		this.tested = commands("tested", Proxies.connections(this.pool, (connection, method, arguments) -> {
			String sql = method.getName().equals("prepareStatement") ? (String) arguments[0] : "";
			if (sql.contains(POLL)) {
				this.polls.incrementAndGet();
			}
			if (sql.contains(SNAPSHOT)) {
				this.snapshots.incrementAndGet();
			}
			if (sql.contains(this.trigger)) {
				this.trigger = "none";
				this.interference.getAndSet(null).run();
			}
			return method.invoke(connection, arguments);
		}));
		this.other = commands("other", this.pool);
		this.another = commands("another", this.pool);
	}

	@AfterEach
	void stop() {
		List.of(this.tested, this.other, this.another).forEach(Commands::close);
		this.pool.close();
		assertThat(this.interference.get()).as("The interference that has not run").isNull();
	}

	@Test
	void releaseOfAReadLockDoesNotEndOneThatWasAcquiredAfterTheSnapshot() {
		read(this.tested, this.own, Commands.TTL.multipliedBy(2));
		// With a shorter ttl, the second reader does not change the lock's row.
		before(RELEASE, () -> read(this.other, this.second, Commands.TTL));
		assertThat(Commands.get(this.tested.store.releaseShared(release()))).isInstanceOf(ReleaseReply.Released.class);
		assertThat(this.another.acquire(KEY, this.third)).isInstanceOf(Refused.class);
	}

	@Test
	void releasedReadLockHasEndedForAllCommands() {
		read(this.tested, this.own, Commands.TTL);
		Commands.get(this.tested.store.releaseShared(release()));
		read(this.other, this.second, Commands.TTL);
		assertThat(Commands.get(this.tested.store.releaseShared(release()))).isInstanceOf(ReleaseReply.NotOwner.class);
		assertThat(column("instance FROM distributed_lock_claim")).containsExactly("other");
	}

	@Test
	void waiterThatJoinedAfterTheSnapshotIsServedNext() {
		holdWithOneWaiter();
		before(RELEASE, () -> this.another.enqueue(KEY, this.third));
		assertThat(this.tested.release(KEY, this.own)).isEqualTo(new ReleaseReply.Released(true));
		assertThat(this.other.enqueue(KEY, this.second)).isInstanceOf(Granted.class);
		this.other.release(KEY, this.second);
		assertThat(lock()).isEqualTo("R another 0");
		assertThat(queue()).isEmpty();
	}

	@Test
	void lockIsNotReservedForAWaiterThatLeftAfterTheSnapshot() {
		holdWithOneWaiter();
		this.another.enqueue(KEY, this.third);
		before(RELEASE,
				() -> Commands.get(this.other.store.abandon(new AbandonCommand(KEY, this.second, Commands.TIMEOUT))));
		assertThat(releaseAndEnqueue()).isEqualTo(new ReleaseReply.Queued(true));
		assertThat(lock()).isEqualTo("R another 1");
		assertThat(queue()).containsExactly("tested");
	}

	@Test
	void formerHolderDoesNotReleaseTheLockOfItsSuccessor() {
		holdWithOneWaiter();
		before(RELEASE, () -> {
			execute("UPDATE distributed_lock SET expires_at = 1");
			assertThat(this.another.acquire(KEY, this.third)).isInstanceOf(Granted.class);
		});
		assertThat(releaseAndEnqueue()).isInstanceOf(ReleaseReply.NotOwner.class);
		assertThat(this.another.renew(KEY, this.third)).isEqualTo(RenewReply.RENEWED);
		assertThat(queue()).containsExactly("other");
	}

	@Test
	void callerAcquiresALockThatWasReleasedAfterTheSnapshot() {
		holdElsewhere();
		before(JOIN, () -> this.other.release(KEY, this.second));
		assertThat(this.tested.enqueue(KEY, this.own)).isInstanceOf(Granted.class);
		assertThat(queue()).isEmpty();
	}

	@Test
	void waiterClaimsALockThatWasReservedAfterTheSnapshot() {
		holdElsewhere();
		this.tested.enqueue(KEY, this.own);
		before("_waiter SET expires_at", () -> this.other.release(KEY, this.second));
		assertThat(Commands.get(this.tested.store.acquireOrEnqueue(Commands.repeated(KEY, this.own))))
			.isInstanceOf(Granted.class);
	}

	@Test
	void waiterRefreshesItsEntryWhileTheRowIsLocked() throws SQLException {
		holdElsewhere();
		this.tested.enqueue(KEY, this.own);
		List<String> before = column("expires_at FROM distributed_lock_waiter");
		try (Connection blocker = lockRow()) {
			assertThat(Commands.get(this.tested.store.acquireOrEnqueue(Commands.repeated(KEY, this.own))))
				.matches((reply) -> reply instanceof Refused refused && refused.queued());
			blocker.rollback();
		}
		assertThat(column("expires_at FROM distributed_lock_waiter")).hasSize(1).isNotEqualTo(before);
	}

	@Test
	void newInstanceJoinsWhileAnotherOneIsJoining() throws SQLException {
		holdElsewhere();
		this.another.enqueue(KEY, this.third);
		// The first command of an instance needs a transaction (rule D44).
		try (Commands fresh = commands("fresh", this.pool); Connection joining = lockRow("LOCK IN SHARE MODE")) {
			assertThat(fresh.enqueue(KEY, this.own))
				.matches((reply) -> reply instanceof Refused refused && refused.queued());
			joining.rollback();
		}
		assertThat(queue()).containsExactly("another", "fresh");
	}

	@Test
	void callerDoesNotJoinIfItGetsTheRowAfterItsDeadline() throws SQLException {
		holdElsewhere();
		this.another.enqueue(KEY, this.third);
		AtomicReference<Connection> blocker = new AtomicReference<>();
		before(JOIN, () -> blocker.set(lockRow()));
		// The server's timeout for the row is rounded up to three seconds.
		CompletionStage<AcquireReply> late = this.tested.store
			.acquireOrEnqueue(Commands.command(KEY, this.own, Duration.ofMillis(2300)));
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> Commands.get(late));
		await().until(() -> blocker.get() != null);
		try (Connection connection = blocker.get()) {
			connection.rollback();
		}
		// The row is granted in the order of the requests.
		lockRow().close();
		assertThat(queue()).containsExactly("another");
	}

	@Test
	void lockThatIsReservedWhileItsWaiterLeavesIsPassedOn() {
		holdElsewhere();
		this.tested.enqueue(KEY, this.own);
		this.another.enqueue(KEY, this.third);
		before(LEAVE, () -> this.other.release(KEY, this.second));
		Commands.get(abandon());
		assertThat(lock()).isEqualTo("R another 0");
	}

	@Test
	void lastWaiterThatLeavesRestoresTheFastPath() {
		holdElsewhere();
		this.tested.enqueue(KEY, this.own);
		Commands.get(abandon());
		assertThat(lock()).isEqualTo("H other 0");
		assertThat(queue()).isEmpty();
	}

	@Test
	void abandonedAttemptLosesAnAcquisitionThatWasNotYetCommitted() throws SQLException {
		holdElsewhere();
		try (Connection late = lockRow(); Statement statement = late.createStatement()) {
			statement.execute("UPDATE distributed_lock SET instance = 'tested', attempt = '" + this.own + "'");
			CompletableFuture<Void> abandoned = abandon().toCompletableFuture();
			await().until(() -> abandoned.isDone() || !column("ID FROM information_schema.PROCESSLIST"
					+ " WHERE DB = DATABASE() AND ID <> CONNECTION_ID() AND INFO LIKE '%" + LEAVE + "%'")
				.isEmpty());
			late.commit();
			Commands.get(abandoned);
		}
		assertThat(lock()).isEqualTo("F 0");
	}

	@Test
	void instanceFarBehindInTheQueuePollsRarely() {
		holdElsewhere();
		for (int i = 1; i <= 20; i++) {
			execute("INSERT INTO distributed_lock_waiter (lock_key, instance, attempt, since, expires_at) VALUES ('"
					+ KEY.id() + "', 'ahead-" + i + "', 'attempt', " + i + ", " + Long.MAX_VALUE + ")");
		}
		execute("UPDATE distributed_lock SET waited = 1");
		long start = System.nanoTime();
		this.tested.enqueue(KEY, this.own);
		await().until(() -> this.polls.get() >= 4);
		// Each instance ahead adds 15 ms to the pause between two polls (rule D19).
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofMillis(3 * 20 * 15));
	}

	@Test
	void waiterThatHasMovedToTheHeadLearnsOfAKeptKey() {
		holdElsewhere();
		for (int i = 1; i <= 5; i++) {
			execute("INSERT INTO distributed_lock_waiter (lock_key, instance, attempt, since, expires_at) VALUES ('"
					+ KEY.id() + "', 'ahead-" + i + "', 'attempt', " + i + ", " + Long.MAX_VALUE + ")");
		}
		execute("UPDATE distributed_lock SET waited = 1");
		this.tested.enqueue(KEY, this.own);
		assertThat(this.tested.store.extraEntryNanos(this.own)).isPositive();
		execute("DELETE FROM distributed_lock_waiter WHERE instance <> 'tested'");
		Commands.get(this.other.store.release(new ReleaseCommand(KEY, this.second, Commands.TTL, Commands.TIMEOUT)));
		this.tested.awaitReservation();
		assertThat(this.tested.enqueue(KEY, this.own))
			.matches((reply) -> reply instanceof Refused refused && refused.kept());
		assertThat(this.tested.store.extraEntryNanos(this.own)).isZero();
	}

	@Test
	void handoverAfterATimeSliceNeedsNoFurtherSnapshot() {
		// A pause of the test can outlast the snapshot, so a few attempts are allowed.
		await().until(() -> {
			execute("DELETE FROM distributed_lock_waiter");
			execute("DELETE FROM distributed_lock");
			beginTimeSlice();
			int before = this.snapshots.get();
			assertThat(releaseAndEnqueue()).isEqualTo(new ReleaseReply.Queued(true));
			return this.snapshots.get() == before;
		});
		assertThat(lock()).isEqualTo("R other 1");
		assertThat(queue()).containsExactly("tested");
	}

	@Test
	void waiterThatJoinedDuringATimeSlicePrecedesTheHoldersNextTurn() {
		beginTimeSlice();
		this.another.enqueue(KEY, this.third);
		execute("DO SLEEP(0.02)");
		assertThat(releaseAndEnqueue()).isEqualTo(new ReleaseReply.Queued(true));
		assertThat(queue()).containsExactly("another", "tested");
	}

	@Test
	void waiterThatLeftDuringATimeSliceGetsNoReservation() {
		beginTimeSlice();
		Commands.get(this.other.store.abandon(new AbandonCommand(KEY, this.second, Commands.TIMEOUT)));
		assertThat(releaseAndEnqueue()).isInstanceOf(ReleaseReply.Succeeded.class);
		assertThat(lock()).isEqualTo("H tested 0");
	}

	@Test
	void holderThatLostTheLockDuringATimeSliceDoesNotReleaseIt() {
		beginTimeSlice();
		execute("UPDATE distributed_lock SET expires_at = 1");
		assertThat(this.another.acquire(KEY, this.third)).isInstanceOf(Granted.class);
		assertThat(releaseAndEnqueue()).isInstanceOf(ReleaseReply.NotOwner.class);
		assertThat(lock()).isEqualTo("H another 1");
	}

	/**
	 * Claims a reservation for several callers while another instance waits, and waits
	 * for the snapshot that prepares the handover (rule D45).
	 */
	private void beginTimeSlice() {
		AttemptId earlier = AttemptId.random();
		assertThat(this.another.acquire(KEY, earlier)).isInstanceOf(Granted.class);
		this.tested.enqueue(KEY, this.own);
		this.other.enqueue(KEY, this.second);
		this.another.release(KEY, earlier);
		this.tested.awaitReservation();
		int before = this.snapshots.get();
		assertThat(Commands.get(this.tested.store
			.acquireOrEnqueue(new AcquireCommand(KEY, this.own, Commands.TTL, 8, true, Commands.TIMEOUT))))
			.isInstanceOf(Granted.class);
		await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(5)).until(() -> this.snapshots.get() > before);
	}

	private CompletionStage<Void> abandon() {
		return this.tested.store.abandon(new AbandonCommand(KEY, this.own, Commands.TIMEOUT));
	}

	private void holdWithOneWaiter() {
		assertThat(this.tested.acquire(KEY, this.own)).isInstanceOf(Granted.class);
		assertThat(this.other.enqueue(KEY, this.second)).isInstanceOf(Refused.class);
	}

	private void holdElsewhere() {
		assertThat(this.other.acquire(KEY, this.second)).isInstanceOf(Granted.class);
		// The first command of a store reads the clock in a full transaction.
		assertThat(this.tested.acquire(KEY, this.own)).isInstanceOf(Refused.class);
	}

	private void before(String statement, Runnable action) {
		this.interference.set(action);
		this.trigger = statement;
	}

	private ReleaseCommand release() {
		return new ReleaseCommand(KEY, this.own, Duration.ZERO, Commands.TIMEOUT);
	}

	private ReleaseReply releaseAndEnqueue() {
		return Commands
			.get(this.tested.store.releaseAndEnqueue(release(), new Successor(AttemptId.random(), Commands.TTL, 1)));
	}

	private static void read(Commands commands, AttemptId attempt, Duration ttl) {
		assertThat(Commands.get(commands.store
			.acquireShared(new SharedAcquireCommand(KEY, attempt, Share.READERS, ttl, false, Commands.TIMEOUT))))
			.isInstanceOf(Granted.class);
	}

	private String lock() {
		return column("CONCAT_WS(' ', lock_state, instance, waited) FROM distributed_lock").get(0);
	}

	private List<String> queue() {
		return column("instance FROM distributed_lock_waiter ORDER BY since");
	}

	private List<String> column(String query) {
		return execute("SELECT " + query);
	}

	private List<String> execute(String sql) {
		List<String> values = new ArrayList<>();
		try (Connection connection = this.pool.getConnection(); Statement statement = connection.createStatement()) {
			if (statement.execute(sql)) {
				ResultSet result = statement.getResultSet();
				while (result.next()) {
					values.add(result.getString(1));
				}
			}
			return values;
		}
		catch (SQLException ex) {
			throw new IllegalStateException(ex);
		}
	}

	private Connection lockRow() {
		return lockRow("FOR UPDATE");
	}

	private Connection lockRow(String mode) {
		try {
			Connection connection = this.pool.getConnection();
			connection.setAutoCommit(false);
			try (Statement statement = connection.createStatement()) {
				statement.execute("SELECT * FROM distributed_lock WHERE lock_key = '" + KEY.id() + "' " + mode);
			}
			return connection;
		}
		catch (SQLException ex) {
			throw new IllegalStateException(ex);
		}
	}

	private static Commands commands(String instance, DataSource source) {
		return new Commands(JdbcLockStore.builder(source)
			.instanceId(instance)
			.queueEntryTtl(Commands.TTL)
			.reservation(Commands.TTL)
			.build());
	}

}
