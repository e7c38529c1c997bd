package io.distributedlock.application.aspects;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.github.resilience4j.circuitbreaker.annotation.CircuitBreaker;
import io.github.resilience4j.retry.annotation.Retry;
import io.github.resilience4j.timelimiter.annotation.TimeLimiter;
import io.micrometer.core.annotation.Counted;
import io.micrometer.core.annotation.Timed;
import io.micrometer.core.instrument.MeterRegistry;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.AopContext;
import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Aspects without an order run behind the lock, which may be on another thread than the
 * caller's. They find there what Spring keeps in variables of the thread.
 */
@Tag("long")
class AspectsBehindTheLockTests {

	private static final Duration PATIENCE = Duration.ofSeconds(10);

	private static RedisServerProcess redis;

	private static ConfigurableApplicationContext application;

	private final Shop shop = application.getBean(Shop.class);

	private final Audit audit = application.getBean(Audit.class);

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
		application = AspectsApplication.start(redis, Shop.class, Audit.class);
	}

	@AfterAll
	static void stop() {
		application.close();
		redis.close();
	}

	@BeforeEach
	void forget() {
		this.audit.seen.clear();
	}

	@Test
	void aspectThatBindsArgumentsRunsUnderTheLockOfEveryKindOfMethod() {
		assertThat(this.shop.plain("1")).isEqualTo("plain");
		assertThat(this.shop.future("2")).succeedsWithin(PATIENCE).isEqualTo("future");
		assertThat(this.shop.stage("3")).succeedsWithin(PATIENCE).isEqualTo("stage");
		assertThat(this.shop.mono("4").block(PATIENCE)).isEqualTo("mono");
		assertThat(this.shop.flux("5").collectList().block(PATIENCE)).containsExactly("flux", "2");
		assertThat(this.audit.seen).containsExactly("plain 1 stock:1", "before 1", "future 2 stock:2", "before 2",
				"stage 3 stock:3", "before 3", "mono 4 stock:4", "before 4", "flux 5 stock:5", "before 5");
	}

	@Test
	void eachSubscriptionPassesTheAspectsAnew() {
		assertThat(this.shop.mono("1").repeat(2).collectList().block(PATIENCE)).hasSize(3);
		assertThat(this.audit.seen).containsExactly("mono 1 stock:1", "before 1", "mono 1 stock:1", "before 1",
				"mono 1 stock:1", "before 1");
	}

	@Test
	void metersCountLockedMethods() {
		assertThat(this.shop.counted()).succeedsWithin(PATIENCE).isEqualTo("counted");
		assertThat(this.shop.countedMono().block(PATIENCE)).isEqualTo("counted");
		assertThat(this.shop.timed()).succeedsWithin(PATIENCE).isEqualTo("timed");
		MeterRegistry meters = application.getBean(MeterRegistry.class);
		assertThat(meters.get("shop.counted").counters()).isNotEmpty()
			.allSatisfy((counter) -> assertThat(counter.count()).isPositive());
		assertThat(meters.get("shop.timed").timer().count()).isEqualTo(1);
	}

	@Test
	void circuitBreakerRetryAndTimeLimiterWork() {
		assertThat(this.shop.resilient()).succeedsWithin(PATIENCE).isEqualTo("third");
		assertThat(this.shop.resilientPlain()).isEqualTo("plain");
	}

	@Test
	void methodsAndFallbacksFindTheirProxy() {
		assertThat(this.shop.outer("1")).succeedsWithin(PATIENCE).isEqualTo("stage");
		assertThat(this.shop.outerMono("2").block(PATIENCE)).isEqualTo("mono");
		assertThat(this.audit.seen).contains("stage 1 stock:1", "mono 2 stock:2");
		try (Lease lease = application.getBean(LockTemplate.class).acquire(LockRequest.of("busy"))) {
			assertThat(lease.isHeld()).isTrue();
			assertThat(this.shop.busy("3")).succeedsWithin(PATIENCE).isEqualTo("stage");
			assertThat(this.shop.busyMono("4").block(PATIENCE)).isEqualTo("mono");
		}
	}

	@Retention(RetentionPolicy.RUNTIME)
	@interface Audited {

		String value();

	}

	/**
	 * Written as most people write it: what it needs is bound, and there is no order.
	 */
	@Aspect
	static class Audit {

		private final List<String> seen = new CopyOnWriteArrayList<>();

		@Around("@annotation(audited) && args(id)")
		Object around(ProceedingJoinPoint call, Audited audited, String id) throws Throwable {
			this.seen.add(audited.value() + " " + id + " " + LockContext.current().orElseThrow().key());
			return call.proceed();
		}

		@Before("@annotation(audited) && args(id)")
		void before(Audited audited, String id) {
			this.seen.add("before " + id);
		}

	}

	static class Shop {

		private final AtomicInteger tries = new AtomicInteger();

		@Audited("plain")
		@DistributedLock(name = "stock", key = "#id")
		public String plain(String id) {
			return "plain";
		}

		@Audited("future")
		@DistributedLock(name = "stock", key = "#id")
		public CompletableFuture<String> future(String id) {
			return CompletableFuture.completedFuture("future");
		}

		@Audited("stage")
		@DistributedLock(name = "stock", key = "#id")
		public CompletionStage<String> stage(String id) {
			return CompletableFuture.completedFuture("stage");
		}

		@Audited("mono")
		@DistributedLock(name = "stock", key = "#id")
		public Mono<String> mono(String id) {
			return Mono.just("mono");
		}

		@Audited("flux")
		@DistributedLock(name = "stock", key = "#id")
		public Flux<String> flux(String id) {
			return Flux.just("flux", "2");
		}

		@Counted("shop.counted")
		@DistributedLock(name = "counted")
		public CompletableFuture<String> counted() {
			return CompletableFuture.completedFuture("counted");
		}

		@Counted("shop.counted")
		@DistributedLock(name = "counted")
		public Mono<String> countedMono() {
			return Mono.just("counted");
		}

		@Timed("shop.timed")
		@DistributedLock(name = "timed")
		public CompletableFuture<String> timed() {
			return CompletableFuture.completedFuture("timed");
		}

		@CircuitBreaker(name = "shop")
		@Retry(name = "shop")
		@TimeLimiter(name = "patient")
		@DistributedLock(name = "resilient")
		public CompletableFuture<String> resilient() {
			LockContext.assertHeld("resilient");
			return (this.tries.incrementAndGet() < 3)
					? CompletableFuture.failedFuture(new IllegalStateException("try again"))
					: CompletableFuture.completedFuture("third");
		}

		@CircuitBreaker(name = "shop")
		@Retry(name = "shop")
		@DistributedLock(name = "resilient")
		public String resilientPlain() {
			return "plain";
		}

		@DistributedLock(name = "outer")
		public CompletableFuture<String> outer(String id) {
			return ((Shop) AopContext.currentProxy()).stage(id).toCompletableFuture();
		}

		@DistributedLock(name = "outer")
		public Mono<String> outerMono(String id) {
			return ((Shop) AopContext.currentProxy()).mono(id);
		}

		@DistributedLock(name = "busy", waitTime = "0s", fallback = "outer")
		public CompletableFuture<String> busy(String id) {
			throw new IllegalStateException("somebody else has the lock");
		}

		@DistributedLock(name = "busy", waitTime = "0s", fallback = "outerMono")
		public Mono<String> busyMono(String id) {
			throw new IllegalStateException("somebody else has the lock");
		}

	}

}
