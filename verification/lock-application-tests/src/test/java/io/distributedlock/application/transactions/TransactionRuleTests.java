package io.distributedlock.application.transactions;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.Lock;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockInspector;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.application.transactions.Bank.Manager;
import io.distributedlock.spring.cache.LockingCaches;
import io.distributedlock.spring.cache.OnLockFailure;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.Session;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * The parts of the transaction rule that {@link TransactionMatrixTests} does not vary.
 */
@ExtendWith(OutputCaptureExtension.class)
@Tag("gate")
class TransactionRuleTests {

	private static Bank jdbc;

	private static Bank jpa;

	@BeforeAll
	static void start() {
		jdbc = new Bank(Manager.LAZY_JDBC, "distributed-lock.locks.account.wait-time=30s");
		jpa = new Bank(Manager.JPA, "distributed-lock.locks.account.wait-time=30s");
	}

	@AfterAll
	static void stop() {
		jdbc.close();
		jpa.close();
	}

	@Test
	void lockIsReleasedAfterAllCallbacksOfTheTransaction() {
		String id = jdbc.openAccount();
		List<Boolean> held = new ArrayList<>();
		IntConsumer check = (status) -> held.add(LockContext.current("account").isPresent());
		jdbc.transaction().executeWithoutResult((status) -> {
			call(() -> jdbc.teller.required(id, () -> jdbc.deposit(id)));
			afterCompletion(check);
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
				@Override
				public void afterCommit() {
					TransactionRuleTests.afterCompletion(check);
				}
			});
		});
		assertThat(held).containsExactly(true, true);
		assertThat(LockContext.leases()).isEmpty();
	}

	@ParameterizedTest
	@EnumSource(names = { "LAZY_JDBC", "JPA" })
	void afterCommitCallsLoseNoUpdateWithMoreCallersThanConnections(Manager manager) throws Exception {
		Bank bank = (manager == Manager.JPA) ? jpa : jdbc;
		String id = bank.openAccount();
		List<Throwable> failures = new CopyOnWriteArrayList<>();
		Callable<?> deposit = (manager == Manager.JPA) ? () -> entities().find(Account.class, id).balance++
				: () -> bank.deposit(id);
		inParallel(() -> bank.transaction().executeWithoutResult((status) -> {
			Bank.balance(bank.sql, id);
			afterCompletion((outcome) -> failures.add(catchThrowable(() -> bank.teller.required(id, deposit))));
		}));
		assertThat(failures).hasSize(96).containsOnlyNulls();
		assertThat(bank.committedBalance(id)).isEqualTo(96);
	}

	@Test
	void callAfterARollbackDoesNotFlushTheEntitiesThatWereRolledBack() {
		String rolledBack = jpa.openAccount();
		String id = jpa.openAccount();
		jpa.transaction().executeWithoutResult((status) -> {
			entities().find(Account.class, rolledBack).balance = 100;
			afterCompletion((outcome) -> call(
					() -> jpa.teller.required(id, () -> entities().find(Account.class, id).balance++)));
			status.setRollbackOnly();
		});
		assertThat(List.of(jpa.committedBalance(rolledBack), jpa.committedBalance(id))).containsExactly(0, 1);
	}

	@ParameterizedTest
	@EnumSource(names = { "LAZY_JDBC", "JPA" })
	void callAfterAReadOnlyTransactionCommitsBeforeTheRelease(Manager manager) {
		Bank bank = (manager == Manager.JPA) ? jpa : jdbc;
		String id = bank.openAccount();
		Callable<?> deposit = (manager == Manager.JPA) ? () -> entities().find(Account.class, id).balance++
				: () -> bank.deposit(id);
		Callable<?> inTransaction = () -> bank.transaction().execute((status) -> call(deposit));
		List<Callable<?>> calls = List.of(() -> bank.teller.required(id, deposit),
				() -> bank.teller.plain(id, inTransaction), () -> bank.teller.plain(id, () -> bank.deposit(id)),
				() -> bank.locks.execute(LockRequest.of("account", id), (lease) -> call(inTransaction)),
				() -> bank.teller.plain(id, () -> bank.teller.required(id, deposit)));
		List<Integer> balances = new ArrayList<>();
		Runnable deposits = () -> calls.forEach((each) -> {
			call(each);
			balances.add(bank.committedBalance(id));
		});
		for (boolean rollback : List.of(false, true)) {
			readOnly(bank).executeWithoutResult((status) -> {
				call((manager == Manager.JPA) ? () -> entities().find(Account.class, id)
						: () -> Bank.balance(bank.sql, id));
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void afterCommit() {
						deposits.run();
					}
				});
				afterCompletion((outcome) -> deposits.run());
				if (rollback) {
					status.setRollbackOnly();
				}
			});
		}
		assertThat(balances).isEqualTo(IntStream.rangeClosed(1, 15).boxed().toList());
		assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
		assertThat(
				bank.context.getBean("mainPool", HikariDataSource.class).getHikariPoolMXBean().getActiveConnections())
			.isZero();
	}

	@Test
	void onlyACallThatMayWriteLeavesAReadOnlyTransaction(CapturedOutput output) {
		try (Bank bank = new Bank(Manager.JDBC)) {
			Callable<?> connection = () -> TransactionSynchronizationManager.getResource(bank.sql.getDataSource());
			List<Object> connections = new ArrayList<>();
			readOnly(bank).executeWithoutResult((status) -> afterCompletion((outcome) -> {
				connections.add(call(connection));
				connections.add(call(() -> bank.teller.readOnly("1", connection)));
				connections.add(call(() -> bank.teller.required("1", connection)));
				connections.add(call(() -> bank.teller.readOnly("1", () -> bank.teller.named("2", connection))));
			}));
			assertThat(connections.get(0)).isSameAs(connections.get(1))
				.isSameAs(connections.get(3))
				.isNotSameAs(connections.get(2));
			assertThat(output.toString().lines())
				.anyMatch((line) -> line.matches(".*named.* inside a transaction that is already active.*"))
				.noneMatch((line) -> line.contains("Teller.readOnly"));
		}
	}

	@Test
	void callAfterACommitRollsBackWhenItsLockIsLost() {
		String id = jdbc.openAccount();
		List<Throwable> failures = new ArrayList<>();
		jdbc.transaction()
			.executeWithoutResult((status) -> afterCompletion(
					(outcome) -> failures.add(catchThrowable(() -> jdbc.teller.required(id, () -> {
						jdbc.deposit(id);
						return loseInnermostLock(jdbc);
					})))));
		assertThat(failures).singleElement().isInstanceOf(LockLostException.class);
		assertThat(jdbc.committedBalance(id)).isZero();
	}

	@Test
	void rollbackOfANestedTransactionFreesOnlyTheKeysOfItsOwnCalls() {
		String id = jdbc.openAccount();
		LockRequest fee = LockRequest.of("fee", id).withKeepFor(Duration.ofMinutes(1));
		LockRequest payment = LockRequest.of("payment", id).withKeepFor(Duration.ofMinutes(1));
		TransactionTemplate nested = new TransactionTemplate(jdbc.transaction().getTransactionManager());
		nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
		jdbc.transaction().executeWithoutResult((outer) -> {
			jdbc.locks.execute(fee, (lease) -> jdbc.deposit(id));
			nested.executeWithoutResult((status) -> {
				jdbc.locks.execute(payment, (lease) -> jdbc.deposit(id));
				status.setRollbackOnly();
			});
		});
		assertThat(jdbc.committedBalance(id)).isOne();
		assertThat(jdbc.locks.tryAcquire(fee.withWaitTime(Duration.ZERO))).isEmpty();
		jdbc.locks.execute(payment, (lease) -> jdbc.deposit(id));
		assertThat(jdbc.committedBalance(id)).isEqualTo(2);
	}

	@Test
	void repeatedCallInOneTransactionIsNotAcquiredUnlessTheFirstWasRolledBack() {
		String id = jdbc.openAccount();
		LockRequest payment = LockRequest.of("payment", id).withKeepFor(Duration.ofMinutes(1));
		jdbc.transaction().executeWithoutResult((status) -> {
			Object beforePayment = status.createSavepoint();
			jdbc.locks.execute(payment, (lease) -> jdbc.deposit(id));
			status.rollbackToSavepoint(beforePayment);
			jdbc.locks.execute(payment, (lease) -> jdbc.deposit(id));
			status.rollbackToSavepoint(status.createSavepoint());
			assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> jdbc.locks.execute(payment, (lease) -> jdbc.deposit(id)))
				.withMessageContaining("earlier call in the same transaction");
		});
		assertThat(jdbc.committedBalance(id)).isOne();
		assertThat(jdbc.locks.tryAcquire(payment.withWaitTime(Duration.ZERO))).isEmpty();
	}

	@Test
	void handledFailureOfAnInnerTransactionKeepsTheKey() {
		LockRequest payment = payment(jdbc.openAccount());
		jdbc.locks.execute(payment, (lease) -> catchThrowable(() -> jdbc.transaction()
			.executeWithoutResult((outer) -> jdbc.transaction().executeWithoutResult((inner) -> {
				throw new IllegalStateException("The audit log is full");
			}))));
		assertThat(jdbc.locks.tryAcquire(payment)).isEmpty();
	}

	@Test
	void failedRollbackFreesTheKey() {
		LockRequest payment = payment(jdbc.openAccount());
		assertThatException().isThrownBy(() -> jdbc.locks.executeWithoutResult(payment, (lease) -> jdbc.transaction()
			.executeWithoutResult((status) -> jdbc.sql.execute(TransactionDatabase.disconnect()))));
		assertThat(jdbc.locks.acquire(payment).release()).isTrue();
	}

	@Test
	void entityThatFailsValidationAtTheCommitFreesTheKey() {
		String id = jpa.openAccount();
		assertThatExceptionOfType(TransactionSystemException.class).isThrownBy(() -> jpa.locks.execute(payment(id),
				(lease) -> jpa.transaction().execute((status) -> entities().find(Account.class, id).balance = 1001)));
		assertThat(jpa.locks.acquire(payment(id)).release()).isTrue();
	}

	@Test
	void callAfterACommitThrowsIfAHandledFailureRollsItBack() {
		List<Throwable> failures = new ArrayList<>();
		jdbc.transaction()
			.executeWithoutResult((status) -> afterCompletion(
					(outcome) -> failures.add(catchThrowable(() -> jdbc.teller.plain("handled", () -> {
						jdbc.transaction().executeWithoutResult(TransactionStatus::setRollbackOnly);
						return "done";
					})))));
		assertThat(failures).singleElement().isInstanceOf(UnexpectedRollbackException.class);
	}

	private static LockRequest payment(String id) {
		return LockRequest.of("payment", id).withKeepFor(Duration.ofMinutes(1)).withWaitTime(Duration.ZERO);
	}

	@Test
	void executeAllWaitsForTheCommitAndKeepsOnlyTheKeysThatSpecifyIt() {
		LockRequest kept = LockRequest.of("kept", jdbc.openAccount()).withKeepFor(Duration.ofMinutes(1));
		LockRequest other = LockRequest.of("other", jdbc.openAccount());
		jdbc.transaction()
			.executeWithoutResult(
					(status) -> assertThat(jdbc.locks.executeAll(List.of(kept, other), (leases) -> leases).isHeld())
						.isTrue());
		assertThat(jdbc.locks.tryAcquire(kept.withWaitTime(Duration.ZERO))).isEmpty();
		assertThat(jdbc.locks.acquire(other.withWaitTime(Duration.ZERO)).release()).isTrue();
	}

	@Test
	void failedCallThatTheCallerCommitsIsReported(CapturedOutput output) {
		LockRequest payment = LockRequest.of("refund", jdbc.openAccount()).withKeepFor(Duration.ofMinutes(1));
		jdbc.transaction()
			.executeWithoutResult((status) -> catchThrowable(() -> jdbc.locks.executeWithoutResult(payment, (lease) -> {
				throw new IllegalStateException("declined");
			})));
		assertThat(output).contains("failed under the lock 'refund', but the caller's transaction committed");
		assertThat(jdbc.locks.acquire(payment.withWaitTime(Duration.ZERO)).release()).isTrue();
	}

	@Test
	void leasesThatAreClosedInsideTransactionsLoseNoUpdate(CapturedOutput output) throws Exception {
		String id = jdbc.openAccount();
		Lock lock = jdbc.locks.asLock(LockRequest.of("account", id));
		inParallel(() -> jdbc.transaction().executeWithoutResult((status) -> {
			lock.lock();
			jdbc.deposit(id);
			lock.unlock();
			assertThat(jdbc.locks.current(LockRequest.of("account", id))).isPresent();
		}));
		assertThat(jdbc.committedBalance(id)).isEqualTo(96);
		assertThat(jdbc.context.getBean(LockInspector.class).held()).isEmpty();
		assertThat(output).doesNotContain("released the lock 'account'");
	}

	@ParameterizedTest
	@EnumSource(names = { "LAZY_JDBC", "JPA" })
	void afterCommitCallsWithNewTransactionsNeedNoSecondConnection(Manager manager) throws Exception {
		Bank bank = (manager == Manager.JPA) ? jpa : jdbc;
		String id = bank.openAccount();
		Callable<?> deposit = (manager == Manager.JPA) ? () -> entities().find(Account.class, id).balance++
				: () -> bank.deposit(id);
		Callable<?> read = (manager == Manager.JPA) ? () -> entities().find(Account.class, id)
				: () -> Bank.balance(bank.sql, id);
		List<Throwable> failures = new CopyOnWriteArrayList<>();
		inParallel(() -> bank.transaction().executeWithoutResult((status) -> {
			call(read);
			afterCompletion((outcome) -> failures.add(catchThrowable(() -> bank.teller.requiresNew(id, deposit))));
		}));
		assertThat(failures).hasSize(96).containsOnlyNulls();
		assertThat(bank.committedBalance(id)).isEqualTo(96);
	}

	@Test
	void newTransactionAfterARollbackDoesNotFlushTheEntitiesThatWereRolledBack() {
		String rolledBack = jpa.openAccount();
		String id = jpa.openAccount();
		jpa.transaction().executeWithoutResult((status) -> {
			entities().find(Account.class, rolledBack).balance = 100;
			afterCompletion((outcome) -> call(
					() -> jpa.teller.requiresNew(id, () -> entities().find(Account.class, id).balance++)));
			status.setRollbackOnly();
		});
		assertThat(List.of(jpa.committedBalance(rolledBack), jpa.committedBalance(id))).containsExactly(0, 1);
	}

	@Test
	void failedNewTransactionOfACallbackLeavesTheCallersEntitiesManaged() {
		String id = jpa.openAccount();
		List<Object> seen = new CopyOnWriteArrayList<>();
		jpa.transaction().executeWithoutResult((status) -> {
			Account mine = entities().find(Account.class, id);
			afterCompletion((outcome) -> {
				seen.add(catchThrowable(() -> jpa.teller.requiresNew(id, () -> {
					seen.add(entities().contains(mine));
					throw new IllegalStateException("The listener fails");
				})).getMessage());
				seen.add(entities().contains(mine));
			});
		});
		assertThat(seen).containsExactly(false, "The listener fails", true);
	}

	@Test
	void newTransactionOfACallbackHasTheFilterThatTheManagerEnables() {
		String id = jpa.openAccount();
		List<Boolean> filtered = new CopyOnWriteArrayList<>();
		JpaTransactionManager manager = jpa.context.getBean(JpaTransactionManager.class);
		manager.setEntityManagerInitializer((created) -> created.unwrap(Session.class).enableFilter("tenant"));
		try {
			jpa.transaction()
				.executeWithoutResult((status) -> afterCompletion((outcome) -> call(() -> jpa.teller.requiresNew(id,
						() -> filtered.add(entities().unwrap(Session.class).getEnabledFilter("tenant") != null)))));
		}
		finally {
			manager.setEntityManagerInitializer(null);
		}
		assertThat(filtered).containsExactly(true);
	}

	@Test
	void rejectModeCoversTheTemplate() {
		try (Bank bank = new Bank(Manager.JDBC, "distributed-lock.transaction.on-active-transaction=reject")) {
			assertThatExceptionOfType(IllegalTransactionStateException.class)
				.isThrownBy(() -> bank.transaction()
					.execute((status) -> bank.locks.execute(LockRequest.of("account"), Lease::key)))
				.withMessageContaining("LockTemplate.execute acquires the lock 'account'");
			String id = bank.openAccount();
			bank.locks.execute(LockRequest.of("account"),
					(lease) -> bank.transaction().execute((status) -> bank.deposit(id)));
			assertThat(bank.committedBalance(id)).isOne();
		}
	}

	@Test
	void managerWithoutSynchronizationIsAwaited() {
		AbstractPlatformTransactionManager audit = jdbc.context.getBean("audit",
				AbstractPlatformTransactionManager.class);
		audit.setTransactionSynchronization(AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER);
		try {
			jdbc.transaction("audit", Propagation.REQUIRED)
				.executeWithoutResult((status) -> assertThat(
						jdbc.locks.execute(LockRequest.of("unsynchronized"), (lease) -> lease).isHeld())
					.isTrue());
			assertThat(LockContext.leases()).isEmpty();
		}
		finally {
			audit.setTransactionSynchronization(AbstractPlatformTransactionManager.SYNCHRONIZATION_ALWAYS);
		}
	}

	@Test
	void lazyConnectionIsNotFetchedForTheSnapshotCheck() {
		HikariDataSource pool = jdbc.context.getBean("mainPool", HikariDataSource.class);
		Object active = repeatableRead(jdbc).execute((status) -> call(
				() -> jdbc.teller.required("lazy", () -> pool.getHikariPoolMXBean().getActiveConnections())));
		assertThat(active).isEqualTo(0);
	}

	@ParameterizedTest
	@EnumSource(names = { "LAZY_JDBC", "JPA" })
	void oldSnapshotIsRejectedUnlessTheMethodLeavesTheTransaction(Manager manager) {
		Bank bank = (manager == Manager.JPA) ? jpa : jdbc;
		String id = bank.openAccount();
		Callable<?> work = () -> "ran";
		repeatableRead(bank).executeWithoutResult((status) -> {
			Bank.balance(bank.sql, id);
			List<Callable<?>> joining = List.of(() -> bank.teller.plain(id, work), () -> bank.teller.required(id, work),
					() -> bank.teller.named(id, work), () -> bank.teller.supports(id, work),
					() -> bank.locks.execute(LockRequest.of("account", id), (lease) -> work.call()));
			assertThat(joining).allSatisfy(
					(call) -> assertThatExceptionOfType(IllegalTransactionStateException.class).isThrownBy(call::call)
						.withMessageContainingAll("'account'", "READ_COMMITTED", "lockAll", "NOT_SUPPORTED")
						.withMessageNotContaining("REQUIRES_NEW"));
			assertThat(call(() -> bank.teller.audited("1", work))).isEqualTo("ran");
			assertThat(call(() -> bank.teller.notSupported("2", work))).isEqualTo("ran");
			assertThat(call(() -> bank.teller.requiresNew("3", work))).isEqualTo("ran");
		});
	}

	@Test
	void remediesForAnOldSnapshotWorkWithMoreCallersThanConnections() throws Exception {
		String id = jdbc.openAccount();
		inParallel(() -> {
			Bank.balance(jdbc.sql, id);
			call(() -> jdbc.teller.plain(id, () -> repeatableRead(jdbc).execute((status) -> jdbc.deposit(id))));
		});
		TransactionTemplate readCommitted = jdbc.transaction();
		readCommitted.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
		inParallel(() -> readCommitted.executeWithoutResult((status) -> {
			Bank.balance(jdbc.sql, id);
			call(() -> jdbc.teller.required(id, () -> jdbc.deposit(id)));
		}));
		assertThat(jdbc.committedBalance(id)).isEqualTo(192);
	}

	@Test
	void lossOfACacheLockDoesNotRollBackTheLoader() {
		String id = jdbc.openAccount();
		lockingCache(jdbc).get(id, () -> jdbc.transaction().execute((status) -> {
			loseInnermostLock(jdbc);
			return jdbc.deposit(id);
		}));
		assertThat(jdbc.committedBalance(id)).isOne();
	}

	@Test
	void cacheMissLeavesThePersistenceContextAlone(CapturedOutput output) {
		String id = jpa.openAccount();
		jpa.transaction().executeWithoutResult((status) -> {
			Account account = entities().find(Account.class, id);
			jpa.outside.update("UPDATE rule_account SET balance = 7 WHERE id = ?", id);
			assertThat(lockingCache(jpa).get(id, () -> account.balance)).isZero();
			assertThat(lockingCache(jpa).<Integer>get(id,
					() -> jpa.locks.execute(LockRequest.of("account", id), (lease) -> account.balance)))
				.isEqualTo(7);
		});
		assertThat(output).doesNotContain("released the lock 'cache'");
	}

	private static Cache lockingCache(Bank bank) {
		SimpleCacheManager manager = new SimpleCacheManager();
		// A subclass is not recognized as local to the JVM.
		manager.setCaches(List.of(new ConcurrentMapCache("balances") {
		}));
		manager.afterPropertiesSet();
		return new LockingCaches(bank.locks, "cache", Set.of(), OnLockFailure.THROW, Runnable::run).decorate(manager)
			.getCache("balances");
	}

	private static boolean loseInnermostLock(Bank bank) {
		Lease lease = LockContext.current().orElseThrow();
		return bank.context.getBean(LockInspector.class).forceRelease(lease.key(), null, lease.fencingToken());
	}

	private static EntityManager entities() {
		return SharedEntityManagerCreator.createSharedEntityManager(jpa.context.getBean(EntityManagerFactory.class));
	}

	private static TransactionTemplate readOnly(Bank bank) {
		TransactionTemplate template = bank.transaction();
		template.setReadOnly(true);
		return template;
	}

	private static TransactionTemplate repeatableRead(Bank bank) {
		TransactionTemplate template = bank.transaction();
		template.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
		return template;
	}

	private static void afterCompletion(IntConsumer callback) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
			@Override
			public void afterCompletion(int status) {
				callback.accept(status);
			}
		});
	}

	private static Object call(Callable<?> call) {
		try {
			return call.call();
		}
		catch (Exception ex) {
			throw new IllegalStateException(ex);
		}
	}

	/** Makes 96 calls on 32 threads. The pools have four connections. */
	private static void inParallel(Runnable call) throws Exception {
		ExecutorService threads = Executors.newFixedThreadPool(32);
		try {
			for (Future<Object> result : threads.invokeAll(Collections.nCopies(96, Executors.callable(call)))) {
				result.get();
			}
		}
		finally {
			threads.shutdownNow();
		}
	}

}
