package io.distributedlock.application.aspects;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import io.distributedlock.application.EnableAutoConfigurationWithoutDatabase;
import io.distributedlock.spring.DistributedLock;
import io.github.resilience4j.bulkhead.BulkheadFullException;
import io.github.resilience4j.bulkhead.annotation.Bulkhead;
import io.github.resilience4j.circuitbreaker.CallNotPermittedException;
import io.github.resilience4j.circuitbreaker.annotation.CircuitBreaker;
import io.github.resilience4j.ratelimiter.RequestNotPermitted;
import io.github.resilience4j.ratelimiter.annotation.RateLimiter;
import io.github.resilience4j.retry.annotation.Retry;
import io.github.resilience4j.timelimiter.annotation.TimeLimiter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.task.TaskDecorator;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Recover;
import org.springframework.retry.annotation.Retryable;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests Spring Retry and Resilience4j on locked {@code @Async} methods.
 */
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class AsyncResilienceTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private static ConfigurableApplicationContext context;

	private final Jobs jobs = context.getBean(Jobs.class);

	private final AtomicInteger attempts = new AtomicInteger();

	@BeforeAll
	static void start() {
		context = new SpringApplicationBuilder(Application.class, Jobs.class).web(WebApplicationType.NONE)
			.run("--distributed-lock.store=memory", "--spring.main.banner-mode=off",
					"--distributed-lock.audit.fail-on-warning=false",
					"--resilience4j.retry.configs.default.wait-duration=1ms",
					"--resilience4j.timelimiter.configs.default.timeout-duration=10ms",
					"--resilience4j.bulkhead.configs.default.max-concurrent-calls=1",
					"--resilience4j.ratelimiter.configs.default.limit-for-period=1",
					"--resilience4j.ratelimiter.configs.default.limit-refresh-period=1d",
					"--resilience4j.ratelimiter.configs.default.timeout-duration=0s",
					"--resilience4j.circuitbreaker.configs.default.minimum-number-of-calls=1");
	}

	@AfterAll
	static void stop() {
		context.close();
	}

	@Test
	void springRetryRepeatsAndRecovers() {
		assertThat(this.jobs.recovered(this::fail)).succeedsWithin(TIMEOUT).isEqualTo("recovered");
		assertThat(this.attempts).hasValue(3);
	}

	@Test
	void resilience4jRepeatsAMethodThatThrows() {
		assertFailure(this.jobs.retried(this::fail), ArithmeticException.class);
		assertThat(this.attempts).hasValue(3);
	}

	@Test
	void circuitBreakerOpens() {
		assertFailure(this.jobs.guarded(this::fail), ArithmeticException.class);
		assertFailure(this.jobs.guarded(this::fail), CallNotPermittedException.class);
	}

	@Test
	void rateLimitApplies() {
		assertFailure(this.jobs.throttled(this::fail), ArithmeticException.class);
		assertFailure(this.jobs.throttled(this::fail), RequestNotPermitted.class);
	}

	@Test
	void bulkheadApplies() {
		assertFailure(this.jobs.limited(1, () -> this.jobs.limited(2, this::fail)), BulkheadFullException.class);
	}

	@Test
	void timeLimitApplies() {
		CompletableFuture<Object> pending = new CompletableFuture<>();
		try {
			assertFailure(this.jobs.timed(() -> pending), TimeoutException.class);
		}
		finally {
			pending.complete("done");
		}
	}

	@Test
	void onlyTheMethodWithoutAsyncIsReported(CapturedOutput output) {
		assertThat(output.getAll()).containsOnlyOnce("has no effect, because")
			.containsPattern("withoutAsync.*@Retryable has no effect");
	}

	private CompletableFuture<Object> fail() {
		this.attempts.incrementAndGet();
		throw new ArithmeticException();
	}

	private static void assertFailure(CompletableFuture<Object> result, Class<? extends Throwable> type) {
		assertThat(result).failsWithin(TIMEOUT).withThrowableThat().withRootCauseInstanceOf(type);
	}

	@EnableAsync
	@EnableRetry
	@EnableAutoConfigurationWithoutDatabase
	static class Application {

		@Bean
		TaskDecorator lockTaskDecorator() {
			return (task) -> task;
		}

	}

	static class Jobs {

		@Async
		@Retryable(backoff = @Backoff(1))
		@DistributedLock(name = "job", waitTime = "0s")
		public CompletableFuture<Object> recovered(Supplier<CompletableFuture<Object>> body) {
			return body.get();
		}

		@Recover
		public CompletableFuture<Object> recover(ArithmeticException ex) {
			return CompletableFuture.completedFuture("recovered");
		}

		@Retryable
		@DistributedLock(name = "job", waitTime = "0s")
		public CompletableFuture<Object> withoutAsync(Supplier<CompletableFuture<Object>> body) {
			return body.get();
		}

		@Async
		@Retry(name = "job")
		@DistributedLock(name = "retried")
		public CompletableFuture<Object> retried(Supplier<CompletableFuture<Object>> body) {
			return body.get();
		}

		@Async
		@CircuitBreaker(name = "job")
		@DistributedLock(name = "guarded")
		public CompletableFuture<Object> guarded(Supplier<CompletableFuture<Object>> body) {
			return body.get();
		}

		@Async
		@RateLimiter(name = "job")
		@DistributedLock(name = "throttled")
		public CompletableFuture<Object> throttled(Supplier<CompletableFuture<Object>> body) {
			return body.get();
		}

		@Async
		@TimeLimiter(name = "job")
		@DistributedLock(name = "timed")
		public CompletableFuture<Object> timed(Supplier<CompletableFuture<Object>> body) {
			return body.get();
		}

		@Async
		@Bulkhead(name = "job")
		@DistributedLock(name = "limited", key = "#key")
		public CompletableFuture<Object> limited(int key, Supplier<CompletableFuture<Object>> body) {
			return body.get();
		}

	}

}
