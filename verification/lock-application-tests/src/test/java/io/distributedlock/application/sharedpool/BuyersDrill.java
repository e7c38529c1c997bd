package io.distributedlock.application.sharedpool;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.LockException;
import io.distributedlock.LockSettings;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Lets 64 buyers with open-in-view buy one article through a pool of 10 connections,
 * while an unrelated request reads another article. Prints a table row for each run.
 */
class BuyersDrill {

	private static final int BUYERS = 64;

	private static final Duration TURN = Duration.ofSeconds(Long.getLong("lock.test.seconds", 3));

	private static final Map<String, String> SETUPS = Map.of("default", "distributed-lock.enabled=true", "true",
			"distributed-lock.transaction.release-idle-connection=true", "plain", "spring.profiles.active=plain");

	static Stream<String> setups() {
		return Stream.of(System.getProperty("lock.test.setups", "default,true,plain").split(","));
	}

	@ParameterizedTest
	@MethodSource("setups")
	void noBuyerTimesOut(String setup) throws Exception {
		List<Integer> failures = new ArrayList<>();
		for (String store : System.getProperty("lock.test.stores", "redis,jdbc").split(",")) {
			try (PoolApplication application = new PoolApplication(SETUPS.get(setup), "distributed-lock.store=" + store,
					"distributed-lock.jdbc.enabled=" + store.equals("jdbc"),
					"distributed-lock.wait-time=" + LockSettings.DEFAULTS.waitTime())) {
				new Turn(application).run(BUYERS);
				for (int readers : new int[] { 0, 1, BUYERS / 2, BUYERS }) {
					Turn turn = new Turn(application);
					System.out
						.println("| " + store + " | " + setup + " | " + readers + " | " + turn.run(readers) + " |");
					failures.add(turn.failures.get());
				}
			}
		}
		assertThat(setup.equals("plain") || failures.stream().allMatch((count) -> count == 0))
			.as("failed calls: %s", failures)
			.isTrue();
	}

	private static final class Turn {

		private final PoolApplication application;

		private final AtomicInteger sales = new AtomicInteger();

		private final AtomicInteger failures = new AtomicInteger();

		private final List<Long> latencies = new ArrayList<>();

		private final long start = System.nanoTime();

		Turn(PoolApplication application) {
			this.application = application;
		}

		/**
		 * Returns the sales per second, the failed calls and the median latency in ms.
		 */
		String run(int readers) throws Exception {
			int sold = this.application.sold();
			List<Callable<Object>> callers = new ArrayList<>();
			IntStream.range(0, BUYERS).forEach((buyer) -> callers.add(repeated(() -> buy(buyer < readers))));
			callers.add(repeated(this::browse));
			ExecutorService threads = Executors.newCachedThreadPool();
			try {
				for (Future<Object> caller : threads.invokeAll(callers, TURN.toSeconds() + 60, TimeUnit.SECONDS)) {
					caller.get();
				}
			}
			finally {
				threads.shutdownNow();
			}
			double seconds = (System.nanoTime() - this.start) / 1e9;
			assertThat(this.application.sold() - sold).isEqualTo(this.sales.get());
			this.latencies.sort(null);
			return String.format(Locale.ROOT, "%.0f | %d | %.1f", this.sales.get() / seconds, this.failures.get(),
					this.latencies.get(this.latencies.size() / 2) / 1e6);
		}

		private Callable<Object> repeated(Runnable request) {
			return Executors.callable(() -> {
				do {
					this.application.openInView(request);
				}
				while (System.nanoTime() - this.start < TURN.toNanos());
			});
		}

		private void buy(boolean readsFirst) {
			if (readsFirst) {
				this.application.entities.find(Article.class, 1L);
			}
			try {
				this.application.service.lockedWithJpa("hot",
						() -> this.application.entities.find(Article.class, 0L).sold++);
				this.sales.incrementAndGet();
			}
			catch (LockException ex) {
				this.failures.incrementAndGet();
			}
		}

		private void browse() {
			// The pause limits the load that this request adds.
			LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
			long begin = System.nanoTime();
			this.application.entities.find(Article.class, 2L);
			this.latencies.add(System.nanoTime() - begin);
		}

	}

}
