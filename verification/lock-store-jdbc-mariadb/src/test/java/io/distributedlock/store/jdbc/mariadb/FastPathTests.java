package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.support.ServerClock;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.sql.LockStatements.Done;
import io.distributedlock.store.jdbc.sql.LockStatements.Kind;
import io.distributedlock.store.jdbc.sql.LockStatements.Request;
import io.distributedlock.store.jdbc.sql.MySqlLockStatements;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

/**
 * Tests the statements of the fast path (rule D31), mostly without the full transaction
 * that would follow them.
 */
@Tag("gate")
class FastPathTests {

	private static final long TTL = TimeUnit.MINUTES.toMicros(10);

	private static final String FUTURE = "4000000000000000";

	private static final LockKey KEY = LockKey.of("stock", 1);

	private final ServerClock clock = new ServerClock();

	/** Runs before a write of the fast path is sent. */
	private volatile Runnable beforeWrite = () -> {
	};

	private HikariDataSource pool;

	private Sessions sessions;

	private MySqlLockStatements statements;

	@AfterEach
	void closePool() {
		this.pool.close();
	}

	@ParameterizedTest
	@CsvSource({ "mariadb, ''", "mysql, ''", "mariadb, &useAffectedRows=true", "mysql, &useAffectedRows=true",
			"mariadb, &useServerPrepStmts=true",
			"mysql, &useServerPrepStmts=true&cachePrepStmts=true&prepStmtCacheSqlLimit=16384",
			"mysql, &sessionVariables=time_zone='%2B08:00'", "mysql, &sessionVariables=time_zone='-08:00'",
			"mysql, &sessionVariables=sql_mode=ANSI", "mysql, &sessionVariables=sql_mode=TRADITIONAL",
			"mysql, &sessionVariables=sql_safe_updates=1", "mysql, &characterEncoding=GBK",
			"mariadb, &transactionIsolation=READ-COMMITTED", "mariadb, &transactionIsolation=SERIALIZABLE" })
	void acquiresOnlyFreeRowsAndReportsTheStoredToken(String driver, String options) throws SQLException {
		connect(driver, options);
		for (String list : List.of("a", "a", "a b c", "a b c")) {
			String[] keys = list.split(" ");
			long before = now();
			long token = run(Kind.ACQUIRE, keys).get(0).firstToken();
			assertThat(token).isBetween(before, now());
			assertThat(rows()).containsExactlyElementsOf(Stream.of(keys)
				.map((key) -> key + " H by-" + key + " jvm " + token + " " + (token + 2) + " " + (token + TTL) + " 0")
				.toList());
			assertThat(run(Kind.RENEW, keys)).hasSameSizeAs(keys);
			assertThat(rows()).allMatch((row) -> row.contains(" jvm " + token + " " + (token + 2)));
			assertThat(run(Kind.RELEASE, keys)).hasSameSizeAs(keys);
			assertThat(rows()).allMatch((row) -> row.contains(" F 0 " + (token + 2)));
		}
		for (String row : List.of("'H', 'other', 'x', 1, 1, " + FUTURE + ", 0",
				"'H', 'by-a', 'jvm', 1, 1, " + FUTURE + ", 0", "'S', NULL, NULL, 0, 1, " + FUTURE + ", 0",
				"'R', 'other', 'jvm', 0, 1, " + FUTURE + ", 0", "'R', 'by-a', 'jvm', 0, 1, 1, 1",
				"'F', NULL, NULL, 0, 1, 1, 2", "'F', NULL, NULL, 0, " + FUTURE + ", 1, 0")) {
			sql("REPLACE INTO distributed_lock VALUES ('a', " + row + ")");
			assertNoEffect(Kind.ACQUIRE, "a");
			assertNoEffect(Kind.ACQUIRE, "a", "b", "new");
		}
		sql("INSERT INTO distributed_lock_waiter (lock_key, instance, attempt, since, expires_at)"
				+ " VALUES ('a', 'jvm', 'by-a', 1, 1), ('a', 'x', 'by-a', 2, 1), ('b', 'jvm', 'by-a', 3, 1)");
		try (Session session = this.sessions.open(true, in(10))) {
			assertThat(this.statements.conditionalWrites().leave(session, "a", "jvm", "by-a", in(10))).isTrue();
		}
		assertThat(sql("SELECT since FROM distributed_lock_waiter")).containsExactlyInAnyOrder("2", "3");
	}

	@ParameterizedTest
	@CsvSource({ "mariadb, ''", "mysql, ''", "mariadb, &useServerPrepStmts=true", "mysql, &useAffectedRows=true" })
	void batchReportsNoSuccessIfAnotherInstanceAcquiresOneLockFirst(String driver, String options) throws SQLException {
		connect(driver, options);
		for (String key : List.of("a", "b", "c")) {
			sql("DELETE FROM distributed_lock");
			sql("INSERT INTO distributed_lock VALUES ('b', 'F', NULL, NULL, 0, 1, 1, 0)");
			this.beforeWrite = () -> sql(
					"REPLACE INTO distributed_lock VALUES ('" + key + "', 'H', 'other', 'x', 1, 1, " + FUTURE + ", 0)");
			assertThat(run(Kind.ACQUIRE, "a", "b", "c")).isEmpty();
			assertThat(rows()).hasSize(3).contains(key + " H other x 1 1 " + FUTURE + " 0");
		}
	}

	@Test
	void renewalAndReleaseChangeAllRowsOrNone() throws SQLException {
		connect("mysql", "");
		run(Kind.ACQUIRE, "a", "b", "c", "d", "e");
		sql("UPDATE distributed_lock SET attempt = 'BY-B' WHERE lock_key = 'b'");
		sql("UPDATE distributed_lock SET expires_at = 1 WHERE lock_key = 'c'");
		sql("UPDATE distributed_lock SET lock_state = 'R' WHERE lock_key = 'd'");
		sql("UPDATE distributed_lock SET waited = 1 WHERE lock_key = 'e'");
		for (Kind kind : List.of(Kind.RENEW, Kind.RELEASE, Kind.KEEP)) {
			for (String key : List.of("b", "c", "d", "missing")) {
				assertNoEffect(kind, key);
				assertNoEffect(kind, "a", key);
			}
		}
		assertNoEffect(Kind.RELEASE, "a", "e");
	}

	@Test
	void claimAndKeptKeyLeaveTheQueueAnnounced() throws SQLException {
		connect("mysql", "");
		sql("INSERT INTO distributed_lock VALUES ('a', 'R', 'by-a', 'jvm', 0, 1, " + FUTURE + ", 2)");
		long token = run(Kind.ACQUIRE, "a").get(0).firstToken();
		assertThat(rows()).containsExactly("a H by-a jvm " + token + " " + (token + 2) + " " + (token + TTL) + " 2");
		assertThat(run(Kind.KEEP, "a")).hasSize(1);
		assertThat(rows()).singleElement().asString().startsWith("a C 0 " + (token + 2)).endsWith(" 2");
		assertThat(Long.parseLong(sql("SELECT expires_at FROM distributed_lock").get(0))).isBetween(token + TTL,
				now() + TTL);
	}

	@Test
	void renewalUsesTheTtlOfEachLockAndShortensNone() throws SQLException {
		connect("mysql", "");
		long start = run(Kind.ACQUIRE, "a", "b").get(0).firstToken();
		assertThat(run(Kind.RENEW, List.of(new Request("a", "by-a", 0, 1000, in(20), false),
				new Request("b", "by-b", 0, 2 * TTL, in(20), false))))
			.hasSize(2);
		List<String> expiries = sql("SELECT expires_at FROM distributed_lock ORDER BY lock_key");
		assertThat(Long.parseLong(expiries.get(0))).isEqualTo(start + TTL);
		assertThat(Long.parseLong(expiries.get(1))).isBetween(start + 2 * TTL, now() + 2 * TTL);
		assertThat(run(Kind.RENEW, "b")).hasSize(1);
		assertThat(sql("SELECT expires_at FROM distributed_lock ORDER BY lock_key")).isEqualTo(expiries);
	}

	@ParameterizedTest
	@ValueSource(strings = { "READ-COMMITTED", "REPEATABLE-READ", "SERIALIZABLE" })
	void lockedRowDelaysNoOtherLock(String isolation) throws SQLException {
		connect("mariadb", "&transactionIsolation=" + isolation);
		run(Kind.ACQUIRE, "a", "b", "c", "d");
		run(Kind.RELEASE, "d");
		try (Connection blocker = lockRows("'b', 'd'")) {
			assertNoEffect(Kind.RENEW, "b");
			assertNoEffect(Kind.RELEASE, "a", "b", "c");
			assertNoEffect(Kind.ACQUIRE, "cc", "d");
			assertThat(run(Kind.RELEASE, "a", "c")).hasSize(2);
			assertThat(run(Kind.ACQUIRE, "a", "c", "cc")).hasSize(3);
			blocker.rollback();
		}
	}

	@Test
	void acquisitionHasNoEffectIfItArrivesOrGetsItsRowAfterTheDeadline() throws SQLException {
		connect("mysql", "&sessionVariables=time_zone='-08:00'");
		sql("INSERT INTO distributed_lock VALUES ('a', 'F', NULL, NULL, 0, 1, 1, 0)");
		assertThat(run(Kind.ACQUIRE, List.of(new Request("new", "late", 1, TTL, in(0), false)))).isEmpty();
		try (Connection blocker = lockRows("'a'")) {
			Request request = new Request("a", "late", 1, TTL, in(1), false);
			CompletableFuture<List<Done>> result = CompletableFuture
				.supplyAsync(() -> run(Kind.ACQUIRE, List.of(request)));
			await().until(() -> System.nanoTime() - request.deadline() > 0);
			blocker.rollback();
			assertThat(Commands.get(result)).isEmpty();
		}
		assertThat(rows()).containsExactly("a F 0 1 1 0");
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 2 })
	void lockThatExpiresWhileTheStatementWaitsIsNotRenewed(int locks) throws SQLException {
		connect("mysql", "");
		String[] keys = Stream.of("a", "b").limit(locks).toArray(String[]::new);
		run(Kind.ACQUIRE, keys);
		try (Connection blocker = this.pool.getConnection(); Statement statement = blocker.createStatement()) {
			statement.execute("LOCK TABLES distributed_lock WRITE");
			CompletableFuture<List<Done>> result = CompletableFuture.supplyAsync(() -> run(Kind.RENEW, keys));
			await().until(() -> !sql("SELECT id FROM information_schema.processlist WHERE db = DATABASE()"
					+ " AND state LIKE 'Waiting for table%'")
				.isEmpty());
			statement.execute("UPDATE distributed_lock SET expires_at = " + now());
			statement.execute("UNLOCK TABLES");
			assertThat(Commands.get(result)).isEmpty();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "INSERT", "REPLACE" })
	void rejectedStatementPausesTheFastPathAndFailsNoCommand(String rejected) throws SQLException {
		connect("mysql", "");
		AtomicInteger rejections = new AtomicInteger();
		try (Commands commands = commands((connection, method, arguments) -> {
			if (method.getName().equals("prepareStatement") && arguments.length == 2
					&& ((String) arguments[0]).contains(rejected)) {
				rejections.incrementAndGet();
				arguments[0] += " unsupported syntax";
			}
			return method.invoke(connection, arguments);
		})) {
			for (int i = 0; i < 3; i++) {
				AttemptId attempt = AttemptId.random();
				assertThat(commands.acquire(KEY, attempt)).isInstanceOf(AcquireReply.Granted.class);
				assertThat(commands.release(KEY, attempt)).isInstanceOf(ReleaseReply.Released.class);
			}
		}
		assertThat(rejections).hasValue(1);
	}

	@Test
	void timeoutOfACommittedStatementIsReportedNeitherAsContentionNorAsLoss() throws SQLException {
		connect("mysql", "");
		try (Commands commands = commands((connection, method, arguments) -> {
			Object result = method.invoke(connection, arguments);
			if (!method.getName().equals("prepareStatement") || arguments.length != 2) {
				return result;
			}
			return Proxies.of(PreparedStatement.class, (proxy, called, values) -> {
				Object value = called.invoke(result, values);
				if (called.getName().equals("executeUpdate")) {
					throw new SQLTimeoutException("Statement cancelled");
				}
				return value;
			});
		})) {
			AttemptId attempt = AttemptId.random();
			assertThat(commands.release(KEY, attempt)).isInstanceOf(ReleaseReply.NotOwner.class);
			assertThat(commands.acquire(KEY, attempt)).isInstanceOf(AcquireReply.Granted.class);
			assertThatExceptionOfType(StoreException.class).isThrownBy(() -> commands.release(KEY, attempt))
				.matches(StoreException::mayHaveExecuted);
		}
	}

	@Test
	void simultaneousAssignmentLeavesAcquisitionsToTheFullTransaction() throws SQLException {
		boolean mySql = Integer.getInteger("lock.test.mysql.port") != null;
		connect("mariadb", mySql ? "" : "&sessionVariables=sql_mode=SIMULTANEOUS_ASSIGNMENT");
		sql("INSERT INTO distributed_lock VALUES ('a', 'F', NULL, NULL, 0, 1, 1, 0)");
		assumeFalse(mySql, "Only MariaDB has this mode");
		assertNoEffect(Kind.ACQUIRE, "a");
	}

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void competingBatchesKeepLocksExclusiveAndTokensIncreasing(String driver) throws SQLException {
		connect(driver, "");
		// The last token of each lock, negated while the lock is held.
		AtomicLongArray tokens = new AtomicLongArray(64);
		IntStream.range(0, 4)
			.mapToObj((instance) -> CompletableFuture.runAsync(() -> compete(instance, tokens),
					(task) -> new Thread(task).start()))
			.toList()
			.forEach(CompletableFuture::join);
		assertThat(MariaDbServer.lockedKeys(this.pool)).isEmpty();
	}

	private void compete(int instance, AtomicLongArray tokens) {
		Duration timeout = Duration.ofSeconds(10);
		try (JdbcLockStore store = JdbcLockStore.builder(this.pool).build()) {
			for (int round = 0; round < 100; round++) {
				AttemptId attempt = AttemptId.random();
				int first = round / 2 + round * instance % 7;
				List<AcquireCommand> batch = IntStream.rangeClosed(first, first + round % 3)
					.mapToObj((key) -> Commands.command(LockKey.of("stock", key), attempt, timeout))
					.toList();
				List<CompletionStage<AcquireReply>> replies = store.acquireEach(batch);
				List<Integer> held = new ArrayList<>();
				for (int i = 0; i < batch.size(); i++) {
					if (Commands.get(replies.get(i)) instanceof AcquireReply.Granted granted) {
						assertThat(tokens.getAndSet(first + i, -granted.firstToken())).isBetween(0L,
								granted.firstToken() - 1);
						held.add(first + i);
					}
				}
				assertThat(Commands.get(store.renew(held.stream()
					.map((key) -> new RenewCommand(LockKey.of("stock", key), attempt, Commands.TTL, timeout))
					.toList()))).allMatch(RenewReply.RENEWED::equals);
				held.forEach((key) -> tokens.updateAndGet(key, Math::abs));
				assertThat(store.releaseEach(held.stream()
					.map((key) -> new ReleaseCommand(LockKey.of("stock", key), attempt, Duration.ZERO, timeout))
					.toList())).allMatch((reply) -> Commands.get(reply) instanceof ReleaseReply.Released);
			}
		}
	}

	private Commands commands(Proxies.ConnectionCall call) {
		return new Commands(JdbcLockStore.builder(Proxies.connections(this.pool, call)).build(),
				Duration.ofSeconds(10));
	}

	private void connect(String driver, String options) throws SQLException {
		this.pool = MariaDbServer.shared().pool(driver, options);
		this.sessions = new Sessions(Proxies.connections(this.pool, (connection, method, arguments) -> {
			if (method.getName().equals("prepareStatement") && arguments.length == 2) {
				this.beforeWrite.run();
			}
			return method.invoke(connection, arguments);
		}), Dialect.MYSQL, "test");
		try (Connection connection = this.pool.getConnection()) {
			this.statements = new MySqlLockStatements(new TableNames(TableNames.DEFAULT), this.clock, "jvm",
					connection.getMetaData().getDatabaseProductVersion().contains("MariaDB"), false);
		}
		this.clock.reset(now(), System.nanoTime());
	}

	private Connection lockRows(String keys) throws SQLException {
		Connection connection = this.pool.getConnection();
		connection.setAutoCommit(false);
		try (Statement statement = connection.createStatement()) {
			statement.execute(
					"SELECT * FROM distributed_lock FORCE INDEX (PRIMARY) WHERE lock_key IN (" + keys + ") FOR UPDATE");
		}
		return connection;
	}

	private void assertNoEffect(Kind kind, String... keys) {
		List<String> before = rows();
		assertThat(run(kind, keys)).isEmpty();
		assertThat(rows()).isEqualTo(before);
	}

	private List<Done> run(Kind kind, String... keys) {
		return run(kind, Stream.of(keys).map((key) -> new Request(key, "by-" + key, 3, TTL, in(10), false)).toList());
	}

	private List<Done> run(Kind kind, List<Request> requests) {
		long deadline = in(10);
		try (Session session = this.sessions.open(true, deadline)) {
			List<Done> done = this.statements.run(session, kind, requests, deadline);
			assertThat(this.statements.supports(kind)).as("The statement was accepted").isTrue();
			assertThat(deadline - System.nanoTime()).as("The remaining time").isPositive();
			return done;
		}
		catch (SQLException ex) {
			throw new IllegalStateException(ex);
		}
	}

	private static long in(int seconds) {
		return System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
	}

	private long now() {
		return Long.parseLong(sql("SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))").get(0));
	}

	private List<String> rows() {
		return sql("SELECT CONCAT_WS(' ', lock_key, lock_state, attempt, instance, first_token, last_token,"
				+ " expires_at, waited) FROM distributed_lock ORDER BY lock_key");
	}

	private List<String> sql(String sql) {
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

}
