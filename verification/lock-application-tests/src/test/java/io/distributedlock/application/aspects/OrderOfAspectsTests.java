package io.distributedlock.application.aspects;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.EnableAutoConfigurationWithoutDatabase;
import io.distributedlock.spring.DistributedLock;
import io.github.resilience4j.circuitbreaker.CallNotPermittedException;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.github.resilience4j.circuitbreaker.annotation.CircuitBreaker;
import io.github.resilience4j.retry.annotation.Retry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.task.TaskDecorator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Where the lock stands among the aspects of other libraries, if nobody says anything
 * about their order: within retries, around what guards or observes the work.
 */
@Tag("long")
class OrderOfAspectsTests {

	private static void run(Consumer<ConfigurableApplicationContext> test, String... properties) {
		List<String> arguments = new ArrayList<>(
				List.of("--distributed-lock.store=memory", "--resilience4j.retry.configs.default.max-attempts=3",
						"--resilience4j.retry.configs.default.wait-duration=1ms", "--spring.main.banner-mode=off"));
		arguments.addAll(List.of(properties));
		try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
			.web(WebApplicationType.NONE)
			.run(arguments.toArray(String[]::new))) {
			test.accept(context);
		}
	}

	@Test
	void eachTryOfResilience4jTakesTheLockAnew() {
		run((context) -> {
			Shop shop = context.getBean(Shop.class);
			shop.resilient();
			assertThat(shop.tokens()).hasSize(3).doesNotHaveDuplicates();
			shop.tokens().clear();
			assertThat(shop.resilientFuture()).succeedsWithin(10, TimeUnit.SECONDS);
			assertThat(shop.tokens()).hasSize(3).doesNotHaveDuplicates();
		});
	}

	@Test
	void orderThatTheApplicationHasChosenCounts() {
		run((context) -> {
			Shop shop = context.getBean(Shop.class);
			shop.resilient();
			assertThat(shop.tokens()).hasSize(3).containsOnly(shop.tokens().get(0));
		}, "--resilience4j.retry.retry-aspect-order=2147483600");
	}

	@Test
	void contentionIsNoFailureForTheCircuitBreaker() {
		run((context) -> {
			Shop shop = context.getBean(Shop.class);
			io.github.resilience4j.circuitbreaker.CircuitBreaker breaker = context.getBean(CircuitBreakerRegistry.class)
				.circuitBreaker("shop");
			try (Lease lease = hold(context, "guarded")) {
				assertThat(lease.isHeld()).isTrue();
				assertThat(CompletableFuture.runAsync(shop::guarded)).failsWithin(10, TimeUnit.SECONDS);
			}
			assertThat(breaker.getMetrics().getNumberOfFailedCalls()).isZero();
			breaker.transitionToOpenState();
			assertThatExceptionOfType(CallNotPermittedException.class).isThrownBy(shop::guarded);
		});
	}

	private static Lease hold(ConfigurableApplicationContext context, String name) {
		return context.getBean(LockTemplate.class).acquire(LockRequest.of(name));
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfigurationWithoutDatabase
	static class Application {

		@Bean
		TaskDecorator lockTaskDecorator() {
			return (task) -> task;
		}

		@Bean
		Shop shop() {
			return new Shop();
		}

	}

	static class Shop {

		private final List<Long> tokens = new CopyOnWriteArrayList<>();

		// Of the bean, not of its proxy.
		List<Long> tokens() {
			return this.tokens;
		}

		private void failTwice() {
			this.tokens.add(LockContext.current().orElseThrow().fencingToken());
			if (this.tokens.size() < 3) {
				throw new IllegalStateException("try again");
			}
		}

		@Retry(name = "shop")
		@DistributedLock(name = "resilient")
		public void resilient() {
			failTwice();
		}

		@Retry(name = "shop")
		@DistributedLock(name = "resilient")
		public CompletableFuture<Void> resilientFuture() {
			try {
				failTwice();
				return CompletableFuture.completedFuture(null);
			}
			catch (IllegalStateException ex) {
				return CompletableFuture.failedFuture(ex);
			}
		}

		@CircuitBreaker(name = "shop")
		@DistributedLock(name = "guarded", waitTime = "0s")
		public void guarded() {
		}

	}

}
