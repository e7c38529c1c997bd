package io.distributedlock.store.jdbc;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

/**
 * What a pool, or a wrapper around it, has set on a connection stands in an open
 * transaction if the pool has no auto-commit. It has to survive, for the locks and for
 * the application. There are tables of locks in both schemas, so that whoever looks into
 * the wrong one finds every lock free.
 */
@Tag("gate")
class BorrowedConnectionsTests {

	private static final AtomicInteger NUMBER = new AtomicInteger();

	private static PostgresServer server;

	private final List<AutoCloseable> open = new ArrayList<>();

	private String url;

	@BeforeAll
	static void start() {
		server = PostgresServer.start();
	}

	@AfterAll
	static void stop() {
		server.close();
	}

	@BeforeEach
	void tablesInBothSchemas() {
		String database = "borrowed" + NUMBER.incrementAndGet();
		server.query("CREATE DATABASE " + database);
		this.url = server.url().replace("/postgres?", "/" + database + "?");
		try (HikariDataSource plain = Databases.pool(this.url, 1)) {
			Databases.execute(plain, "CREATE SCHEMA shop", "DROP ROLE IF EXISTS clerk", "CREATE ROLE clerk",
					"GRANT ALL ON SCHEMA shop, public TO clerk",
					"ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO clerk");
			Databases.initialize(plain);
			Databases.initialize(plain, "shop.distributed_lock");
		}
	}

	@AfterEach
	void close() throws Exception {
		for (int i = this.open.size() - 1; i >= 0; i--) {
			this.open.get(i).close();
		}
		server.query("DROP DATABASE " + this.url.replaceAll(".*/|\\?.*", "") + " WITH (FORCE)");
		server.query("DROP ROLE clerk");
	}

	static Stream<Arguments> sources() {
		UnaryOperator<DataSource> plain = UnaryOperator.identity();
		return Stream.of(source("schema", (pool) -> pool.setSchema("shop"), plain),
				source("statement at the start", (pool) -> pool.setConnectionInitSql("SET search_path TO shop"), plain),
				source("schema and isolation", (pool) -> {
					pool.setSchema("shop");
					pool.setTransactionIsolation("TRANSACTION_REPEATABLE_READ");
				}, plain), source("role, time zone and serializable", (pool) -> {
					pool.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
					pool.setConnectionInitSql("SET ROLE clerk; SET TIME ZONE 'Asia/Tokyo'; SET search_path TO shop");
				}, plain),
				source("schema behind a lazy proxy", (pool) -> pool.setSchema("shop"),
						LazyConnectionDataSourceProxy::new),
				source("schema and isolation behind a lazy proxy", (pool) -> {
					pool.setSchema("shop");
					pool.setTransactionIsolation("TRANSACTION_REPEATABLE_READ");
				}, LazyConnectionDataSourceProxy::new), source("wrapper that sets it each time", (pool) -> {
				}, SettingDataSource::new));
	}

	private static Arguments source(String name, Consumer<HikariConfig> settings, UnaryOperator<DataSource> wrapper) {
		return Arguments.argumentSet(name, settings, wrapper);
	}

	@ParameterizedTest
	@MethodSource("sources")
	void keepWhatThePoolHasSetForTheLocksAndForTheApplication(Consumer<HikariConfig> settings,
			UnaryOperator<DataSource> wrapper) throws SQLException {
		DataSource one = wrapper.apply(pool(settings));
		DataSource two = wrapper.apply(pool(settings));
		Set<String> before = states(wrapper.apply(pool(settings)));
		StoreFixture holder = store(one);
		StoreFixture other = store(two);
		List<AttemptId> holding = new ArrayList<>();
		for (int i = 0; i < 20; i++) {
			AttemptId attempt = AttemptId.random();
			assertThat(holder.acquire(LockKey.of("stock", i), attempt)).isInstanceOf(Granted.class);
			holding.add(attempt);
		}
		for (int i = 0; i < 20; i++) {
			assertThat(other.acquire(LockKey.of("stock", i), AttemptId.random())).isInstanceOf(Refused.class);
			other.release(LockKey.of("stock", i), AttemptId.random());
		}
		assertThat(server(one, "SELECT count(*) FROM shop.distributed_lock")).containsExactly("20");
		assertThat(server(one, "SELECT count(*) FROM public.distributed_lock")).containsExactly("0");
		assertThat(states(one)).isEqualTo(before).hasSize(1);
		assertThat(states(two)).isEqualTo(before);
	}

	@Test
	@Tag("long")
	void ofAnApplicationThatHasLostTheSchemaItselfLeadToTheSameLocks() throws SQLException {
		HikariDataSource one = pool((pool) -> pool.setSchema("shop"));
		HikariDataSource two = pool((pool) -> pool.setSchema("shop"));
		StoreFixture holder = store(one);
		StoreFixture other = store(two);
		// As a failed transaction does.
		forAll(two, Connection::rollback);
		forAll(two, (connection) -> {
			try (Statement statement = connection.createStatement()) {
				statement.execute("SET search_path TO public");
				connection.commit();
			}
		});
		for (int i = 0; i < 20; i++) {
			assertThat(holder.acquire(LockKey.of("stock", i), AttemptId.random())).isInstanceOf(Granted.class);
			assertThat(other.acquire(LockKey.of("stock", i), AttemptId.random())).isInstanceOf(Refused.class);
		}
	}

	@Test
	void thatHaveAllLostTheSchemaFailTheStartupUntilTheTableIsQualified() throws SQLException {
		StoreFixture holder = store(pool((pool) -> pool.setSchema("shop")));
		assertThat(holder.acquire(LockKey.of("stock"), AttemptId.random())).isInstanceOf(Granted.class);
		HikariDataSource lost = pool((pool) -> pool.setSchema("shop"));
		forAll(lost, Connection::rollback);
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> StoreFixture.of(lost))
			.withMessageContaining("distributed-lock.jdbc.table")
			.withMessageEndingWith("public.distributed_lock or shop.distributed_lock");
		StoreFixture other = new StoreFixture(StoreFixture.builder(lost).table("shop.distributed_lock").build());
		this.open.add(other);
		assertThat(other.acquire(LockKey.of("stock"), AttemptId.random())).isInstanceOf(Refused.class);
	}

	@ParameterizedTest
	@CsvSource({ "DEFAULT, public", "shop, shop" })
	@Tag("long")
	void ofAPoolThatSetsNoSchemaUseTheSearchPathOfTheServer(String searchPath, String schema) throws SQLException {
		server.query("ALTER DATABASE " + this.url.replaceAll(".*/|\\?.*", "") + " SET search_path TO " + searchPath);
		StoreFixture holder = store(pool((pool) -> pool.setSchema(schema)));
		assertThat(holder.acquire(LockKey.of("stock"), AttemptId.random())).isInstanceOf(Granted.class);
		HikariDataSource plain = pool((pool) -> pool.setMaximumPoolSize(4));
		forAll(plain, Connection::rollback);
		assertThat(store(plain).acquire(LockKey.of("stock"), AttemptId.random())).isInstanceOf(Refused.class);
	}

	@ParameterizedTest
	@ValueSource(strings = { "SET TIME ZONE 'UTC'", "SELECT set_config('TimeZone', 'UTC', false)", "SET ROLE clerk",
			"SET search_path TO public, shop", "SET application_name = 'shop'; SELECT current_database();" })
	@Tag("long")
	void ofAPoolWhoseStatementSelectsNoOtherSchemaStart(String statement) throws SQLException {
		HikariDataSource pool = pool((settings) -> settings.setConnectionInitSql(statement));
		forAll(pool, Connection::rollback);
		assertThat(store(pool).acquire(LockKey.of("stock"), AttemptId.random())).isInstanceOf(Granted.class);
		assertThat(server(pool, "SELECT count(*) FROM public.distributed_lock")).containsExactly("1");
	}

	@ParameterizedTest
	@ValueSource(strings = { "SET search_path TO SHOP, public", "SET SCHEMA 'shop'",
			"SELECT set_config('search_path', 'shop', false)", "SELECT * FROM public.prepare_session()",
			"SET TIME ZONE 'UTC'; DO $$ BEGIN PERFORM prepare_session(); END $$" })
	@Tag("long")
	void thatHaveLostTheSchemaOfAStatementFailTheStartup(String statement) throws SQLException {
		try (HikariDataSource plain = Databases.pool(this.url, 1)) {
			Databases.execute(plain, "CREATE FUNCTION prepare_session() RETURNS TEXT LANGUAGE sql"
					+ " AS $$ SELECT set_config('search_path', 'shop', false) $$");
		}
		HikariDataSource pool = pool((settings) -> settings.setConnectionInitSql(statement));
		forAll(pool, Connection::rollback);
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> StoreFixture.of(pool))
			.withMessageContaining("distributed-lock.jdbc.table");
	}

	@Test
	@Tag("long")
	void ofAnotherPoolFailTheStartupOnlyIfItSelectsTheSchema() throws SQLException {
		assertThat(store(druidAfterRollbacks("SET TIME ZONE 'UTC'")).acquire(LockKey.of("stock"), AttemptId.random()))
			.isInstanceOf(Granted.class);
		DataSource lost = druidAfterRollbacks("SET search_path TO shop");
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> StoreFixture.of(lost))
			.withMessageContaining("distributed-lock.jdbc.table");
	}

	@Test
	@Tag("long")
	void ofAnUnknownPoolFailTheStartupIfTheyHaveNoSchema() throws SQLException {
		HikariDataSource pool = pool((settings) -> settings.setSchema("shop"));
		forAll(pool, Connection::rollback);
		DataSource opaque = new DelegatingDataSource(pool) {
			@Override
			public boolean isWrapperFor(Class<?> type) {
				return false;
			}
		};
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> StoreFixture.of(opaque))
			.withMessageContaining("distributed-lock.jdbc.table");
	}

	private DataSource druidAfterRollbacks(String statement) throws SQLException {
		DruidDataSource pool = new DruidDataSource();
		this.open.add(pool);
		pool.setUrl(this.url);
		pool.setDefaultAutoCommit(false);
		pool.setMaxActive(6);
		pool.setConnectionInitSqls(List.of(statement));
		forAll(pool, (connection) -> {
			// Druid skips the rollback unless it has seen a statement.
			try (Statement query = connection.createStatement()) {
				query.execute("SELECT 1");
			}
			connection.rollback();
		});
		return pool;
	}

	@Test
	@Tag("long")
	void areNotWaitedForAnyMoreWhenTheStoreHasStarted() {
		HikariDataSource pool = pool((one) -> {
			one.setMaximumPoolSize(1);
			one.setConnectionInitSql("SELECT pg_backend_pid()");
		});
		try (HikariDataSource plain = Databases.pool(this.url, 1)) {
			Databases.execute(plain, "DROP SCHEMA shop CASCADE");
		}
		this.open.add(StoreFixture.builder(pool).listen(false).build());
		await().atMost(TestTimes.TIMEOUT.dividedBy(2))
			.until(() -> pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 0
					&& pool.getHikariPoolMXBean().getActiveConnections() == 0);
	}

	@Test
	@Tag("long")
	void findTablesInSeveralSchemas() {
		HikariDataSource pool = pool((path) -> path.setConnectionInitSql("SET search_path TO shop, public"));
		try (HikariDataSource plain = Databases.pool(this.url, 1)) {
			Databases.execute(plain, "DROP TABLE shop.distributed_lock_claim");
		}
		StoreFixture fixture = StoreFixture.of(pool);
		this.open.add(fixture);
		assertThatNoException().isThrownBy(fixture.store::check);
		assertThat(fixture.acquire(LockKey.of("stock"), AttemptId.random())).isInstanceOf(Granted.class);
	}

	private HikariDataSource pool(Consumer<HikariConfig> settings) {
		HikariConfig config = new HikariConfig();
		config.setJdbcUrl(this.url);
		config.setAutoCommit(false);
		config.setMaximumPoolSize(6);
		settings.accept(config);
		HikariDataSource pool = new HikariDataSource(config);
		this.open.add(pool);
		return pool;
	}

	private StoreFixture store(DataSource source) {
		StoreFixture fixture = StoreFixture.of(source);
		this.open.add(fixture);
		assertThat(fixture.store.check()).isEmpty();
		return fixture;
	}

	/** What the application finds on its connections. */
	private static Set<String> states(DataSource source) throws SQLException {
		Set<String> states = new LinkedHashSet<>();
		forAll(source, (connection) -> {
			try (Statement statement = connection.createStatement();
					ResultSet result = statement.executeQuery("SELECT concat_ws(' ', current_setting('search_path'),"
							+ " current_setting('transaction_isolation'), current_user, current_setting('TimeZone'))")) {
				result.next();
				states.add(result.getString(1) + " " + connection.getAutoCommit());
			}
			connection.commit();
		});
		return states;
	}

	private static List<String> server(DataSource source, String sql) throws SQLException {
		try (Connection connection = source.getConnection();
				Statement statement = connection.createStatement();
				ResultSet result = statement.executeQuery(sql)) {
			result.next();
			String value = result.getString(1);
			connection.commit();
			return List.of(value);
		}
	}

	/** All that the store leaves to the application. */
	private static void forAll(DataSource source, Use use) throws SQLException {
		List<Connection> all = new ArrayList<>();
		try {
			for (int i = 0; i < 4; i++) {
				all.add(source.getConnection());
			}
			for (Connection connection : all) {
				use.with(connection);
			}
		}
		finally {
			for (Connection connection : all) {
				connection.close();
			}
		}
	}

	/**
	 * Uses a connection.
	 */
	private interface Use {

		void with(Connection connection) throws SQLException;

	}

	/**
	 * Sets role and schema whenever a connection is borrowed, as applications with many
	 * tenants do.
	 */
	private static final class SettingDataSource extends DelegatingDataSource {

		SettingDataSource(DataSource target) {
			super(target);
		}

		@Override
		public Connection getConnection() throws SQLException {
			Connection connection = super.getConnection();
			try (Statement statement = connection.createStatement()) {
				statement.execute("SET ROLE clerk; SET search_path TO shop");
			}
			return connection;
		}

	}

}
