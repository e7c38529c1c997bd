package io.distributedlock.spring;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockSettings;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.internal.PooledStore;
import io.distributedlock.spi.internal.SharedPool;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import io.distributedlock.test.InMemoryLockServer;
import jakarta.persistence.RollbackException;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * A commit that keeps a key waits until the store has its period (rule E10), and a
 * rollback of the call frees that key.
 */
class KeptBeforeCommitTests extends TransactionFixture {

	private final List<String> commands = new CopyOnWriteArrayList<>();

	private final LockStore store = InMemoryLockServer.create().connect("pooled");

	@AutoClose
	private final LockEngine pooled = LockEngine.builder().store(pooledStore()).build();

	private final SlowTransactions reactive = new SlowTransactions();

	/** For each commit, whether a crash directly after it would keep the key. */
	private final List<Boolean> storedAtCommit = new ArrayList<>();

	private volatile boolean reserve = true;

	@BeforeEach
	void observeCommits() {
		this.database.duringCommit = () -> this.storedAtCommit.add(isStored(this.engine));
	}

	private static boolean isStored(LockEngine locks) {
		return locks.find(LockKey.of("payment", "a"), null)
			.filter((stored) -> stored.remaining().toMinutes() > 50)
			.isPresent();
	}

	@Test
	void periodPrecedesTheCommitOfTheMethod() throws Throwable {
		this.shop.pay("a", () -> {
			this.manager.commit(begin(TransactionDefinition.PROPAGATION_NESTED));
			readOnly().executeWithoutResult((_) -> work());
		});
		assertThat(this.storedAtCommit).containsExactly(false, true);
	}

	@Test
	void periodPrecedesTheCommitOfTheCallerButNotAnUnrelatedOne() throws Throwable {
		TransactionStatus caller = begin();
		this.shop.pay("a", NOTHING);
		this.manager.commit(begin(TransactionDefinition.PROPAGATION_REQUIRES_NEW));
		this.manager.commit(caller);
		assertThat(this.storedAtCommit).containsExactly(false, true);
	}

	@Test
	void periodPrecedesTheCommitOfAFollowUpTransaction() {
		TransactionStatus caller = begin();
		afterCommit(() -> this.shop.pay("a", NOTHING));
		this.manager.commit(caller);
		assertThat(this.storedAtCommit).startsWith(false).endsWith(true);
	}

	@Test
	void undoneCallStoresNothing() throws Throwable {
		TransactionStatus caller = begin();
		TransactionStatus savepoint = begin(TransactionDefinition.PROPAGATION_NESTED);
		this.shop.pay("a", NOTHING);
		this.manager.rollback(savepoint);
		this.manager.commit(caller);
		assertThat(this.storedAtCommit).containsExactly(false);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void failedCommitFreesTheKeyOnlyIfItIsKnownToHaveRolledBack(boolean known) {
		this.database.duringCommit = () -> {
			throw new TransactionSystemException("Failed", known ? new RollbackException() : new SQLException());
		};
		assertThatExceptionOfType(TransactionSystemException.class).isThrownBy(() -> this.shop.pay("a", NOTHING));
		assertThat(isKept("a")).isEqualTo(!known);
	}

	@ParameterizedTest
	@ValueSource(ints = { TransactionDefinition.PROPAGATION_NESTED, TransactionDefinition.PROPAGATION_REQUIRES_NEW })
	void unrelatedRollbackInAJoinedCallKeepsTheKeyOfATransactionalMethod(int propagation) throws Throwable {
		TransactionStatus caller = begin();
		this.shop.pay("joined", () -> rollBack(propagation, ""));
		this.shop.pay("namesake", () -> rollBack(TransactionDefinition.PROPAGATION_NESTED, "Ledger.pay"));
		payments(this.engine).nest("nested", () -> rollBack(propagation, "Ledger.nest"));
		this.manager.commit(caller);
		assertThat(List.of("joined", "namesake", "nested")).allMatch(this::isKept);
	}

	@ParameterizedTest
	@ValueSource(ints = { TransactionDefinition.PROPAGATION_NESTED, TransactionDefinition.PROPAGATION_REQUIRES_NEW })
	void innerRollbackFreesTheKeyOfACallThatDeclaresNoTransaction(int propagation) throws Throwable {
		TransactionStatus caller = begin();
		this.shop.payWithoutAnnotation("delegated", () -> rollBack(propagation, ""));
		catchThrowable(() -> this.shop.payWithoutAnnotation("checked", () -> {
			rollBack(propagation, "");
			throw new IOException();
		}));
		this.shop.payWithoutAnnotation("savepoint", () -> {
			rollBack(propagation, "");
			this.manager.commit(begin(TransactionDefinition.PROPAGATION_NESTED));
		});
		this.manager.commit(caller);
		this.shop.payWithoutAnnotation("read", () -> {
			rollBack(propagation, "");
			readOnly().executeWithoutResult((_) -> work());
		});
		assertThat(List.of("delegated", "checked", "savepoint", "read")).noneMatch(this::isKept);
	}

	@Test
	void handledExceptionOfAnInnerTransactionKeepsTheKey() throws Throwable {
		TransactionStatus caller = begin();
		this.shop.payWithoutAnnotation("a", () -> catchThrowable(() -> payments(this.engine).decline()));
		this.manager.commit(caller);
		assertThat(isKept("a")).isTrue();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void checkedExceptionThatRolledBackAnInnerMethodFreesTheKey(boolean wrapped) {
		TransactionStatus caller = begin();
		catchThrowable(() -> this.shop.payWithoutAnnotation("a", () -> {
			Throwable declined = catchThrowable(() -> payments(this.engine).decline());
			throw wrapped ? new IOException(declined) : declined;
		}));
		this.manager.commit(caller);
		assertThat(isKept("a")).isFalse();
	}

	@ParameterizedTest
	@CsvSource({ "payBriefly, acquireOrEnqueue release", "pay, acquireOrEnqueue renew release" })
	void periodCostsOneCommandAndOnlyIfItOutlastsTheLease(String method, String expected) {
		Payments payments = payments(this.pooled);
		if (method.equals("pay")) {
			payments.nest("a", this::work);
		}
		else {
			payments.payBriefly("a");
		}
		assertThat(this.commands).containsExactly(expected.split(" "));
	}

	@Test
	void rollbackOfTheDeclaredSavepointFreesTheKey() {
		TransactionStatus caller = begin();
		payments(this.engine).nest("a", () -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly());
		this.manager.commit(caller);
		assertThat(isKept("a")).isFalse();
	}

	@Test
	void periodPrecedesTheCommitOfAMethodThatReturnsAFuture() {
		payments(this.engine).payLater("a").join();
		assertThat(this.storedAtCommit).containsExactly(true);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void periodPrecedesTheTransactionIfTheStoreHasNoReserve(boolean reserve) {
		this.reserve = reserve;
		payments(this.pooled).nest("a", () -> assertThat(isStored(this.pooled)).isEqualTo(!reserve));
		assertThat(isStored(this.pooled)).isTrue();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void periodPrecedesAReactiveCommitAndOutlastsACancellation(boolean cancelled) {
		Disposable subscription = payments(this.engine).stream("a").subscribe();
		LockedProxies.eventually().until(() -> this.reactive.ending.contains("commit"));
		assertThat(isStored(this.engine)).isTrue();
		if (cancelled) {
			subscription.dispose();
		}
		this.reactive.firstEnd.complete(null);
		LockedProxies.eventually().until(() -> this.events.contains("release"));
		assertThat(isKept("a")).isTrue();
	}

	@Test
	void periodOutlastsALeaseThatExpiresDuringTheCommit() {
		// The margin of the fixture exceeds the ttl.
		this.manager.setTransactionExecutionListeners(List.of(new LockTransactionGuard(() -> Duration.ZERO)));
		Payments payments = payments(this.engine);
		payments.streamWithoutRenewal("reactive").onErrorComplete().subscribe();
		LockedProxies.eventually().until(() -> this.reactive.ending.contains("commit"));
		this.database.duringCommit = () -> {
			Lease lease = LockContext.current().orElseThrow();
			LockedProxies.eventually().until(() -> !lease.isHeld());
		};
		catchThrowable(() -> payments.payWithoutRenewal("blocking"));
		this.reactive.firstEnd.complete(null);
		// The record of an expired lease would be removed in the background.
		LockedProxies.eventually().during(Duration.ofSeconds(1)).until(() -> isKept("blocking") && isKept("reactive"));
	}

	private void rollBack(int propagation, String name) {
		TransactionTemplate inner = new TransactionTemplate(this.manager);
		inner.setPropagationBehavior(propagation);
		inner.setName(name);
		inner.executeWithoutResult(TransactionStatus::setRollbackOnly);
	}

	private LockStore pooledStore() {
		List<Class<?>> types = new ArrayList<>(List.of(this.store.getClass().getInterfaces()));
		types.add(PooledStore.class);
		SharedPool pool = new SharedPool(() -> false, () -> this.reserve);
		return (LockStore) Proxy.newProxyInstance(getClass().getClassLoader(), types.toArray(Class<?>[]::new),
				(_, method, arguments) -> {
					if (method.getReturnType() == CompletionStage.class) {
						this.commands.add(method.getName());
					}
					return method.getName().equals("pool") ? pool : method.invoke(this.store, arguments);
				});
	}

	private Payments payments(LockEngine locks) {
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (_) -> LockSettings.NONE,
				OnActiveTransaction.DEFER, true, null);
		ProxyFactory factory = new ProxyFactory(new Payments());
		factory.addAdvisor(
				new DefaultDistributedLockAdvisor(() -> locks, () -> settings, (text) -> text, () -> false, List::of));
		TransactionInterceptor blocking = new TransactionInterceptor((TransactionManager) this.manager,
				new AnnotationTransactionAttributeSource());
		factory.addAdvice((MethodInterceptor) (call) -> (call.getMethod().getReturnType() == Flux.class)
				? TransactionalOperator.create(this.reactive).transactional((Flux<?>) call.proceed())
				: blocking.invoke(call));
		return (Payments) factory.getProxy();
	}

	static class Payments {

		@DistributedLock(name = "payment", key = "#key", keepFor = "5s")
		@Transactional
		public void payBriefly(String key) {
		}

		@Transactional(propagation = Propagation.NESTED, rollbackFor = IOException.class)
		public void decline() throws IOException {
			throw new IOException("Declined");
		}

		@DistributedLock(name = "payment", key = "#key", keepFor = "1h")
		@Transactional(propagation = Propagation.NESTED)
		public void nest(String key, Runnable work) {
			work.run();
		}

		@DistributedLock(name = "payment", key = "#key", keepFor = "1h")
		@Transactional
		public CompletableFuture<String> payLater(String key) {
			return CompletableFuture.completedFuture(key);
		}

		@DistributedLock(name = "payment", key = "#key", keepFor = "1h")
		public Flux<String> stream(String key) {
			return Flux.just(key);
		}

		@DistributedLock(name = "payment", key = "#key", keepFor = "1h", ttl = "3s", renew = "false")
		@Transactional
		public void payWithoutRenewal(String key) {
		}

		@DistributedLock(name = "payment", key = "#key", keepFor = "1h", ttl = "3s", renew = "false")
		public Flux<String> streamWithoutRenewal(String key) {
			return Flux.just(key);
		}

	}

}
