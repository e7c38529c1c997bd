package io.distributedlock.store.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.jdbc.server.PostgresServer;

import org.springframework.jdbc.datasource.DelegatingDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Holds that are shorter than the way to the database, so that questions of those who
 * wait are answered at the worst moments.
 */
@Tag("all")
class SlowDatabaseTests {

	private static final Duration WAY = Duration.ofMillis(10);

	private static final int CALLERS = 6;

	private static final int ROUNDS = 20;

	static Stream<Arguments> kinds() {
		LockRequest stock = LockRequest.of("stock", 1).withWaitTime(Duration.ofSeconds(30));
		return Stream.of(Arguments.argumentSet("strict order", stock.withFair(true), 1),
				Arguments.argumentSet("plain", stock, 1), Arguments.argumentSet("permits", stock.withPermits(2), 2));
	}

	@ParameterizedTest
	@MethodSource("kinds")
	void doesNotReportALockAsLostThatWasHeldToTheEnd(LockRequest request, int atOnce) throws Exception {
		Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
		AtomicInteger lost = new AtomicInteger();
		AtomicInteger inside = new AtomicInteger();
		AtomicInteger most = new AtomicInteger();
		try (PostgresServer server = PostgresServer.start();
				HikariDataSource pool = Databases.pool(server.url(), 20);
				LockEngine one = engine(pool);
				LockEngine two = engine(pool)) {
			List<Thread> threads = new ArrayList<>();
			for (int i = 0; i < CALLERS; i++) {
				LockEngine jvm = (i % 2 == 0) ? one : two;
				threads.add(new Thread(() -> {
					for (int round = 0; round < ROUNDS; round++) {
						Lease lease = jvm.acquire(request);
						most.accumulateAndGet(inside.incrementAndGet(), Math::max);
						LockSupport.parkNanos(3_000_000);
						inside.decrementAndGet();
						lost.addAndGet(lease.release() ? 0 : 1);
					}
				}));
			}
			threads.forEach((thread) -> thread.setUncaughtExceptionHandler((any, thrown) -> failures.add(thrown)));
			threads.forEach(Thread::start);
			for (Thread thread : threads) {
				thread.join();
			}
		}
		assertThat(failures).isEmpty();
		assertThat(most).hasValueLessThanOrEqualTo(atOnce);
		assertThat(lost).as("of " + CALLERS * ROUNDS).hasValue(0);
	}

	private static LockEngine engine(HikariDataSource pool) {
		Databases.initialize(pool);
		return LockEngine.builder().store(JdbcLockStore.builder(new DelegatingDataSource(pool) {

			@Override
			public Connection getConnection() throws SQLException {
				LockSupport.parkNanos(WAY.toNanos());
				return super.getConnection();
			}

		}).build()).build();
	}

}
