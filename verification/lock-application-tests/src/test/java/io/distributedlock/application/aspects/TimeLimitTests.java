package io.distributedlock.application.aspects;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.LockInspector;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.github.resilience4j.retry.annotation.Retry;
import io.github.resilience4j.timelimiter.annotation.TimeLimiter;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A time limit on a locked method ends the wait of its caller. The work goes on, and
 * nobody runs beside it, not even the next try of the same call.
 */
@Tag("all")
class TimeLimitTests {

	private static final Logger logger = LoggerFactory.getLogger(TimeLimitTests.class);

	private static final int CALLS = 1000;

	private static final int KEYS = 20;

	private static RedisServerProcess redis;

	private static ConfigurableApplicationContext application;

	private static ExecutorService threads;

	@BeforeAll
	static void start() {
		threads = Executors.newCachedThreadPool();
		redis = RedisServerProcess.start();
		application = AspectsApplication.start(redis, Shop.class, Impatience.class);
	}

	@AfterAll
	static void stop() {
		application.close();
		redis.close();
		threads.shutdown();
	}

	@Test
	void nobodyRunsBesideWorkThatHasExceededItsTimeLimit() {
		Shop shop = application.getBean(Shop.class);
		List<Place> places = call(shop::limited);
		assertThat(places).extracting((place) -> place.begun.get()).containsOnly(CALLS / KEYS);
	}

	@Test
	void nextTryDoesNotRunBesideTheOneThatHasExceededItsTimeLimit() {
		Shop shop = application.getBean(Shop.class);
		call(shop::retried);
	}

	@Test
	void nobodyRunsBesideAMonoThatAnAspectHasGivenUp() {
		Shop shop = application.getBean(Shop.class);
		call((key, place) -> shop.blocking(key, place).toFuture());
		call((key, place) -> shop.future(key, place).toFuture());
	}

	private static List<Place> call(Method method) {
		long start = System.nanoTime();
		AtomicInteger late = new AtomicInteger();
		List<Place> places = new ArrayList<>();
		List<CompletableFuture<Void>> callers = new ArrayList<>();
		for (int i = 0; i < KEYS; i++) {
			Place place = new Place();
			String key = "k" + i;
			places.add(place);
			callers.add(CompletableFuture.runAsync(() -> {
				for (int j = 0; j < CALLS / KEYS; j++) {
					if (method.call(key, place).handle((value, thrown) -> thrown != null).join()) {
						late.incrementAndGet();
					}
				}
			}, threads));
		}
		assertThat(CompletableFuture.allOf(callers.toArray(CompletableFuture<?>[]::new)))
			.succeedsWithin(Duration.ofSeconds(60));
		Awaitility.await().until(() -> application.getBean(LockInspector.class).held().isEmpty());
		logger.info("{} of {} calls exceeded their limit, {} pieces of work, {} ms", late, CALLS,
				places.stream().mapToInt((place) -> place.begun.get()).sum(),
				TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
		assertThat(late).hasPositiveValue();
		assertThat(places).allSatisfy((place) -> {
			assertThat(place.begun.get()).isGreaterThanOrEqualTo(CALLS / KEYS);
			assertThat(place.met.get()).isZero();
		});
		return places;
	}

	private interface Method {

		CompletableFuture<String> call(String key, Place place);

	}

	@Retention(RetentionPolicy.RUNTIME)
	@interface Impatient {

	}

	@Aspect
	static class Impatience {

		@Around("@annotation(impatient)")
		Object around(ProceedingJoinPoint call, Impatient impatient) throws Throwable {
			return ((Mono<?>) call.proceed()).timeout(Duration.ofMillis(2)).retry(1);
		}

	}

	static final class Place {

		private final AtomicInteger inside = new AtomicInteger();

		private final AtomicInteger begun = new AtomicInteger();

		private final AtomicInteger met = new AtomicInteger();

		private String work() {
			if (this.inside.incrementAndGet() > 1) {
				this.met.incrementAndGet();
			}
			// Of some calls, so that others are in time.
			long millis = (this.begun.incrementAndGet() % 4 == 0) ? 0 : 5;
			try {
				Thread.sleep(millis);
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
			this.inside.decrementAndGet();
			return "done";
		}

	}

	static class Shop {

		@TimeLimiter(name = "short")
		@DistributedLock(name = "stock", key = "#key", waitTime = "1m")
		public CompletableFuture<String> limited(String key, Place place) {
			return CompletableFuture.supplyAsync(place::work, threads);
		}

		@Impatient
		@DistributedLock(name = "blocking", key = "#key", waitTime = "1m")
		public Mono<String> blocking(String key, Place place) {
			return Mono.fromCallable(place::work).subscribeOn(Schedulers.boundedElastic());
		}

		@Impatient
		@DistributedLock(name = "future", key = "#key", waitTime = "1m")
		public Mono<String> future(String key, Place place) {
			return Mono.fromFuture(() -> CompletableFuture.supplyAsync(place::work, threads));
		}

		@Retry(name = "short")
		@TimeLimiter(name = "short")
		@DistributedLock(name = "retried", key = "#key", waitTime = "1m")
		public CompletableFuture<String> retried(String key, Place place) {
			return CompletableFuture.supplyAsync(place::work, threads);
		}

	}

}
