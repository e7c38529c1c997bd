package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;

import com.alibaba.druid.pool.DruidDataSource;
import com.alibaba.druid.wall.WallFilter;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.testsupport.LongQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The store on a Druid pool with {@code filters=stat,wall}.
 */
@Tag("all")
class DruidTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void firewallRejectsNoStatementOfTheStore(String driver) throws SQLException {
		try (DruidDataSource pool = pool(driver); Commands holder = commands(pool); Commands waiter = commands(pool)) {
			assertThat(holder.store.check()).isEmpty();
			LockKey key = LockKey.of("stock", 1);
			AttemptId held = AttemptId.random();
			AttemptId waiting = AttemptId.random();
			assertThat(holder.acquire(key, held)).isInstanceOf(Granted.class);
			assertThat(waiter.enqueue(key, waiting)).isInstanceOf(Refused.class);
			// The poller and the clean-up only log their failures.
			await().atMost(Duration.ofSeconds(20))
				.until(() -> hasRun(pool, "UNION ALL") && hasRun(pool, "SELECT attempt") && hasRun(pool, "NOT EXISTS"));
			AttemptId last = AttemptId.random();
			assertThat(holder.enqueue(key, last)).isInstanceOf(Refused.class);
			assertThat(Commands.get(holder.store.acquireOrEnqueue(Commands.repeated(key, last))))
				.isInstanceOf(Refused.class);
			assertThat(holder.renew(key, held)).isEqualTo(RenewReply.RENEWED);
			Commands.get(holder.store.abandon(new AbandonCommand(key, last, TIMEOUT)));
			holder.release(key, held);
			assertThat(waiter.enqueue(key, waiting)).isInstanceOf(Granted.class);
			waiter.release(key, waiting);
			assertThat(List.of("SELECT g.k", "_waiter SET expires_at", "HAVING", "lock_key = g.k WHERE instance"))
				.allMatch((text) -> hasRun(pool, text));
			List<AcquireCommand> batch = List.of(Commands.command(LockKey.of("stock", 2), held, TIMEOUT),
					Commands.command(LockKey.of("stock", 3), held, TIMEOUT));
			assertThat(holder.store.acquireEach(batch)).allMatch((reply) -> Commands.get(reply) instanceof Granted);
			assertThat(holder
				.renew(batch.stream().map((each) -> new RenewCommand(each.key(), held, Commands.TTL, TIMEOUT))))
				.containsOnly(RenewReply.RENEWED);
			assertThat(holder.acquire(LockKey.of("stock", 4), held)).isInstanceOf(Granted.class);
			assertThat(hasRun(pool, "LAST_INSERT_ID")).isTrue();
			// Repeated acquisitions update both rows in a full transaction.
			assertThat(holder.store.acquireEach(batch)).allMatch((reply) -> Commands.get(reply) instanceof Granted);
			assertThat(hasRun(pool, "CASE lock_key")).isTrue();
			assertThat(pool.unwrap(WallFilter.class).getProvider().getViolationCount()).isZero();
		}
	}

	@Test
	void firewallAcceptsTheStatementsForSeveralQueueEntries() throws SQLException {
		try (DruidDataSource pool = pool("mysql");
				LongQueue<JdbcLockStore> queue = new LongQueue<>(
						JdbcLockStore.builder(pool).queueEntryTtl(Commands.TTL).reservation(Commands.TTL).build(),
						20)) {
			queue.refresh();
			queue.refresh();
			queue.abandonAllButLast();
			assertThat(List.of("VALUES(expires_at)", "expires_at >= 0")).allMatch((text) -> hasRun(pool, text));
			assertThat(pool.unwrap(WallFilter.class).getProvider().getViolationCount()).isZero();
		}
	}

	private static boolean hasRun(DruidDataSource pool, String text) {
		return pool.getSqlStatMap().keySet().stream().anyMatch((sql) -> sql.contains(text));
	}

	private static Commands commands(DruidDataSource pool) {
		return new Commands(JdbcLockStore.builder(pool)
			.commandTimeout(TIMEOUT)
			.queueEntryTtl(Commands.TTL)
			.reservation(Commands.TTL)
			.cleanUpAfter(Duration.ofSeconds(1))
			.build(), TIMEOUT);
	}

	private static DruidDataSource pool(String driver) throws SQLException {
		DruidDataSource pool = new DruidDataSource();
		pool.setUrl(MariaDbServer.shared().url(driver, MariaDbServer.shared().newDatabase()));
		pool.setFilters("stat,wall");
		List<String> schema = JdbcLockStore.schemaStatements(pool, "distributed_lock");
		try (Connection connection = pool.getConnection(); Statement statement = connection.createStatement()) {
			for (String sql : schema) {
				statement.execute(sql);
			}
		}
		return pool;
	}

}
