package io.distributedlock.application.aspects;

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
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.constraints.NotBlank;
import jakarta.validation.constraints.NotNull;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Retryable;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.validation.annotation.Validated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The lock is within the retries of Spring Retry and the validation of arguments, and
 * around the transaction, in which results are validated.
 */
@Tag("long")
class RetriesAndValidationTests {

	private static void run(Consumer<ConfigurableApplicationContext> test) {
		try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
			.web(WebApplicationType.NONE)
			.run("--distributed-lock.store=memory", "--spring.main.banner-mode=off")) {
			test.accept(context);
		}
	}

	@Test
	void eachTryOfSpringRetryTakesTheLockAnew() {
		run((context) -> {
			Shop shop = context.getBean(Shop.class);
			shop.retryable();
			assertThat(shop.tokens()).hasSize(3).doesNotHaveDuplicates();
			assertThat(context.getBean(Transactions.class).ends).containsExactly("rollback", "rollback", "commit");
		});
	}

	@Test
	void whoAsksForNonsenseTakesNoLock() {
		run((context) -> {
			Shop shop = context.getBean(Shop.class);
			// Its key would be refused as well, with an error that no client can read.
			assertThatExceptionOfType(ConstraintViolationException.class).isThrownBy(() -> shop.buy(" "));
			try (Lease lease = hold(context, "order")) {
				assertThat(lease.isHeld()).isTrue();
				assertThat(CompletableFuture.runAsync(() -> shop.order(null))).failsWithin(10, TimeUnit.SECONDS)
					.withThrowableThat()
					.withCauseInstanceOf(ConstraintViolationException.class);
			}
			assertThat(shop.buy("42")).isEqualTo("stock:42");
			assertThat(shop.tokens()).isEmpty();
		});
	}

	@Test
	void resultIsValidatedWithinTheTransaction() {
		run((context) -> {
			Shop shop = context.getBean(Shop.class);
			assertThat(shop.order("42")).isEqualTo("42");
			assertThatExceptionOfType(ConstraintViolationException.class).isThrownBy(() -> shop.order("nothing"));
			assertThat(context.getBean(Transactions.class).ends).containsExactly("commit", "rollback");
		});
	}

	private static Lease hold(ConfigurableApplicationContext context, String name) {
		return context.getBean(LockTemplate.class).acquire(LockRequest.of(name));
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfigurationWithoutDatabase
	@EnableRetry
	@EnableTransactionManagement
	static class Application {

		@Bean
		Shop shop() {
			return new Shop();
		}

		@Bean
		Transactions transactionManager() {
			return new Transactions();
		}

	}

	@Validated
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

		@Transactional
		@Retryable(maxAttempts = 3, backoff = @Backoff(delay = 1))
		@DistributedLock(name = "retryable")
		public void retryable() {
			failTwice();
		}

		@DistributedLock(name = "stock", key = "#id")
		public String buy(@NotBlank String id) {
			return LockContext.current().orElseThrow().key().toString();
		}

		@Transactional
		@DistributedLock(name = "order", waitTime = "0s")
		public @NotNull String order(@NotNull String id) {
			return id.equals("nothing") ? null : id;
		}

	}

	/**
	 * Remembers how transactions have ended.
	 */
	static class Transactions extends AbstractPlatformTransactionManager {

		private static final long serialVersionUID = 1L;

		final transient List<String> ends = new CopyOnWriteArrayList<>();

		@Override
		protected Object doGetTransaction() {
			return this;
		}

		@Override
		protected void doBegin(Object transaction, TransactionDefinition definition) {
		}

		@Override
		protected void doCommit(DefaultTransactionStatus status) {
			this.ends.add("commit");
		}

		@Override
		protected void doRollback(DefaultTransactionStatus status) {
			this.ends.add("rollback");
		}

	}

}
