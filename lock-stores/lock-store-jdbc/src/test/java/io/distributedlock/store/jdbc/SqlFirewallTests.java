package io.distributedlock.store.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

import javax.sql.DataSource;

import com.alibaba.druid.pool.DruidDataSource;
import com.alibaba.druid.wall.WallFilter;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.server.PostgresServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Pools that inspect statements, such as Druid with {@code filters=stat,wall}.
 */
@Tag("all")
class SqlFirewallTests {

	private static PostgresServer server;

	private final LockKey key = LockKey.of("stock", AttemptId.random().toString());

	@BeforeAll
	static void start() {
		server = PostgresServer.start();
		Databases.initialize(server.dataSource());
	}

	@AfterAll
	static void stop() {
		server.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "postgresql", "h2" })
	void lockPassesFromHolderToWaiterBehindDruidsFirewall(String database) throws SQLException {
		try (DruidDataSource pool = druid(
				database.equals("h2") ? "jdbc:h2:mem:druid;DB_CLOSE_DELAY=-1" : server.url())) {
			Databases.initialize(pool);
			try (StoreFixture holder = store(pool); StoreFixture waiter = store(pool)) {
				assertThat(holder.store.check()).allMatch((advice) -> advice.contains("SQL firewall rejects LISTEN"));
				AttemptId held = AttemptId.random();
				AttemptId waiting = AttemptId.random();
				assertThat(holder.acquire(this.key, held)).isInstanceOf(Granted.class);
				assertThat(waiter.enqueue(this.key, waiting)).isInstanceOf(Refused.class);
				assertThat(holder.renew(this.key, held)).isEqualTo(RenewReply.RENEWED);
				holder.release(this.key, held);
				await().atMost(Duration.ofSeconds(20)).until(() -> waiter.reserved.contains(waiting));
				assertThat(waiter.enqueue(this.key, waiting)).isInstanceOf(Granted.class);
			}
		}
	}

	@Test
	void statementThatDruidRejectsIsReportedAsRejected() throws SQLException {
		try (DruidDataSource pool = druid(server.url())) {
			pool.init();
			pool.unwrap(WallFilter.class).getConfig().setInsertAllow(false);
			try (StoreFixture fixture = store(pool)) {
				assertRejected(fixture.store::check, "insert not allow");
				assertRejected(() -> fixture.acquire(this.key, AttemptId.random()), "insert not allow");
			}
		}
	}

	@Test
	void unknownErrorWhileSettingUpAWorkingConnectionIsReportedAsRejected() {
		try (JdbcLockStore store = JdbcLockStore.builder(failingSetUp(false)).build()) {
			assertRejected(store::check, "rule 7");
		}
	}

	@Test
	void unknownErrorWhileSettingUpADeadConnectionRemainsAnOutage() {
		try (JdbcLockStore store = JdbcLockStore.builder(failingSetUp(true)).build()) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(store::check)
				.withMessageContaining("No database connection")
				.matches(StoreException::isRetryable);
		}
	}

	private static void assertRejected(Runnable command, String reason) {
		assertThatExceptionOfType(StoreException.class).isThrownBy(command::run)
			.withMessageContainingAll("was rejected", "@LockDataSource", reason)
			.withMessageNotContaining("No database connection")
			.matches((ex) -> !ex.isRetryable() && !ex.mayHaveExecuted());
	}

	/** Fails the statement that sets the isolation, without a SQL state. */
	private static DataSource failingSetUp(boolean closeConnection) {
		return Proxies.connections(server.dataSource(), (connection, method, arguments) -> switch (method.getName()) {
			case "getTransactionIsolation" -> Connection.TRANSACTION_SERIALIZABLE;
			case "createStatement" -> Proxies.of(Statement.class, (called, values) -> {
				if (!called.getName().equals("execute")) {
					return null;
				}
				if (closeConnection) {
					connection.close();
				}
				throw new SQLException("Blocked by rule 7");
			});
			default -> method.invoke(connection, arguments);
		});
	}

	private static StoreFixture store(DataSource pool) {
		return new StoreFixture(StoreFixture.builder(pool)
			.commandTimeout(StoreFixture.TIMEOUT)
			.queueEntryTtl(Duration.ofMinutes(1))
			.build());
	}

	private static DruidDataSource druid(String url) throws SQLException {
		DruidDataSource pool = new DruidDataSource();
		pool.setUrl(url);
		pool.setFilters("stat,wall");
		pool.setTestWhileIdle(false);
		return pool;
	}

}
