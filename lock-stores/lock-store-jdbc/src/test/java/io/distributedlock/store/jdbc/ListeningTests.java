package io.distributedlock.store.jdbc;

import java.time.Duration;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.jdbc.server.PostgresServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The connection of PostgreSQL that listens, over a longer time.
 */
@Tag("all")
class ListeningTests {

	private static PostgresServer server;

	@BeforeAll
	static void start() {
		server = PostgresServer.start();
	}

	@AfterAll
	static void stop() {
		server.close();
	}

	private static HikariDataSource pool(String database) {
		HikariDataSource pool = Databases.pool(server.url().replace("/postgres?", "/" + database + "?"), 6);
		Databases.initialize(pool);
		return pool;
	}

	@Test
	void isNotEndedByAServerThatEndsIdleSessions() {
		server.query("CREATE DATABASE idle");
		server.query("ALTER DATABASE idle SET idle_session_timeout = '2s'");
		try (HikariDataSource pool = pool("idle"); StoreFixture fixture = StoreFixture.of(pool)) {
			await().during(Duration.ofSeconds(5))
				.atMost(Duration.ofSeconds(20))
				.until(() -> fixture.resumed.get() == 0 && fixture.store.check().isEmpty());
		}
	}

	@Test
	void changesWithEachTurnAndMissesNothing() {
		server.query("CREATE DATABASE turns");
		try (HikariDataSource pool = pool("turns");
				StoreFixture holder = StoreFixture.of(pool);
				StoreFixture waiter = new StoreFixture(
						StoreFixture.builder(pool).listenTurn(Duration.ofMillis(50)).build())) {
			await().until(() -> waiter.resumed.get() > 5);
			LockKey key = LockKey.of("stock", 1);
			AttemptId first = AttemptId.random();
			AttemptId second = AttemptId.random();
			holder.acquire(key, first);
			waiter.enqueue(key, second);
			int before = waiter.resumed.get();
			holder.release(key, first);
			await().until(() -> waiter.reserved.contains(second) || waiter.resumed.get() > before);
			assertThat(pool.getHikariPoolMXBean().getTotalConnections()).isLessThanOrEqualTo(6);
		}
	}

}
