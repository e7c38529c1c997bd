package io.distributedlock.boot.autoconfigure.transaction;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockTransactionAutoConfiguration;
import io.distributedlock.boot.autoconfigure.ReactiveLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.ReactiveLockTemplate;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.task.TaskDecorator;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The transaction rule for methods that return a future or a publisher.
 */
class AsynchronousTransactionRuleTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class,
				DistributedLockTransactionAutoConfiguration.class, ReactiveLockAutoConfiguration.class))
		.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> task)
		.withBean(Payments.class)
		.withPropertyValues("distributed-lock.store=memory");

	private final ApplicationContextRunner reactive = this.runner
		.withUserConfiguration(ReactiveTransactionTests.SynchronizingTransactions.class);

	@Test
	void futureKeepsItsKeyExactlyIfItsTransactionCommitted() {
		this.runner.withUserConfiguration(Transactions.class)
			.withBean(JdbcTransactionManager.class,
					() -> new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")))
			.run((context) -> {
				Payments payments = context.getBean(Payments.class);
				assertThatException().isThrownBy(() -> payments.future(new IllegalStateException()).join())
					.withCauseInstanceOf(IllegalStateException.class);
				assertThatException().isThrownBy(() -> payments.future(new IOException()).join())
					.withCauseInstanceOf(IOException.class);
				assertThatException().isThrownBy(() -> payments.future(new IOException()).join())
					.withCauseInstanceOf(LockNotAcquiredException.class);
			});
	}

	@Test
	void monoKeepsItsKeyExactlyIfItsTransactionCommitted() {
		this.reactive.run((context) -> {
			Payments payments = context.getBean(Payments.class);
			assertThatExceptionOfType(IllegalStateException.class)
				.isThrownBy(() -> payments.mono(Mono.error(new IllegalStateException())).block(TIMEOUT));
			assertThatException().isThrownBy(() -> payments.mono(Mono.error(new IOException())).block(TIMEOUT))
				.withCauseInstanceOf(IOException.class);
			assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> payments.mono(Mono.empty()).block(TIMEOUT));
		});
	}

	@Test
	void lockInsideAReactiveTransactionIsRejectedUnlessItIsReentered() {
		this.reactive.run((context) -> {
			ReactiveLockTemplate locks = context.getBean(ReactiveLockTemplate.class);
			Payments payments = context.getBean(Payments.class);
			payments.mono(locks.execute(LockRequest.of("payment"), (lease) -> Mono.empty())).block(TIMEOUT);
			assertThatExceptionOfType(IllegalTransactionStateException.class)
				.isThrownBy(() -> TransactionalOperator.create(context.getBean(ReactiveTransactionManager.class))
					.transactional(locks.execute(LockRequest.of("stock"), (lease) -> Mono.empty()))
					.block(TIMEOUT))
				.withMessageContaining("ReactiveLockTemplate acquires the lock 'stock' inside a transaction");
		});
	}

	@Test
	void rejectModeCoversReactiveTransactions() {
		this.reactive.withPropertyValues("distributed-lock.transaction.on-active-transaction=reject").run((context) -> {
			Mono<Void> payment = context.getBean(Payments.class).mono(Mono.empty());
			TransactionalOperator transaction = TransactionalOperator
				.create(context.getBean(ReactiveTransactionManager.class));
			assertThatExceptionOfType(IllegalTransactionStateException.class)
				.isThrownBy(() -> transaction.transactional(payment).block(TIMEOUT));
			assertThat(payment.thenReturn("paid").block(TIMEOUT)).isEqualTo("paid");
		});
	}

	@EnableTransactionManagement
	static class Transactions {

	}

	@Transactional
	@DistributedLock(name = "${:payment}", waitTime = "0s", keepFor = "1m")
	static class Payments {

		public CompletableFuture<Void> future(Exception failure) throws Exception {
			throw failure;
		}

		public Mono<Void> mono(Mono<Void> work) {
			return work;
		}

	}

}
