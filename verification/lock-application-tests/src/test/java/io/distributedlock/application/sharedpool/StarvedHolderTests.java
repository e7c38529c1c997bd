package io.distributedlock.application.sharedpool;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockRequest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

/**
 * Requests that have read before the lock wait with their connection. They must not
 * starve a holder that has none.
 */
@Tag("gate")
class StarvedHolderTests {

	private static final int CONNECTIONS = 4;

	private static PoolApplication application;

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final List<Future<?>> requests = new ArrayList<>();

	private final String key = UUID.randomUUID().toString();

	@BeforeAll
	static void start() {
		application = new PoolApplication("distributed-lock.store=redis", "distributed-lock.jdbc.enabled=false",
				"distributed-lock.wait-time=20s", "spring.datasource.hikari.maximum-pool-size=" + CONNECTIONS);
	}

	@AfterAll
	static void stop() {
		application.close();
	}

	@AfterEach
	void endRequests() {
		application.vacate();
		this.threads.shutdownNow();
	}

	@ParameterizedTest
	@EnumSource
	void readersThatArriveBehindAWaitingCallerDoNotStarveIt(Way way) throws Exception {
		int sold = application.sold();
		try (Lease earlier = application.locks.acquire(lock())) {
			buy(way, false);
			await().until(() -> waiting() == 1);
			for (int i = 0; i < 2 * CONNECTIONS; i++) {
				buy(way, true);
			}
			await().until(() -> waiting() == 1 + CONNECTIONS);
			earlier.assertHeld();
		}
		finish();
		assertThat(application.sold() - sold).isEqualTo(this.requests.size());
		callersWaitWithoutAConnection();
	}

	@Test
	void readerThatArrivesAfterTheAcquisitionDoesNotStarveTheHolder() throws Exception {
		CountDownLatch proceed = new CountDownLatch(1);
		application.occupy("dataSource", CONNECTIONS - 1);
		request(() -> {
			application.entities.find(Article.class, 1L);
			assertThatNoException().isThrownBy(proceed::await);
			application.service.lockedWithJpa(this.key, this::sell);
		});
		await().until(() -> application.pool().getActiveConnections() == CONNECTIONS);
		buy(Way.ANNOTATION, false);
		await().until(() -> application.pool().getThreadsAwaitingConnection() == 1);
		proceed.countDown();
		finish();
		assertThat(application.context.getBean(LockInspector.class).held()).isEmpty();
	}

	@Test
	void holderThatDoesNotUseTheSessionHasNoConnectionAfterAReader() throws Exception {
		buy(Way.ANNOTATION, true);
		finish();
		List<Integer> inUse = new ArrayList<>();
		Runnable count = () -> inUse.add(application.pool().getActiveConnections());
		application.openInView(() -> {
			application.service.locked(this.key, count);
			application.service.lockedWithJdbc(this.key, count);
		});
		assertThat(inUse).containsExactly(0, 1);
	}

	private void callersWaitWithoutAConnection() throws Exception {
		try (Lease earlier = application.locks.acquire(lock())) {
			for (int i = 0; i < 2 * CONNECTIONS; i++) {
				buy(Way.ANNOTATION, false);
			}
			await().until(() -> waiting() == 2 * CONNECTIONS);
			assertThat(application.pool().getActiveConnections()).isZero();
			earlier.assertHeld();
		}
		finish();
	}

	private void buy(Way way, boolean readsFirst) {
		Runnable transaction = () -> application.transactions(true).executeWithoutResult((status) -> sell());
		request(() -> {
			if (readsFirst) {
				application.entities.find(Article.class, 1L);
			}
			switch (way) {
				case ANNOTATION -> application.service.lockedWithJpa(this.key, this::sell);
				case LOCK_ALL -> application.service.lockedTwice(this.key, transaction);
				case EXECUTE -> application.locks.executeWithoutResult(lock(), (lease) -> transaction.run());
				case LEASE -> {
					try (Lease lease = application.locks.acquire(lock())) {
						transaction.run();
						lease.assertHeld();
					}
				}
			}
		});
	}

	private void sell() {
		application.entities.find(Article.class, 0L).sold++;
	}

	private void request(Runnable body) {
		this.requests.add(this.threads.submit(() -> application.openInView(body)));
	}

	private void finish() throws Exception {
		for (Future<?> request : this.requests) {
			request.get(1, TimeUnit.MINUTES);
		}
	}

	private LockRequest lock() {
		return LockRequest.of("article", this.key);
	}

	private static int waiting() {
		return application.context.getBean(LockInspector.class)
			.waiting()
			.stream()
			.mapToInt(LockInspector.WaitedLock::waiters)
			.sum();
	}

	enum Way {

		ANNOTATION, LOCK_ALL, EXECUTE, LEASE

	}

}
