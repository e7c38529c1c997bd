package io.distributedlock.store.jdbc;

import java.util.ArrayList;
import java.util.List;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.test.RealTimeBench;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.jdbc.server.PgBouncer;
import io.distributedlock.store.jdbc.server.PostgresServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Locks through PgBouncer, whose transaction pooling gives each transaction another
 * session of the server.
 */
@Tag("all")
class PgBouncerTests {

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
		// The startup check waits for a notification that never arrives.
		StoreFixture fixture = new StoreFixture(
				StoreFixture.builder(pool).commandTimeout(RealTimeBench.PERIOD).build());
		this.open.add(fixture);
		return fixture;
	}

	@Test
	void waitingInstanceIsSignalledInTransactionPooling() {
		String url = bouncer("transaction").url();
		StoreFixture holder = store(pool(url));
		StoreFixture waiter = store(pool(url));
		LockKey key = LockKey.of("bounced");
		AttemptId held = AttemptId.random();
		AttemptId waiting = AttemptId.random();
		waiter.store.check();
		// A signal is lost if a pause outlasts the reservation.
		await().atMost(StoreFixture.TTL).until(() -> {
			if (holder.acquireAgain(key, held) instanceof Granted) {
				waiter.enqueue(key, waiting);
				holder.release(key, held);
			}
			return waiter.reserved.contains(waiting);
		});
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
