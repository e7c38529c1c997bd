package io.distributedlock.spring;

import java.time.Duration;
import java.util.ArrayList;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import reactor.core.publisher.Mono;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for transactions that end abnormally, or whose lock is lost shortly before or
 * during the commit (rule E15).
 */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
class TransactionEndTests extends LockedProxies {

	private final LockTransactionGuard guard = new LockTransactionGuard(() -> Duration.ZERO);

	private final Transactions transactions = new Transactions();

	private final Shop shop = proxy(new Shop());

	@Test
	void lossDuringTheCommitIsLoggedAsAnError() {
		this.transactions.addListener(this.guard);
		this.transactions.duringCommit = () -> takeAway("stock");
		try (CapturedLog log = new CapturedLog("io.distributedlock.spring.transaction.TransactionalCallScope")) {
			new TransactionTemplate(this.transactions).executeWithoutResult((status) -> this.shop.buy());
			assertThat(this.transactions.ends).containsExactly("commit");
			assertThat(log.containing("was lost between the last check and the commit")).singleElement()
				.asString()
				.startsWith("ERROR Lock 'stock'");
		}
	}

	@Test
	void failedRollbackReleasesTheLockAndDoesNotKeepTheKey() {
		this.transactions.addListener(this.guard);
		this.transactions.rollbackFails = true;
		TransactionStatus status = this.transactions.getTransaction(null);
		this.shop.buyOnce();
		assertThatExceptionOfType(TransactionSystemException.class)
			.isThrownBy(() -> this.transactions.rollback(status));
		assertThat(held()).isZero();
		assertThat(this.engine.find(LockKey.of("order"), null)).isEmpty();
	}

	@Test
	void failedRollbackDoesNotHideTheLossFromTheCallerOfAnAdvisedManager() {
		ProxyFactory factory = new ProxyFactory(this.transactions);
		factory.addAdvice(this.guard.advice());
		PlatformTransactionManager manager = (PlatformTransactionManager) factory.getProxy();
		this.transactions.rollbackFails = true;
		TransactionStatus status = manager.getTransaction(null);
		this.shop.buy();
		takeAway("stock");
		eventually().until(() -> held() == 0);
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> manager.commit(status))
			.satisfies(
					(ex) -> assertThat(ex.getSuppressed()).hasExactlyElementsOfTypes(TransactionSystemException.class));
		assertThat(this.transactions.ends).containsExactly("rollback");
	}

	@Test
	void transactionThatEndsWithoutCallbacksReleasesItsLocksAtTheNextCall() {
		this.transactions.addListener(this.guard);
		this.transactions.getTransaction(null);
		this.shop.buy();
		TransactionSynchronizationManager.clear();
		assertThat(held()).isOne();
		this.shop.buy();
		assertThat(held()).isZero();
	}

	@Test
	void reactiveTransactionDoesNotCommitAfterItsLockHasExpired() {
		// Only the thread of the method sees the pause, so the watchdog cannot cancel the
		// method first.
		ThreadLocal<Duration> pause = ThreadLocal.withInitial(() -> Duration.ZERO);
		SlowTransactions reactive = new SlowTransactions();
		reactive.firstEnd.complete(null);
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (name) -> LockSettings.NONE,
				OnActiveTransaction.DEFER, true, null);
		try (LockEngine paused = LockEngine.builder()
			.store(InMemoryLockServer.create().connect("paused"))
			.ticker(() -> System.nanoTime() + pause.get().toNanos())
			.build()) {
			ProxyFactory factory = new ProxyFactory(new Shop());
			factory.addAdvisor(new DefaultDistributedLockAdvisor(() -> paused, () -> settings, (text) -> text,
					() -> false, List::of));
			factory.addAdvice((MethodInterceptor) (call) -> TransactionalOperator.create(reactive)
				.transactional((Mono<?>) call.proceed()));
			Mono<Void> result = ((Shop) factory.getProxy()).run(() -> pause.set(Duration.ofHours(1)));
			assertThat(result.toFuture()).failsWithin(Duration.ofSeconds(10))
				.withThrowableThat()
				.withCauseInstanceOf(LockLostException.class);
			eventually().untilAsserted(() -> assertThat(reactive.ending).containsExactly("rollback"));
		}
	}

	static class Shop {

		@DistributedLock(name = "stock")
		public void buy() {
		}

		@DistributedLock(name = "order", keepFor = "1m")
		public void buyOnce() {
		}

		@DistributedLock(name = "stock")
		public Mono<Void> run(Runnable work) {
			return Mono.fromRunnable(work);
		}

	}

	@SuppressWarnings("serial")
	private static final class Transactions extends AbstractPlatformTransactionManager {

		private final List<String> ends = new ArrayList<>();

		private Runnable duringCommit = () -> {
		};

		private boolean rollbackFails;

		@Override
		protected Object doGetTransaction() {
			return new Object();
		}

		@Override
		protected void doBegin(Object transaction, TransactionDefinition definition) {
		}

		@Override
		protected void doCommit(DefaultTransactionStatus status) {
			this.ends.add("commit");
			this.duringCommit.run();
		}

		@Override
		protected void doRollback(DefaultTransactionStatus status) {
			this.ends.add("rollback");
			if (this.rollbackFails) {
				throw new TransactionSystemException("Connection reset");
			}
		}

	}

}
