package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.testsupport.LongQueue;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Locks are exclusive with every driver, URL and pool, and the application gets its
 * connections back as they were (rules D22, D32 and D33). The second host of a URL is a
 * proxy for the first.
 */
@Tag("all")
@Tag("release")
@Isolated("Makes the shared server read-only")
class DriverMatrixTests {

	private static final Duration TTL = Duration.ofSeconds(60);

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private static final List<String> FOR_ALL_POOLS = List.of("postgresql://ONE&defaultRowFetchSize=2", "mysql://ONE",
			"mysql://TWO&autoReconnect=true", "mysql:loadbalance://TWO", "mariadb:sequential://TWO");

	private static final List<String> FOR_HIKARI = List.of("postgresql://ONE",
			"postgresql://ONE&defaultRowFetchSize=1&adaptiveFetch=true&maxResultBuffer=1M",
			"postgresql://ONE&preferQueryMode=simple",
			"postgresql://ONE&autosave=always&reWriteBatchedInserts=true&prepareThreshold=-1",
			"mysql://ONE&compensateOnDuplicateKeyUpdateCounts=true",
			"mysql://ONE&compensateOnDuplicateKeyUpdateCounts=true&useAffectedRows=true", "mysql://ONE&maxRows=1",
			"mysql://ONE&useCursorFetch=true&defaultFetchSize=1",
			"mysql://ONE&useServerPrepStmts=true&cachePrepStmts=true&prepStmtCacheSqlLimit=16384",
			"mysql://ONE&useConfigs=maxPerformance&useLocalTransactionState=true&rewriteBatchedStatements=true",
			"mysql:loadbalance://TWO&loadBalanceAutoCommitStatementThreshold=1", "mysql:replication://TWO",
			"mariadb://ONE", "mariadb://ONE&sessionVariables=sql_select_limit=1",
			"mariadb://ONE&defaultFetchSize=1&useServerPrepStmts=true&useBulkStmts=true", "mariadb:replication://TWO",
			"mariadb://ONE&sessionVariables=sql_safe_updates=1", "mysql://ONE&sessionVariables=sql_safe_updates=1");

	private static PostgresServer postgres;

	private boolean onPostgres;

	private String directUrl;

	@BeforeAll
	static void startPostgres() {
		postgres = PostgresServer.start((builder) -> builder.setServerConfig("fsync", "off"));
	}

	@BeforeAll
	static void createUnsafeTableInAnotherDatabase() {
		MariaDbServer server = MariaDbServer.shared();
		server.execute("CREATE TABLE " + server.newDatabase() + ".distributed_lock (expires_at INT)");
	}

	@AfterAll
	static void stopPostgres() {
		postgres.close();
	}

	static Stream<Arguments> cells() {
		List<Arguments> cells = new ArrayList<>();
		for (Pool pool : List.of(Pool.HIKARI, Pool.HIKARI_WITHOUT_AUTO_COMMIT, Pool.DRUID, Pool.TOMCAT, Pool.DBCP2,
				Pool.C3P0, Pool.AGROAL)) {
			FOR_ALL_POOLS.forEach((url) -> cells.add(Arguments.of(pool, url)));
		}
		FOR_HIKARI.forEach((url) -> cells.add(Arguments.of(Pool.HIKARI, url)));
		Stream.of("mysql://ONE", "mysql://ONE&compensateOnDuplicateKeyUpdateCounts=true")
			.forEach((url) -> cells.add(Arguments.of(Pool.SHARDING_SPHERE, url)));
		return cells.stream();
	}

	@ParameterizedTest(name = "{0} {1}")
	@MethodSource("cells")
	void locksAreExclusiveAndConnectionsKeepTheirState(Pool pool, String template) throws Exception {
		this.onPostgres = template.startsWith("postgresql");
		int port = this.onPostgres ? postgres.port() : MariaDbServer.shared().port();
		String path = createTables();
		try (TcpProxy second = new TcpProxy(port)) {
			String url = "jdbc:" + template.replace("ONE", "127.0.0.1:" + port + path)
				.replace("TWO", "127.0.0.1:" + port + ",127.0.0.1:" + second.port() + path);
			boolean usesBothHosts = url.contains("loadbalance") || url.contains("replication");
			String initSql = this.onPostgres ? "SET TIME ZONE 'Asia/Tokyo'" : "SET time_zone = '+09:00'";
			// With load balancing, the statement would reach only one physical
			// connection.
			DataSource source = pool.open(url, url.contains("loadbalance") ? "SELECT 1" : initSql);
			try {
				exercise(source);
				assertThat(usesBothHosts || second.acceptedConnections() == 0).as("Stays on the first host").isTrue();
			}
			finally {
				Pool.close(source);
			}
		}
	}

	private void exercise(DataSource source) throws Exception {
		Set<String> before = states(source);
		try (JdbcLockStore first = store(source); JdbcLockStore second = store(source)) {
			assertThat(first.check()).allMatch((advice) -> advice.contains("fsync"));
			cleanUp(source);
			competeInBatches(first, second);
			renewAndReleaseInBatches(first);
			competeForPermits(first, second);
			try (LongQueue<JdbcLockStore> queue = new LongQueue<>(
					JdbcLockStore.builder(source).queueEntryTtl(TTL).reservation(TTL).build(), 8)) {
				queue.refresh();
				queue.refresh();
				queue.abandonAllButLast();
			}
			assertThat(states(source)).as("After a normal run").isEqualTo(before);
			assertThat(statesAfterTimeout(source, first, second)).as("After a timeout").isEqualTo(before);
			failWhileReadOnly(first);
			assertThat(states(source)).as("After a read-only phase").isEqualTo(before);
			assertThat(Commands.get(first.acquire(command(LockKey.of("last"), false, TIMEOUT))))
				.isInstanceOf(Granted.class);
		}
	}

	private void cleanUp(DataSource source) throws SQLException {
		Map<String, String> oldRows = Map.of("distributed_lock", "('old:%d', 'F', NULL, NULL, 0, 1, 1, 0)",
				"distributed_lock_waiter", "('old:%d', 'jvm', 'a', 1, 1)", "distributed_lock_claim",
				"('old:%d', 'a', 'jvm', 'R', 'H', 0, 1, 1, 0)");
		try (Connection direct = DriverManager.getConnection(this.directUrl)) {
			for (String table : oldRows.keySet()) {
				Pool.run(direct, "INSERT INTO " + table + " VALUES "
						+ String.join(", ", IntStream.range(0, 50).mapToObj(oldRows.get(table)::formatted).toList()));
			}
			JdbcLockStore store = JdbcLockStore.builder(source).cleanUpAfter(Duration.ofSeconds(1)).build();
			try (store) {
				for (String table : oldRows.keySet()) {
					await(table).pollInterval(Duration.ofMillis(20))
						.atMost(Duration.ofSeconds(20))
						.until(() -> Pool.run(direct, "SELECT COUNT(*) FROM " + table).equals("0"));
				}
			}
		}
	}

	private static void competeInBatches(JdbcLockStore first, JdbcLockStore second) {
		for (int round = 0; round < 8; round++) {
			String name = "batch" + round / 2;
			boolean fullTransaction = round % 4 < 2;
			List<LockKey> keys = IntStream.range(0, 1 + round).mapToObj((i) -> LockKey.of(name, i)).toList();
			List<AcquireCommand> mine = keys.stream().map((key) -> command(key, fullTransaction, TIMEOUT)).toList();
			List<AcquireCommand> yours = keys.stream().map((key) -> command(key, fullTransaction, TIMEOUT)).toList();
			List<CompletionStage<AcquireReply>> myReplies = first.acquireEach(mine);
			List<CompletionStage<AcquireReply>> yourReplies = second.acquireEach(yours);
			for (int i = 0; i < keys.size(); i++) {
				boolean won = Commands.get(myReplies.get(i)) instanceof Granted;
				assertThat(Commands.get(yourReplies.get(i)) instanceof Granted).as("One holder").isNotEqualTo(won);
				AttemptId holder = (won ? mine : yours).get(i).attempt();
				assertThat(Commands.get((won ? first : second)
					.release(new ReleaseCommand(keys.get(i), holder, Duration.ZERO, TIMEOUT))))
					.isInstanceOf(ReleaseReply.Released.class);
			}
		}
	}

	private static void renewAndReleaseInBatches(JdbcLockStore store) {
		List<AcquireCommand> held = IntStream.range(0, 5)
			.mapToObj((i) -> command(LockKey.of("uncontended", i), false, TIMEOUT))
			.toList();
		assertThat(store.acquireEach(held)).map(Commands::get).hasOnlyElementsOfType(Granted.class);
		assertThat(Commands.get(store
			.renew(held.stream().map((each) -> new RenewCommand(each.key(), each.attempt(), TTL, TIMEOUT)).toList())))
			.containsOnly(RenewReply.RENEWED);
		assertThat(store.releaseEach(held.stream()
			.map((each) -> new ReleaseCommand(each.key(), each.attempt(), Duration.ZERO, TIMEOUT))
			.toList())).map(Commands::get).hasOnlyElementsOfType(ReleaseReply.Released.class);
	}

	private static void competeForPermits(JdbcLockStore first, JdbcLockStore second) {
		List<LockKey> keys = IntStream.range(0, 8).mapToObj((i) -> LockKey.of("permits", i)).toList();
		keys.forEach((key) -> Commands.get(first.abandon(new AbandonCommand(key, AttemptId.random(), TIMEOUT))));
		int granted = 0;
		for (int round = 0; round < 3; round++) {
			List<CompletionStage<AcquireReply>> replies = new ArrayList<>();
			for (JdbcLockStore store : List.of(first, second)) {
				keys.forEach((key) -> replies.add(store.acquireShared(
						new SharedAcquireCommand(key, AttemptId.random(), new Share.Permits(3), TTL, false, TIMEOUT))));
			}
			granted += replies.stream().map(Commands::get).filter(Granted.class::isInstance).toList().size();
		}
		assertThat(granted).as("Permits").isEqualTo(3 * keys.size());
	}

	private Set<String> statesAfterTimeout(DataSource source, JdbcLockStore first, JdbcLockStore second)
			throws SQLException {
		try (Connection blocker = DriverManager.getConnection(this.directUrl)) {
			blocker.setAutoCommit(false);
			Pool.run(blocker, "SELECT lock_key FROM distributed_lock FOR UPDATE");
			LockKey key = LockKey.of("batch0", 0);
			Duration timeout = Duration.ofMillis(300);
			List.of(first.acquire(command(key, false, timeout)), second.acquire(command(key, true, timeout)))
				.forEach((reply) -> assertThatExceptionOfType(StoreException.class)
					.isThrownBy(() -> Commands.get(reply)));
			// Waits until the stores have returned their connections.
			return states(source);
		}
	}

	private void failWhileReadOnly(JdbcLockStore store) throws SQLException {
		setReadOnly(true);
		try {
			assertThatExceptionOfType(StoreException.class)
				.isThrownBy(() -> Commands.get(store.acquire(command(LockKey.of("read-only"), true, TIMEOUT))))
				.withMessageContaining("read-only");
		}
		finally {
			setReadOnly(false);
		}
	}

	private void setReadOnly(boolean readOnly) throws SQLException {
		if (!this.onPostgres) {
			MariaDbServer.shared().execute("SET GLOBAL read_only = " + readOnly);
			return;
		}
		String value = readOnly ? "on" : "off";
		postgres.query("ALTER SYSTEM SET default_transaction_read_only = " + value);
		postgres.query("SELECT pg_reload_conf()");
		await().pollInterval(Duration.ofMillis(10))
			.until(() -> postgres.query("SHOW default_transaction_read_only").contains(value));
	}

	private Set<String> states(DataSource source) throws SQLException {
		String query = this.onPostgres
				? "SELECT string_agg(name || '=' || setting, ' ' ORDER BY name) FROM pg_settings"
						+ " WHERE source NOT IN ('default', 'override', 'configuration file')"
				: "SELECT CONCAT_WS(' ', @@transaction_isolation, @@wait_timeout, @@innodb_lock_wait_timeout,"
						+ " @@time_zone, @@autocommit, @@sql_select_limit, LAST_INSERT_ID() <= " + Integer.MAX_VALUE
						+ ")";
		Set<String> states = new TreeSet<>();
		List<Connection> all = new ArrayList<>();
		try {
			while (all.size() < Pool.SIZE) {
				Connection connection = source.getConnection();
				all.add(connection);
				boolean autoCommit = connection.getAutoCommit();
				// Each commit can select another physical connection.
				for (int i = 0; i < 8; i++) {
					// With load balancing, HikariCP itself leaves its timeout of 5 s
					// behind.
					int timeout = (connection.getNetworkTimeout() != 5000) ? connection.getNetworkTimeout() : 0;
					states.add(Pool.run(connection, query) + " " + timeout + " " + autoCommit);
					connection.setAutoCommit(false);
					connection.commit();
					connection.setAutoCommit(autoCommit);
				}
			}
		}
		finally {
			for (Connection connection : all) {
				connection.close();
			}
		}
		return states;
	}

	/** Returns the part of the URL that follows the hosts. */
	private String createTables() throws SQLException {
		if (this.onPostgres) {
			postgres.query("DROP TABLE IF EXISTS distributed_lock, distributed_lock_waiter, distributed_lock_claim");
			this.directUrl = postgres.url();
		}
		else {
			this.directUrl = MariaDbServer.shared().url("mariadb", MariaDbServer.shared().newDatabase());
		}
		try (HikariDataSource direct = new HikariDataSource()) {
			direct.setJdbcUrl(this.directUrl);
			direct.setMaximumPoolSize(1);
			List<String> statements = JdbcLockStore.schemaStatements(direct, "distributed_lock");
			try (Connection connection = direct.getConnection()) {
				for (String sql : statements) {
					Pool.run(connection, sql);
				}
			}
		}
		return this.directUrl.substring(this.directUrl.lastIndexOf('/'));
	}

	private static JdbcLockStore store(DataSource source) {
		return JdbcLockStore.builder(source).commandTimeout(TIMEOUT).build();
	}

	private static AcquireCommand command(LockKey key, boolean fullTransaction, Duration timeout) {
		// A repeated request does not use the fast path.
		return new AcquireCommand(key, AttemptId.random(), TTL, 1, fullTransaction, timeout);
	}

}
