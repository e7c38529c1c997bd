package io.distributedlock.application.pool;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.jdbc.server.PostgresServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Two instances whose pools have no auto-commit, so that what the pool has set on a
 * connection stands in an open transaction when it is borrowed. Another schema has tables
 * of locks too.
 */
@Tag("all")
class PoolWithoutAutoCommitTests {

	private static final int LOCKS = 20;

	private static final AtomicInteger NUMBER = new AtomicInteger();

	private static PostgresServer server;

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
	void database() {
		String name = "shop" + NUMBER.incrementAndGet();
		server.query("CREATE DATABASE " + name);
		this.url = server.url().replace("/postgres?", "/" + name + "?");
	}

	@AfterEach
	void noDatabase() {
		server.query("DROP DATABASE " + this.url.replaceAll(".*/|\\?.*", "") + " WITH (FORCE)");
	}

	@ParameterizedTest
	@ValueSource(strings = { "schema=shop", "connection-init-sql=SET search_path TO shop",
			"schema=shop;transaction-isolation=TRANSACTION_REPEATABLE_READ" })
	void nobodyGetsALockThatTheOtherInstanceHolds(String pool) throws Exception {
		execute("CREATE SCHEMA shop", "CREATE TABLE shop.stock (amount INT)", "INSERT INTO shop.stock VALUES (7)");
		execute(statements("distributed_lock"));
		execute(statements("shop.distributed_lock"));
		try (ConfigurableApplicationContext one = run(pool); ConfigurableApplicationContext two = run(pool)) {
			List<Lease> held = new ArrayList<>();
			for (int i = 0; i < LOCKS; i++) {
				held.add(one.getBean(LockTemplate.class).acquire(LockRequest.of("stock", i)));
			}
			LockTemplate locks = two.getBean(LockTemplate.class);
			long granted = IntStream.range(0, 8 * LOCKS)
				.parallel()
				.filter((i) -> locks.tryAcquire(LockRequest.of("stock", i % LOCKS).withWaitTime(Duration.ZERO))
					.isPresent())
				.count();
			assertThat(granted).isZero();
			assertThat(schemas(one)).containsExactly("shop");
			assertThat(schemas(two)).containsExactly("shop");
			assertThat(two.getBean(JdbcTemplate.class).queryForObject("SELECT amount FROM stock", Integer.class))
				.isEqualTo(7);
			held.forEach(Lease::assertHeld);
			held.forEach(Lease::close);
		}
	}

	@Test
	void theTablesAreMadeInTheSchemaOfThePool() throws Exception {
		execute("CREATE SCHEMA shop");
		try (ConfigurableApplicationContext one = run("schema=shop")) {
			try (Lease lease = one.getBean(LockTemplate.class).acquire(LockRequest.of("stock", 1))) {
				lease.assertHeld();
			}
			assertThat(tables(one)).containsExactly("shop.distributed_lock", "shop.distributed_lock_claim",
					"shop.distributed_lock_waiter");
		}
	}

	/**
	 * JPA has asked the first connection for the kind of the database before, and
	 * HikariCP has rolled it back then.
	 */
	@Test
	void theTablesAreFoundAlthoughAConnectionHasLostItsSchema() throws Exception {
		execute("CREATE SCHEMA shop");
		execute(statements("shop.distributed_lock"));
		try (ConfigurableApplicationContext one = run("schema=shop", "never");
				Lease lease = one.getBean(LockTemplate.class).acquire(LockRequest.of("stock", 1))) {
			lease.assertHeld();
		}
	}

	@Test
	void whoMayNotMakeTablesCanUseThoseThatAreThere() throws Exception {
		execute(statements("distributed_lock"));
		server.query("CREATE ROLE clerk LOGIN");
		execute("REVOKE CREATE ON SCHEMA public FROM PUBLIC", "GRANT ALL ON ALL TABLES IN SCHEMA public TO clerk");
		String owner = this.url;
		this.url = owner.replace("user=postgres", "user=clerk");
		try (ConfigurableApplicationContext one = run("maximum-pool-size=5");
				Lease lease = one.getBean(LockTemplate.class).acquire(LockRequest.of("stock", 1))) {
			lease.assertHeld();
		}
		finally {
			this.url = owner;
			execute("DROP OWNED BY clerk", "DROP ROLE clerk");
		}
	}

	private ConfigurableApplicationContext run(String pool) {
		return run(pool, "always");
	}

	private ConfigurableApplicationContext run(String pool, String initialize) {
		List<String> settings = new ArrayList<>(
				List.of("--spring.datasource.url=" + this.url, "--spring.datasource.hikari.auto-commit=false",
						"--distributed-lock.jdbc.initialize-schema=" + initialize,
						"--distributed-lock.redis.enabled=false", "--spring.main.web-application-type=none",
						"--spring.main.banner-mode=off", "--spring.jmx.enabled=false"));
		Stream.of(pool.split(";")).forEach((setting) -> settings.add("--spring.datasource.hikari." + setting));
		return new SpringApplicationBuilder(Application.class).run(settings.toArray(String[]::new));
	}

	private String[] statements(String table) {
		return JdbcLockStore.schemaStatements(server.dataSource(), table).toArray(String[]::new);
	}

	private void execute(String... statements) throws SQLException {
		org.postgresql.ds.PGSimpleDataSource source = new org.postgresql.ds.PGSimpleDataSource();
		source.setUrl(this.url);
		try (Connection connection = source.getConnection(); Statement statement = connection.createStatement()) {
			for (String sql : statements) {
				statement.execute(sql);
			}
		}
	}

	/** What the application's own connections see. */
	private static Set<String> schemas(ConfigurableApplicationContext application) throws SQLException {
		DataSource pool = application.getBean(DataSource.class);
		Set<String> schemas = new TreeSet<>();
		List<Connection> all = new ArrayList<>();
		for (int i = 0; i < 5; i++) {
			all.add(pool.getConnection());
		}
		for (Connection connection : all) {
			try (connection;
					Statement statement = connection.createStatement();
					ResultSet result = statement.executeQuery("SHOW search_path")) {
				result.next();
				schemas.add(result.getString(1));
				connection.commit();
			}
		}
		return schemas;
	}

	private static List<String> tables(ConfigurableApplicationContext application) {
		return application.getBean(JdbcTemplate.class)
			.queryForList("SELECT schemaname || '.' || tablename FROM pg_tables WHERE tablename LIKE 'distributed%'"
					+ " ORDER BY 1", String.class);
	}

	/**
	 * An application with everything that Spring Boot configures by itself.
	 */
	@SpringBootConfiguration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	static class Application {

	}

}
