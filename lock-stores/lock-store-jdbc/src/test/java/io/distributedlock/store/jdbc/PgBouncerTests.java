package io.distributedlock.store.jdbc;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.jdbc.server.PgBouncer;
import io.distributedlock.store.jdbc.server.PostgresServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Locks through PgBouncer, whose transaction pooling gives each transaction another
 * session of the server.
 */
@Tag("gate")
class PgBouncerTests {

	private static final Logger logger = LoggerFactory.getLogger(PgBouncerTests.class);

	private static PostgresServer server;

	private final List<AutoCloseable> open = new ArrayList<>();

	@BeforeAll
	static void start() {
		assumeTrue(PgBouncer.isInstalled(), PgBouncer.INSTALL);
		server = PostgresServer.start();
		Databases.initialize(server.dataSource());
	}

	@AfterAll
	static void stop() {
		if (server != null) {
			server.close();
		}
	}

	@AfterEach
	void close() throws Exception {
		for (int i = this.open.size() - 1; i >= 0; i--) {
			this.open.get(i).close();
		}
	}

	private PgBouncer bouncer(String mode) {
		PgBouncer bouncer = PgBouncer.start(server, mode);
		this.open.add(bouncer);
		return bouncer;
	}

	private HikariDataSource pool(String url) {
		HikariDataSource pool = Databases.pool(url, 6);
		this.open.add(pool);
		return pool;
	}

	private StoreFixture store(HikariDataSource pool) {
		StoreFixture fixture = StoreFixture.of(pool);
		this.open.add(fixture);
		return fixture;
	}

	private LockEngine engine(String url) {
		LockEngine engine = LockEngine.builder().store(JdbcLockStore.builder(pool(url)).build()).build();
		this.open.add(engine);
		return engine;
	}

	@Test
	@Tag("timing")
	void aReleasedLockIsTakenOverByAnotherInstanceWithin100Milliseconds() throws Exception {
		String url = bouncer("transaction").url();
		LockEngine one = engine(url);
		LockEngine two = engine(url);
		List<Duration> handoffs = new ArrayList<>();
		for (int round = 0; round < 15; round++) {
			LockRequest request = LockRequest.of("bounced", round).withWaitTime(Duration.ofSeconds(10));
			Lease held = one.acquire(request);
			FutureTask<Long> waiter = new FutureTask<>(() -> {
				Lease taken = two.acquire(request);
				long at = System.nanoTime();
				taken.release();
				return at;
			});
			new Thread(waiter).start();
			// Long enough for it to ask as seldom as it ever does.
			Thread.sleep(450 + 17 * round);
			held.release();
			long released = System.nanoTime();
			handoffs.add(Duration.ofNanos(waiter.get(20, TimeUnit.SECONDS) - released));
		}
		handoffs.sort(null);
		logger.info("Handoffs between instances behind PgBouncer: {}", handoffs);
		assertThat(handoffs.get(handoffs.size() / 2)).as("median of %s", handoffs).isLessThan(Duration.ofMillis(100));
	}

	@Test
	void theStartTellsWhatToSetInTransactionPooling() {
		StoreFixture fixture = store(pool(bouncer("transaction").url()));
		assertThat(fixture.store.check()).singleElement()
			.asString()
			.contains("PgBouncer in transaction pooling")
			.contains("distributed-lock.jdbc.listen=false")
			.contains("@LockDataSource")
			.doesNotContain("prepareThreshold");
	}

	@Test
	void theStartTellsOfPreparedStatementsThatMayBeLost() {
		StoreFixture fixture = store(pool(bouncer("transaction").url().replace("&prepareThreshold=0", "")));
		assertThat(fixture.store.check()).singleElement().asString().contains("add prepareThreshold=0 to the JDBC URL");
	}

	@Test
	void inSessionPoolingSignalsComeThrough() {
		StoreFixture fixture = store(pool(bouncer("session").url()));
		assertThat(fixture.store.check()).isEmpty();
		assertThat(server.query("SELECT 1 FROM pg_stat_activity WHERE query LIKE 'LISTEN%'")).isNotEmpty();
	}

	@Test
	void sessionsOfTheServerKeepTheIsolationThatTheApplicationExpects() {
		server.query("CREATE DATABASE strict");
		server.query("ALTER DATABASE strict SET default_transaction_isolation = 'repeatable read'");
		HikariDataSource pool = pool(bouncer("transaction").url().replace("/postgres?", "/strict?"));
		Databases.initialize(pool);
		StoreFixture holder = store(pool);
		StoreFixture other = store(pool);
		for (int i = 0; i < 10; i++) {
			LockKey key = LockKey.of("stock", i);
			AttemptId attempt = AttemptId.random();
			assertThat(holder.acquire(key, attempt)).isInstanceOf(Granted.class);
			other.enqueue(key, AttemptId.random());
			holder.release(key, attempt);
			assertThat(isolation(pool)).isEqualTo("repeatable read");
		}
	}

	private static String isolation(HikariDataSource pool) {
		return new org.springframework.jdbc.core.JdbcTemplate(pool).queryForObject("SHOW transaction_isolation",
				String.class);
	}

}
