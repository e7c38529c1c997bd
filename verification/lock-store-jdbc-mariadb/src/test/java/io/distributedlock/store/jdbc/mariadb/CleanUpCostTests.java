package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.store.jdbc.sql.CleanUp;
import io.distributedlock.store.jdbc.sql.LockTables;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The clean-up finishes, and its cost to the application is bounded (rule D38).
 */
@Tag("all")
class CleanUpCostTests {

	private static final String OLD_LOCK = "('old:%05d', 'F', NULL, NULL, 0, 1, 1, 0)";

	private static final String OLD_SHARE = "('old:%05d', 'a', 'jvm', 'R', 'H', 0, 1, 1, 0)";

	private static final String OLD_WAITER = "('old:%05d', 'jvm', 'a', 1, 1)";

	private final List<AutoCloseable> resources = new ArrayList<>();

	private HikariDataSource pool;

	private Dialect dialect;

	@AfterEach
	void close() throws Exception {
		for (int i = this.resources.size() - 1; i >= 0; i--) {
			this.resources.get(i).close();
		}
	}

	@Test
	@Tag("gate")
	void usesOneConnectionForAtMostHalfOfTheTimeAndOneTransactionPer256Rows() throws Exception {
		connect("mysql");
		insert("distributed_lock", OLD_LOCK, 1000);
		List<Long> borrowedAt = new ArrayList<>();
		List<Long> returnedAt = new ArrayList<>();
		List<Long> rowsPerDelete = new ArrayList<>();
		DataSource observed = Proxies.connections(this.pool, (connection, method, arguments) -> {
			if (borrowedAt.size() == returnedAt.size()) {
				borrowedAt.add(System.nanoTime());
			}
			if (method.getName().equals("close")) {
				returnedAt.add(System.nanoTime());
			}
			if (method.getName().equals("prepareStatement") && arguments[0].toString().startsWith("DELETE")) {
				assertThat(this.pool.getHikariPoolMXBean().getActiveConnections()).isOne();
				rowsPerDelete.add(arguments[0].toString().chars().filter((c) -> c == '?').count() - 2);
			}
			return method.invoke(connection, arguments);
		});
		assertThat(cleanUp(observed).cleanUp()).isEqualTo(1000);
		assertThat(rowsPerDelete).containsExactly(256L, 256L, 256L, 256L);
		for (int next = borrowedAt.size() - 3; next < borrowedAt.size(); next++) {
			assertThat(borrowedAt.get(next) - returnedAt.get(next - 1)).as("The pause after a transaction")
				.isGreaterThanOrEqualTo(returnedAt.get(next - 1) - borrowedAt.get(next - 1));
		}
	}

	@Test
	@Tag("gate")
	void skipsLockedRowsAndContinues() throws Exception {
		skipsLockedRowsAndContinues("mariadb");
	}

	/** On a small table, a delete without an index hint would visit the locked row. */
	@ParameterizedTest
	@ValueSource(strings = { "mysql", "postgresql", "mariadb&sessionVariables=sql_safe_updates=1" })
	void skipsLockedRowsAndContinues(String driver) throws Exception {
		connect(driver);
		insert("distributed_lock", OLD_LOCK, 300);
		insert("distributed_lock_claim", OLD_SHARE, 300);
		insert("distributed_lock_waiter", OLD_WAITER, 300);
		try (Connection other = DriverManager.getConnection(this.pool.getJdbcUrl())) {
			other.setAutoCommit(false);
			Pool.run(other, "SELECT 1 FROM distributed_lock WHERE lock_key = 'old:00001' FOR UPDATE");
			Pool.run(other,
					"SELECT 1 FROM distributed_lock_claim WHERE lock_key = 'old:00002' AND attempt = 'a' FOR UPDATE");
			Pool.run(other,
					"SELECT 1 FROM distributed_lock_waiter WHERE lock_key = 'old:00003' AND instance = 'jvm' FOR UPDATE");
			assertThat(cleanUp(this.pool).cleanUp()).isEqualTo(297);
		}
		assertThat(run("SELECT COUNT(*) FROM distributed_lock WHERE lock_key <= 'old:00003'")).isEqualTo("3");
	}

	@Test
	@Tag("gate")
	void keepsALockThatWasAcquiredAfterTheSearch() throws Exception {
		connect("mariadb");
		insert("distributed_lock", OLD_LOCK, 3);
		try (Commands commands = new Commands(JdbcLockStore.builder(this.pool).build())) {
			LockKey key = LockKey.of("old", "00001");
			DataSource source = before(this.pool, "SKIP LOCKED",
					() -> assertThat(commands.acquire(key, AttemptId.random())).isInstanceOf(Granted.class));
			assertThat(cleanUp(source).cleanUp()).isEqualTo(2);
			assertThat(MariaDbServer.lockedKeys(this.pool)).containsExactly(key.id());
		}
	}

	/** With REPEATABLE READ, the query would lock the gap of a row that is gone. */
	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql", "postgresql" })
	void openTransactionDoesNotBlockOtherKeys(String driver) throws Exception {
		connect(driver);
		insert("distributed_lock", OLD_LOCK, 200);
		try (Commands commands = new Commands(JdbcLockStore.builder(this.pool).build())) {
			commands.acquire(LockKey.of("first"), AttemptId.random());
			List<Object> replies = new ArrayList<>();
			DataSource source = before(
					before(this.pool, "SKIP LOCKED",
							() -> run("DELETE FROM distributed_lock WHERE lock_key = 'old:00001'")),
					"DELETE", () -> List.of("00001", "00002x")
						.forEach((id) -> replies.add(commands.acquire(LockKey.of("old", id), AttemptId.random()))));
			cleanUp(source).cleanUp();
			assertThat(replies).hasSize(2).hasOnlyElementsOfType(Granted.class);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql", "postgresql" })
	void continuesAfterAnotherInstanceHasDeletedTheSameRows(String driver) throws Exception {
		connect(driver);
		insert("distributed_lock", OLD_LOCK, 25_000);
		DataSource source = before(this.pool, "SKIP LOCKED",
				() -> run("DELETE FROM distributed_lock WHERE lock_key <= 'old:01000'"));
		assertThat(cleanUp(source).cleanUp()).isEqualTo(24_000);
	}

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "postgresql" })
	void endsIfAllRowsAreLocked(String driver) throws Exception {
		connect(driver);
		insert("distributed_lock", OLD_LOCK, 11_000);
		try (Connection other = DriverManager.getConnection(this.pool.getJdbcUrl())) {
			other.setAutoCommit(false);
			Pool.run(other, "UPDATE distributed_lock SET waited = 1");
			CleanUp cleanUp = cleanUp(this.pool);
			await().atMost(Duration.ofMinutes(1)).until(() -> cleanUp.cleanUp() == 0);
		}
	}

	@Test
	void stopsAfterTheCurrentTransactionWhenTheStoreIsSuspended() throws Exception {
		connect("mariadb");
		insert("distributed_lock", OLD_LOCK, 1024);
		List<CleanUp> running = new ArrayList<>();
		running.add(cleanUp(before(this.pool, "DELETE", () -> running.get(0).setSuspended(true))));
		assertThat(running.get(0).cleanUp()).isEqualTo(256);
	}

	@ParameterizedTest
	@ValueSource(strings = { "mysql", "postgresql" })
	void passesTheFirewallOfDruid(String driver) throws Exception {
		connect(driver);
		DruidDataSource druid = new DruidDataSource();
		this.resources.add(druid);
		druid.setUrl(this.pool.getJdbcUrl());
		druid.setFilters("stat,wall");
		assertStoreEmptiesAllTables(druid);
	}

	@Test
	void worksThroughShardingSphere() throws Exception {
		connect("mysql");
		DataSource source = Pool.SHARDING_SPHERE.open(this.pool.getJdbcUrl(), "SELECT 1");
		this.resources.add(() -> Pool.close(source));
		assertStoreEmptiesAllTables(source);
	}

	private void assertStoreEmptiesAllTables(DataSource source) throws SQLException {
		insert("distributed_lock", OLD_LOCK, 300);
		insert("distributed_lock_claim", OLD_SHARE, 300);
		insert("distributed_lock_waiter", OLD_WAITER, 300);
		this.resources.add(JdbcLockStore.builder(source).cleanUpAfter(Duration.ofSeconds(1)).build());
		for (String table : List.of("distributed_lock", "distributed_lock_claim", "distributed_lock_waiter")) {
			await(table).atMost(Duration.ofMinutes(1)).until(() -> run("SELECT COUNT(*) FROM " + table).equals("0"));
		}
	}

	private void connect(String setup) throws SQLException {
		String driver = setup.split("&")[0];
		this.dialect = Dialect.of(driver);
		if (!driver.equals("postgresql")) {
			this.pool = MariaDbServer.shared().pool(driver, setup.substring(driver.length()));
			this.resources.add(this.pool);
			return;
		}
		PostgresServer postgres = PostgresServer.start((builder) -> builder.setServerConfig("fsync", "off"));
		this.pool = new HikariDataSource();
		this.resources.addAll(List.of(postgres, this.pool));
		this.pool.setJdbcUrl(postgres.url());
		for (String sql : JdbcLockStore.schemaStatements(this.pool, TableNames.DEFAULT)) {
			run(sql);
		}
	}

	private CleanUp cleanUp(DataSource source) throws SQLException {
		Sessions sessions = new Sessions(source, this.dialect, "test");
		try (Connection connection = this.pool.getConnection()) {
			sessions.learn(connection);
		}
		CleanUp cleanUp = new CleanUp(sessions, new LockTables(this.dialect, new TableNames(TableNames.DEFAULT), false),
				Duration.ofHours(1), Commands.TIMEOUT, "test");
		this.resources.add(cleanUp);
		return cleanUp;
	}

	/** Runs an action before the first statement that contains the text. */
	private static DataSource before(DataSource source, String text, Executable action) {
		AtomicBoolean done = new AtomicBoolean();
		return Proxies.connections(source, (connection, method, arguments) -> {
			if (method.getName().equals("prepareStatement") && arguments[0].toString().contains(text)
					&& !done.getAndSet(true)) {
				action.execute();
			}
			return method.invoke(connection, arguments);
		});
	}

	private void insert(String table, String row, int count) throws SQLException {
		run("INSERT INTO " + table + " VALUES "
				+ IntStream.rangeClosed(1, count).mapToObj(row::formatted).collect(Collectors.joining(", ")));
	}

	private String run(String sql) throws SQLException {
		try (Connection connection = this.pool.getConnection()) {
			return Pool.run(connection, sql);
		}
	}

}
