package io.distributedlock.store.jdbc;

import java.lang.management.ManagementFactory;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.jdbc.database.ConnectionIntervals;
import io.distributedlock.store.jdbc.server.PostgresServer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * What is done again and again in a long life leaves nothing behind.
 */
@Isolated("measures the heap")
@Tag("all")
@Tag("release")
class DayInAMinuteTests {

	private static final int WARM_UP = 200;

	private static final int RECONNECTIONS = Integer.getInteger("lock.test.reconnections", 1000);

	private static final long MOST_GROWTH = 3_000_000;

	private static final int STORES = 4;

	private static final int POOL = 16;

	@Test
	@Tag("timing")
	void afterThousandsOfReconnectionsAllIsAsItWas() throws SQLException {
		ConnectionIntervals hurried = new ConnectionIntervals(Duration.ofMillis(1), Duration.ofMillis(1),
				Duration.ofSeconds(1), Duration.ofMillis(200));
		try (PostgresServer server = PostgresServer.start();
				Connection admin = server.dataSource().getConnection();
				HikariDataSource pool = Databases.pool(server.url(), POOL)) {
			pool.setMinimumIdle(POOL);
			Databases.initialize(pool);
			List<StoreFixture> stores = new ArrayList<>();
			try {
				for (int i = 0; i < STORES; i++) {
					stores.add(new StoreFixture(
							StoreFixture.builder(pool).intervals(hurried).listenTurn(Duration.ofMillis(10)).build()));
				}
				live(stores, admin, WARM_UP);
				State before = State.of(pool, admin);
				live(stores, admin, RECONNECTIONS);
				// Threads and connections that were given up may take a moment to end.
				await().untilAsserted(() -> {
					State after = State.of(pool, admin);
					assertThat(after.threads()).isLessThanOrEqualTo(before.threads() + 2);
					assertThat(after.connections()).isLessThanOrEqualTo(before.connections());
					assertThat(after.heap() - before.heap()).as("from %s to %s", before, after).isLessThan(MOST_GROWTH);
				});
			}
			finally {
				stores.forEach(StoreFixture::close);
			}
			assertThat(listeners(pool)).isZero();
		}
	}

	/**
	 * Uses locks while the connections that listen change, and cuts those every now and
	 * then.
	 */
	private static void live(List<StoreFixture> stores, Connection admin, int reconnections) throws SQLException {
		int end = resumed(stores) + reconnections;
		int cuts = 0;
		try (Statement statement = admin.createStatement()) {
			for (int i = 0; resumed(stores) < end || cuts < reconnections / 10; i++) {
				try (ResultSet cut = statement.executeQuery("SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
						+ " WHERE query LIKE 'LISTEN lock%' LIMIT 1")) {
					cuts += cut.next() ? 1 : 0;
				}
				LockKey key = LockKey.of("day", i % 10);
				AttemptId attempt = AttemptId.random();
				StoreFixture store = stores.get(i % STORES);
				assertThat(store.acquire(key, attempt)).isInstanceOf(Granted.class);
				store.release(key, attempt);
			}
		}
	}

	private static int resumed(List<StoreFixture> stores) {
		return stores.stream().mapToInt((store) -> store.resumed.get()).sum();
	}

	/** A connection that went back to the pool must not listen any more. */
	private static int listeners(HikariDataSource pool) throws SQLException {
		List<Connection> free = new ArrayList<>();
		int listeners = 0;
		for (int i = 0; i < POOL; i++) {
			Connection connection = pool.getConnection();
			free.add(connection);
			try (Statement statement = connection.createStatement();
					ResultSet result = statement.executeQuery("SELECT count(*) FROM pg_listening_channels()")) {
				result.next();
				listeners += result.getInt(1);
			}
		}
		for (Connection connection : free) {
			connection.close();
		}
		return listeners;
	}

	/**
	 * What may grow.
	 *
	 * @param threads of the stores
	 * @param connections of the pool, as the server sees them
	 * @param heap bytes in use
	 */
	private record State(long threads, int connections, long heap) {

		static State of(HikariDataSource pool, Connection admin) throws SQLException {
			await().until(() -> pool.getHikariPoolMXBean().getTotalConnections() == POOL);
			long heap = IntStream.range(0, 5).mapToLong((i) -> used()).min().orElseThrow();
			long threads = Thread.getAllStackTraces()
				.keySet()
				.stream()
				.map(Thread::getName)
				.filter((name) -> name.matches("distributed-lock-jdbc-(\\d|idle|listen|poll|clean-up|deadlines)"))
				.count();
			try (Statement statement = admin.createStatement();
					ResultSet result = statement
						.executeQuery("SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'")) {
				result.next();
				return new State(threads, result.getInt(1), heap);
			}
		}

		private static long used() {
			System.gc();
			return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
		}

	}

}
