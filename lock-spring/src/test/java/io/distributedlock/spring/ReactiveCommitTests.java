package io.distributedlock.spring;

import java.time.Duration;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.LockLostException;
import io.distributedlock.LockSettings;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import io.distributedlock.test.InMemoryLockServer;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.Ordered;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests a reactive transaction inside a lock.
 */
class ReactiveCommitTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	/** Only the thread of the method sees the pause, and the watchdog does not. */
	private final ThreadLocal<Duration> pause = ThreadLocal.withInitial(() -> Duration.ZERO);

	@AutoClose
	private final LockEngine engine = LockEngine.builder()
		.store(InMemoryLockServer.create().connect("shop"))
		.ticker(() -> System.nanoTime() + this.pause.get().toNanos())
		.build();

	private final SlowTransactions transactions = new SlowTransactions();

	@Test
	void lockThatExpiresDuringAnotherCallbackPreventsTheCommit() {
		this.transactions.firstEnd.complete(null);
		Mono<Void> result = pay(TransactionSynchronizationManager.forCurrentTransaction()
			.doOnNext((manager) -> manager.registerSynchronization(new SlowCallback()))
			.then());
		assertThat(result.toFuture()).failsWithin(TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(LockLostException.class);
		LockedProxies.eventually()
			.untilAsserted(() -> assertThat(this.transactions.ending).containsExactly("rollback"));
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void keyOfAFailedCallIsKeptOnlyIfItsTransactionHasCommitted(boolean commits) {
		if (commits) {
			this.transactions.firstEnd.complete(null);
		}
		else {
			this.transactions.firstEnd.completeExceptionally(new IllegalStateException("The commit is rolled back"));
		}
		assertThat(pay(Mono.empty()).toFuture()).failsWithin(TIMEOUT);
		LockedProxies.eventually().until(() -> this.engine.held().isEmpty());
		LockedProxies.eventually().until(() -> this.engine.find(LockKey.of("payment"), null).isPresent() == commits);
	}

	@Test
	void otherEntriesOfTheContextAreNoTransaction() {
		Mono<Void> result = ((Payments) withLock().getProxy()).pay(Mono.empty());
		assertThat(result.contextWrite((context) -> context.put(String.class, "value")).toFuture())
			.succeedsWithin(TIMEOUT);
	}

	private ProxyFactory withLock() {
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (name) -> LockSettings.NONE,
				OnActiveTransaction.DEFER, true, null);
		ProxyFactory factory = new ProxyFactory(new Payments());
		factory.addAdvisor(new DefaultDistributedLockAdvisor(() -> this.engine, () -> settings, (text) -> text,
				() -> false, List::of));
		return factory;
	}

	/** Runs the work in a transaction, and then fails while it still holds the lock. */
	private Mono<Void> pay(Mono<Void> work) {
		ProxyFactory factory = withLock();
		factory.addAdvice((MethodInterceptor) (call) -> TransactionalOperator.create(this.transactions)
			.transactional((Mono<?>) call.proceed())
			.then(Mono.error(new IllegalStateException("After the commit"))));
		return ((Payments) factory.getProxy()).pay(work);
	}

	static class Payments {

		@DistributedLock(name = "${:payment}", keepFor = "1m")
		public Mono<Void> pay(Mono<Void> work) {
			return work;
		}

	}

	private final class SlowCallback implements TransactionSynchronization, Ordered {

		@Override
		public int getOrder() {
			return LOWEST_PRECEDENCE - 1;
		}

		@Override
		public Mono<Void> beforeCommit(boolean readOnly) {
			return Mono.fromRunnable(() -> ReactiveCommitTests.this.pause.set(Duration.ofHours(1)));
		}

	}

}
