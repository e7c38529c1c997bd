package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply.Released;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.row.Rules;
import io.distributedlock.store.jdbc.row.SharedCommands;
import io.distributedlock.store.jdbc.sql.LockTables;
import io.distributedlock.store.jdbc.sql.PollScope;
import io.distributedlock.testsupport.CallRoundTrips;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Full transactions that serve many commands (rules D8 and D9).
 */
@Tag("all")
class SharedTransactionTests {

	private static final Duration TTL = Duration.ofMinutes(5);

	private static final Share PERMITS = new Share.Permits(1000);

	private final MariaDbServer server = MariaDbServer.shared();

	private final AttemptId holder = AttemptId.random();

	private final AttemptId waiter = AttemptId.random();

	@ParameterizedTest
	@CsvSource({ "mariadb, ''", "mysql, ''", "mysql, &useAffectedRows=true" })
	void transactionTakesTheSameRoundTripsForTwoAndFor64Commands(String driver, String options) {
		try (HikariDataSource direct = this.server.pool(driver, options);
				TcpProxy proxy = new TcpProxy(this.server.port());
				HikariDataSource proxied = behind(proxy, direct);
				Commands measured = sequential(CallRoundTrips.commandsOnly(proxied, direct));
				Commands other = commands(direct)) {
			assertThat(fewestRoundTrips(proxy, measured.store, other.store, 64))
				.isEqualTo(fewestRoundTrips(proxy, measured.store, other.store, 2))
				.allSatisfy((name, count) -> assertThat(count).as(name).isBetween(8, 16));
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void tenTimesTheCommandsTakeAtMostTenTimesTheRoundTrips(String driver) {
		// The driver rejects a statement that exceeds this size.
		try (HikariDataSource direct = this.server.pool(driver, "&maxAllowedPacket=1048576");
				TcpProxy proxy = new TcpProxy(this.server.port());
				HikariDataSource proxied = behind(proxy, direct);
				Commands measured = sequential(CallRoundTrips.commandsOnly(proxied, direct));
				Commands other = commands(direct)) {
			assertThat(roundTrips(proxy, measured.store, other.store, 640))
				.allSatisfy((name, count) -> assertThat(count).as(name).isLessThanOrEqualTo(10 * 16));
		}
	}

	@ParameterizedTest
	@CsvSource({ "mariadb, 0", "mysql, 0", "mariadb, 1", "mysql, 1" })
	void lockWhoseRowsAreLockedFromOutsideDelaysNoOtherLock(String driver, int safeUpdates) throws SQLException {
		try (HikariDataSource pool = this.server.pool(driver, "&sessionVariables=sql_safe_updates=" + safeUpdates);
				TcpProxy unused = new TcpProxy(this.server.port());
				Commands first = commands(pool);
				Commands second = commands(pool);
				Connection outside = pool.getConnection()) {
			LockKey locked = LockKey.of("locked");
			assertThat(Commands.get(first.store.acquireShared(permit(locked, this.holder))))
				.isInstanceOf(Granted.class);
			assertThat(second.enqueue(locked, this.waiter)).isInstanceOf(Refused.class);
			// A stricter level would also lock the gaps in which other locks are
			// inserted.
			outside.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
			outside.setAutoCommit(false);
			for (String table : List.of("distributed_lock", "distributed_lock_waiter", "distributed_lock_claim")) {
				execute(outside, "SELECT * FROM " + table + " WHERE lock_key = '" + locked.id() + "' FOR UPDATE");
			}
			// A rejection needs no write, so it does not wait for the row.
			assertThat(first.store
				.acquireEach(List.of(acquire(locked, AttemptId.random()), acquire(LockKey.of("free"), this.holder))))
				.<Object>map(Commands::get)
				.hasExactlyElementsOfTypes(Refused.class, Granted.class);
			List<CompletionStage<?>> blocked = new ArrayList<>();
			blocked.add(first.store.acquireShared(permit(locked, AttemptId.random())));
			blocked.add(first.store.releaseShared(release(locked)));
			for (int count : List.of(2, 8, 64)) {
				roundTrips(unused, first.store, second.store, count);
			}
			assertThat(blocked).noneMatch((reply) -> reply.toCompletableFuture().isDone());
			outside.rollback();
			assertThat(Commands.get(blocked.remove(1))).isInstanceOf(Released.class);
			assertThat(blocked).allMatch((reply) -> Commands.get(reply) instanceof Refused);
		}
	}

	@ParameterizedTest
	@Tag("gate")
	@ValueSource(strings = { "mariadb", "mysql" })
	void snapshotOfASkippedRowGrantsNoLock(String driver) throws SQLException {
		try (HikariDataSource pool = this.server.pool(driver);
				Commands commands = commands(pool);
				Connection outside = pool.getConnection()) {
			List<LockKey> keys = keys(20);
			LockKey locked = keys.get(0);
			expect(Granted.class, keys, (key) -> commands.store.acquire(acquire(key, this.holder)));
			expect(Released.class, keys, (key) -> commands.store.release(release(key)));
			outside.setAutoCommit(false);
			execute(outside, "UPDATE distributed_lock SET lock_state = 'H', attempt = '" + this.waiter
					+ "', instance = 'other', expires_at = expires_at * 2 WHERE lock_key = '" + locked.id() + "'");
			List<CompletionStage<AcquireReply>> replies = commands.store
				.acquireEach(keys.stream().map((key) -> acquire(key, this.holder)).toList());
			assertThat(replies.subList(1, 20)).allMatch((reply) -> Commands.get(reply) instanceof Granted);
			// The command waits for its row, and does not delay these commands.
			expect(Granted.class, keys(20), (key) -> commands.store.acquire(acquire(key, this.holder)));
			assertThat(replies.get(0)).isNotDone();
			outside.commit();
			assertThat(Commands.get(replies.get(0))).isInstanceOf(Refused.class);
		}
	}

	@ParameterizedTest
	@Tag("gate")
	@CsvSource({ "mariadb, 1", "mysql, 1", "mysql, 10" })
	void rowsThatAnotherTransactionInsertedFirstAreOmittedFromAWrite(String driver, int taken) throws SQLException {
		try (HikariDataSource pool = this.server.pool(driver); Connection connection = pool.getConnection()) {
			List<LockRow> rows = new ArrayList<>();
			for (int i = 0; i < taken + 2; i++) {
				LockRow row = new LockRow("k" + i);
				row.begin(100, new Rules("y", 1, 1, false));
				new SharedCommands(row).acquire("ours", PERMITS, TTL, false);
				row.end();
				rows.add(row);
				if (i < taken) {
					execute(connection,
							"INSERT INTO distributed_lock VALUES ('k" + i + "', 'H', 'x', 'z', 7, 7, 9, 0)");
				}
			}
			LockTables tables = new LockTables(Dialect.MYSQL, new TableNames(TableNames.DEFAULT), false);
			assertThat(tables.write(connection, rows, 10))
				.containsExactlyInAnyOrderElementsOf(rows.stream().limit(taken).map(LockRow::key).toList());
			assertThat(Pool.run(connection, "SELECT COUNT(*) FROM distributed_lock WHERE attempt = 'x'"))
				.isEqualTo(String.valueOf(taken));
			assertThat(Pool.run(connection, "SELECT COUNT(*) FROM distributed_lock_claim")).isEqualTo("2");
		}
	}

	@ParameterizedTest
	@Tag("gate")
	@ValueSource(strings = { "mariadb", "mysql" })
	void instancesThatRequestTheSameNewLocksReceiveEachOnce(String driver) {
		try (HikariDataSource pool = this.server.pool(driver);
				Commands first = commands(pool);
				Commands second = commands(pool)) {
			List<LockKey> keys = keys(640);
			List<List<CompletionStage<AcquireReply>>> replies = Stream.of(first, second)
				.map((each) -> each.store
					.acquireEach(keys.stream().map((key) -> acquire(key, AttemptId.random())).toList()))
				.toList();
			for (int i = 0; i < keys.size(); i++) {
				assertThat(List.of(Commands.get(replies.get(0).get(i)), Commands.get(replies.get(1).get(i))))
					.filteredOn(Granted.class::isInstance)
					.hasSize(1);
			}
		}
	}

	@ParameterizedTest
	@CsvSource({ "0, 0", "2, 2", "30, 3" })
	void pollReportsTheLimitedPositionInAFairQueue(int ahead, int reported) throws SQLException {
		try (HikariDataSource pool = this.server.pool("mysql"); Connection connection = pool.getConnection()) {
			for (int i = 0; i < ahead + 2; i++) {
				execute(connection,
						"INSERT INTO distributed_lock_claim (lock_key, attempt, claim_kind, claim_state, instance,"
								+ " permits, token, since, expires_at) VALUES ('a', 'x" + i + "', 'F', 'W', '"
								+ ((i < ahead) ? "other" : "own") + "', 0, 0, " + i + ", 9)");
			}
			List<Integer> positions = new ArrayList<>();
			new LockTables(Dialect.MYSQL, new TableNames(TableNames.DEFAULT), false).reservations(connection, "own",
					List.of("a", "b"), PollScope.FAIR, positions::add, (_) -> {
					});
			assertThat(positions).containsExactly(reported);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void tablesWithDifferentCollationsAreReadSeparately(String driver) throws SQLException {
		try (HikariDataSource pool = this.server.pool(driver); Connection connection = pool.getConnection()) {
			execute(connection,
					"ALTER TABLE distributed_lock CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_unicode_ci");
			execute(connection,
					"ALTER TABLE distributed_lock_claim CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci");
			try (Commands commands = commands(pool)) {
				List<LockKey> keys = keys(20);
				expect(Granted.class, keys, (key) -> commands.store.acquireShared(permit(key, this.holder)));
				expect(Released.class, keys, (key) -> commands.store.releaseShared(release(key)));
			}
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void addedColumnsKeepTheirValues(String driver) throws Exception {
		try (HikariDataSource pool = this.server.pool(driver); Connection connection = pool.getConnection()) {
			List<String> tables = List.of("distributed_lock", "distributed_lock_claim");
			for (String table : tables) {
				execute(connection, "ALTER TABLE " + table + " ADD note INT DEFAULT 0");
			}
			try (Commands commands = commands(pool)) {
				List<LockKey> keys = keys(3);
				expect(Granted.class, keys, (key) -> commands.store.acquireShared(permit(key, this.holder)));
				for (String table : tables) {
					execute(connection, "UPDATE " + table + " SET note = 1");
				}
				assertThat(Commands.get(commands.store.renewShared(renewals(keys)))).containsOnly(RenewReply.RENEWED);
				for (String table : tables) {
					assertThat(Pool.run(connection, "SELECT SUM(note) FROM " + table)).isEqualTo("3");
				}
			}
		}
	}

	@ParameterizedTest
	@Tag("gate")
	@CsvSource({ "mariadb, false, 8, 9", "mysql, false, 7, 10", "mariadb, true, 7, 10", "mysql, true, 8, 9" })
	void updateOfSeveralLocksFailsIfOneHasChanged(String driver, boolean affectedRows, long token, long expiry)
			throws SQLException {
		try (HikariDataSource pool = this.server.pool(driver, "&useAffectedRows=" + affectedRows);
				Connection connection = pool.getConnection()) {
			List<LockRow> rows = new ArrayList<>();
			for (String key : List.of("a", "b", "c")) {
				execute(connection, "INSERT INTO distributed_lock VALUES ('" + key + "', 'H', 'x', 'y', 7, "
						+ (key.equals("b") ? token + ", " + expiry : "7, 9") + ", 0)");
				LockRow expired = new LockRow(key, "H", "x", "y", 7, 7, 9, 0);
				expired.begin(100, new Rules("y", 1, 1, false));
				rows.add(expired);
			}
			LockTables tables = new LockTables(Dialect.MYSQL, new TableNames(TableNames.DEFAULT), false);
			assertThatExceptionOfType(SQLException.class).isThrownBy(() -> tables.write(connection, rows, 10))
				.matches((ex) -> "40001".equals(ex.getSQLState()));
			assertThat(MariaDbServer.lockedKeys(pool)).contains("b");
		}
	}

	/** Repetitions exclude the round trips with which the pool validates connections. */
	private Map<String, Integer> fewestRoundTrips(TcpProxy proxy, JdbcLockStore store, JdbcLockStore other, int count) {
		Map<String, Integer> fewest = new LinkedHashMap<>();
		for (int i = 0; i < 3; i++) {
			roundTrips(proxy, store, other, count).forEach((name, each) -> fewest.merge(name, each, Math::min));
		}
		return fewest;
	}

	/** Sends batches that together insert, update and delete rows of all tables. */
	private Map<String, Integer> roundTrips(TcpProxy proxy, JdbcLockStore store, JdbcLockStore other, int count) {
		Map<String, Integer> counts = new LinkedHashMap<>();
		for (boolean fair : List.of(false, true)) {
			List<LockKey> keys = keys(count);
			// A held lock keeps the batch off the fast path.
			expect(Granted.class, keys.subList(0, 1), (key) -> store.acquire(acquire(key, this.holder)));
			counts.put("acquire", during(proxy,
					() -> assertThat(store.acquireEach(keys.stream().map((key) -> acquire(key, this.holder)).toList()))
						.allMatch((reply) -> Commands.get(reply) instanceof Granted)));
			expect(Refused.class, keys,
					(key) -> fair
							? other.acquireInOrder(List.of(acquire(key, this.waiter))).thenApply((all) -> all.get(0))
							: other.acquireOrEnqueue(acquire(key, this.waiter)));
			assertThat(Commands.get(store.renew(renewals(keys)))).containsOnly(RenewReply.RENEWED);
			counts.put(fair ? "hand over to callers" : "hand over to instances",
					during(proxy, () -> assertThat(store.releaseEach(keys.stream().map(this::release).toList()))
						.allMatch((reply) -> Commands.get(reply).equals(new Released(true)))));
			expect(Granted.class, keys, (key) -> other.acquireOrEnqueue(acquire(key, this.waiter)));
		}
		List<LockKey> keys = keys(count);
		expect(Granted.class, keys, (key) -> store.acquireShared(permit(key, this.holder)));
		counts.put("renew permits", during(proxy,
				() -> assertThat(Commands.get(store.renewShared(renewals(keys)))).containsOnly(RenewReply.RENEWED)));
		expect(Released.class, keys, (key) -> store.releaseShared(release(key)));
		return counts;
	}

	private static int during(TcpProxy proxy, Runnable commands) {
		int before = proxy.roundTrips();
		commands.run();
		return proxy.roundTrips() - before;
	}

	private static void expect(Class<?> reply, List<LockKey> keys, Function<LockKey, CompletionStage<?>> command) {
		assertThat(keys.stream().map(command).toList()).allMatch((each) -> reply.isInstance(Commands.get(each)));
	}

	/** Returns new keys of nearly the maximum length. */
	private static List<LockKey> keys(int count) {
		String name = AttemptId.random() + "x".repeat(LockKey.MAX_ID_LENGTH - 50);
		return IntStream.range(0, count).mapToObj((i) -> LockKey.of("stock", name, i)).toList();
	}

	private static AcquireCommand acquire(LockKey key, AttemptId attempt) {
		return new AcquireCommand(key, attempt, TTL, 1, false, Commands.TTL);
	}

	private static SharedAcquireCommand permit(LockKey key, AttemptId attempt) {
		return new SharedAcquireCommand(key, attempt, PERMITS, TTL, false, Commands.TTL);
	}

	private ReleaseCommand release(LockKey key) {
		return new ReleaseCommand(key, this.holder, Duration.ZERO, Commands.TTL);
	}

	private List<RenewCommand> renewals(List<LockKey> keys) {
		return keys.stream().map((key) -> new RenewCommand(key, this.holder, TTL, Commands.TTL)).toList();
	}

	private HikariDataSource behind(TcpProxy proxy, HikariDataSource direct) {
		HikariDataSource proxied = new HikariDataSource();
		proxied.setJdbcUrl(direct.getJdbcUrl().replace(":" + this.server.port(), ":" + proxy.port()));
		proxied.setMaximumPoolSize(1);
		return proxied;
	}

	/** A second thread could split a batch while the previous one still has a key. */
	private static Commands sequential(DataSource source) {
		return new Commands(JdbcLockStore.builder(source).parallelism(1).queueEntryTtl(TTL).reservation(TTL).build());
	}

	private static Commands commands(DataSource source) {
		return new Commands(JdbcLockStore.builder(source).queueEntryTtl(TTL).reservation(TTL).build());
	}

	private static void execute(Connection connection, String sql) throws SQLException {
		try (Statement statement = connection.createStatement()) {
			statement.execute(sql);
		}
	}

}
