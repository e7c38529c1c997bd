package io.distributedlock.store.jdbc;

import org.junit.jupiter.api.parallel.Isolated;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.metrics.IMetricsTracker;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.jdbc.database.ConnectionIntervals;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.test.outage.Gateway;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Locks that nobody uses for longer than a firewall on the way remembers a connection.
 * {@code -Dlock.test.memory=20 -Dlock.test.runs=10} takes the times of a real one.
 */
@Tag("all")
@Tag("release")
@Isolated("Its commands have a second each, and classes beside it start servers")
class QuietNightTests {

	private static final Duration MEMORY = Duration.ofSeconds(Integer.getInteger("lock.test.memory", 3));

	private static final int RUNS = Integer.getInteger("lock.test.runs", 4);

	@Test
	@Tag("timing")
	void aJobThatDoesNotWaitNeverFails() throws Exception {
		ConnectionIntervals usual = ConnectionIntervals.USUAL;
		ConnectionIntervals intervals = (MEMORY.compareTo(usual.idle().multipliedBy(2)) > 0) ? usual
				: new ConnectionIntervals(usual.reconnect(), usual.reconsider(), MEMORY.dividedBy(4),
						MEMORY.dividedBy(3));
		List<String> runs = new ArrayList<>();
		try (PostgresServer server = PostgresServer.start();
				Gateway gateway = new Gateway(server.port(), MEMORY);
				HikariDataSource pool = Databases
					.pool(server.url().replace(":" + server.port() + "/", ":" + gateway.port() + "/"), 10)) {
			pool.setMinimumIdle(10);
			Databases.initialize(pool);
			Semaphore checks = completedKeepAliveChecks(pool);
			try (LockEngine engine = LockEngine.builder()
				.store(JdbcLockStore.builder(pool).intervals(intervals).build())
				.build()) {
				for (int run = 0; run < RUNS; run++) {
					Thread.sleep(MEMORY.multipliedBy(3).dividedBy(2).toMillis());
					// A running check occupies both connections that it keeps alive.
					checks.drainPermits();
					assertThat(checks.tryAcquire(1, TimeUnit.MINUTES)).as("a keep-alive check").isTrue();
					runs.add(run(engine));
				}
			}
			assertThat(runs).as("of a job each time after a pause").hasSize(RUNS).containsOnly("done");
		}
	}

	private static Semaphore completedKeepAliveChecks(HikariDataSource pool) {
		Semaphore checks = new Semaphore(0);
		pool.setMetricsTrackerFactory((name, statistics) -> new IMetricsTracker() {

			@Override
			public void recordConnectionUsageMillis(long millis) {
				if (Thread.currentThread().getName().endsWith("-idle-1")) {
					checks.release();
				}
			}

		});
		return checks;
	}

	private static String run(LockEngine engine) {
		try {
			return engine.execute(LockRequest.of("job").withWaitTime(Duration.ZERO), (lease) -> "done");
		}
		catch (RuntimeException ex) {
			return ex.toString();
		}
	}

}
