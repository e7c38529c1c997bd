package io.distributedlock.spring;

import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.hook.Internals;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import jakarta.persistence.RollbackException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Mono;

import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.core.OrderComparator;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Tests the order of a commit and a release, the veto of a commit, and when a key is
 * kept.
 */
class CommitOrderTests extends TransactionFixture {

	@Test
	void lockIsInsideTheAspectsOfTheApplicationAndOutsideTheTransaction() throws Throwable {
		DefaultPointcutAdvisor aspect = new DefaultPointcutAdvisor();
		aspect.setOrder(1000);
		assertThat(OrderComparator.INSTANCE.compare(aspect, advisor(OnActiveTransaction.DEFER))).isNegative();
		this.shop.buy(NOTHING);
		assertThat(this.events).containsExactly("commit", "release");
	}

	@ParameterizedTest
	@CsvSource({ "true, commit", "true, rollback", "false, commit", "false, rollback" })
	void lockIsHeldUntilTheTransactionOfTheCallerEnds(boolean synchronizes, String end) throws Throwable {
		if (!synchronizes) {
			this.manager.setTransactionSynchronization(AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER);
		}
		TransactionStatus transaction = begin();
		this.shop.pay("a", NOTHING);
		assertThat(Internals.ACCESS.forTask(LockContext.owner()).enclosingLeases(LockKey.of("payment", "a"))).isEmpty();
		if (end.equals("commit")) {
			this.manager.commit(transaction);
		}
		else {
			this.manager.rollback(transaction);
		}
		assertThat(this.events).containsExactly(end, "release");
		assertThat(isKept("a")).isEqualTo(end.equals("commit"));
		assertThat(this.log.containing("The key is")).isEmpty();
		assertThat(this.log.containing("ERROR")).isEmpty();
		assertThat(this.log.containing("inside a transaction that is already active")).hasSize(1);
	}

	@Test
	void lostLockRollsBackAllButReadOnlyTransactions() throws Throwable {
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.shop.buy(this::loseLock));
		TransactionStatus transaction = begin();
		this.shop.buy(NOTHING);
		loseLock();
		readOnly().executeWithoutResult((status) -> this.events.add("read"));
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.manager.commit(transaction));
		assertThat(this.events).containsExactly("rollback", "read", "commit", "rollback");
	}

	@Test
	void leaseWithLessThanTheMarginRollsBack() {
		try (Lease lease = this.engine.acquire(LockRequest.of("short").withTtl(Duration.ofSeconds(4)))) {
			assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.manager.commit(begin()))
				.withMessageContainingAll("commit-margin", String.valueOf(lease.fencingToken()));
		}
		assertThat(this.events).containsExactly("rollback", "release");
	}

	@Test
	void lossWithoutATransactionIsReportedToTheCaller() {
		assertThatExceptionOfType(LockLostException.class)
			.isThrownBy(() -> this.shop.payWithoutAnnotation("a", this::loseLock));
	}

	@Test
	void lossInsideATransactionIsReportedWhenTheMethodReturns() {
		TransactionStatus transaction = begin();
		Throwable failure = catchThrowable(() -> this.shop.payWithoutAnnotation("a", this::loseLock));
		this.manager.rollback(transaction);
		assertThat(failure).isInstanceOf(LockLostException.class);
	}

	@Test
	void clearedKeyCanBeKeptAgainDuringAnOuterTransaction() throws Throwable {
		LockKey key = LockKey.of("payment", "a");
		TransactionStatus outer = begin();
		TransactionStatus inner = begin(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		this.shop.pay("a", NOTHING);
		this.manager.commit(inner);
		this.engine.clearKeptKey(key, null, this.engine.find(key, null).orElseThrow().period());
		Throwable failure = this.engine.execute(LockRequest.of("payment", "a"),
				(lease) -> catchThrowable(() -> this.shop.pay("a", NOTHING)));
		this.manager.commit(outer);
		assertThat(failure).isNull();
	}

	@Test
	void lossDuringTheCommitIsLoggedWithItsToken() throws Throwable {
		this.manager.setTransactionSynchronization(AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER);
		this.database.duringCommit = this::loseLock;
		TransactionStatus transaction = begin();
		this.shop.buy(NOTHING);
		long token = LockContext.leases().get(0).fencingToken();
		this.manager.commit(transaction);
		assertThat(this.log.containing("(token " + token + ") was lost between the last check")).hasSize(1);
	}

	@Test
	void lostLockOfTheThreadDoesNotAffectAReactiveTransaction() {
		SlowTransactions reactive = new SlowTransactions();
		reactive.addListener(this.guard);
		reactive.firstEnd.complete(null);
		Lease lease = this.engine.acquire(LockRequest.of("stock"));
		loseLock();
		Throwable failure = catchThrowable(TransactionalOperator.create(reactive).transactional(Mono.empty())::block);
		lease.release();
		assertThat(failure).isNull();
		assertThat(reactive.ending).containsExactly("commit");
	}

	@Test
	void oldSnapshotIsRejectedUnlessTheMethodHasItsOwnTransaction() throws Throwable {
		this.database.isolation = Connection.TRANSACTION_REPEATABLE_READ;
		TransactionStatus transaction = begin();
		Throwable rejection = catchThrowable(() -> this.shop.buy(NOTHING));
		this.shop.paySeparately("a", NOTHING);
		this.manager.rollback(transaction);
		assertThat(rejection).isInstanceOf(IllegalTransactionStateException.class)
			.hasMessageContaining("REPEATABLE READ");
		assertThat(isKept("a")).isTrue();
	}

	@Test
	void rejectModeRejectsALockInsideTheTransactionOfTheCaller() {
		this.shop = shop(OnActiveTransaction.REJECT);
		TransactionStatus transaction = begin();
		Throwable rejection = catchThrowable(() -> this.shop.buy(NOTHING));
		this.manager.rollback(transaction);
		assertThat(rejection).hasMessageContainingAll("is REJECT", "To keep one transaction");
	}

	@Test
	void keptKeyInTransactionsOfTwoManagersIsRejected() throws Throwable {
		DataSourceTransactionManager other = manager(new RecordingDataSource(this.events));
		TransactionStatus outer = begin();
		TransactionStatus inner = other.getTransaction(null);
		Throwable rejection = catchThrowable(() -> this.shop.pay("a", NOTHING));
		this.shop.buy(NOTHING);
		other.commit(inner);
		this.manager.commit(outer);
		assertThat(rejection).hasMessageContaining("several transaction managers");
		assertThat(this.events).containsExactly("commit", "commit", "release");
	}

	@Test
	void repetitionInOneTransactionIsRejectedUnlessTheFirstCallWasUndone() throws Throwable {
		TransactionStatus transaction = begin();
		this.shop.pay("a", NOTHING);
		this.shop.paySeparately("b", NOTHING);
		TransactionStatus nested = begin(TransactionDefinition.PROPAGATION_NESTED);
		this.shop.pay("c", NOTHING);
		this.shop.pay("d", NOTHING);
		this.manager.rollback(nested);
		Throwable[] repetitions = List.of("a", "b", "c")
			.stream()
			.map((key) -> catchThrowable(() -> this.shop.pay(key, NOTHING)))
			.toArray(Throwable[]::new);
		this.manager.commit(transaction);
		assertThat(repetitions[0]).isInstanceOf(LockNotAcquiredException.class);
		assertThat(repetitions[1]).isInstanceOf(LockNotAcquiredException.class);
		assertThat(repetitions[2]).isNull();
		assertThat(List.of("a", "b", "c", "d")).filteredOn(this::isKept).containsExactly("a", "b", "c");
	}

	@Test
	void keyIsKeptIfAnInnerTransactionCommittedBeforeTheFailure() {
		catchThrowable(() -> this.shop.payWithoutAnnotation("a", () -> {
			this.manager.commit(begin());
			throw new IllegalStateException();
		}));
		assertThat(isKept("a")).isTrue();
		assertThat(this.log.containing("The key is kept")).hasSize(1);
	}

	@Test
	void keyIsFreedOnlyIfTheMethodRollsBackItsOwnTransaction() throws Throwable {
		this.shop.pay("own", () -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly());
		this.shop.payWithoutAnnotation("template", () -> rollBackSeparately(true));
		this.shop.payWithoutAnnotation("handled", () -> rollBackSeparately(false));
		TransactionStatus transaction = begin();
		this.shop.pay("other", () -> rollBackSeparately(true));
		this.manager.commit(transaction);
		assertThat(List.of("own", "template", "handled", "other")).filteredOn(this::isKept)
			.containsExactly("handled", "other");
	}

	@Test
	void keyIsFreedIfJpaRollsBackAtTheCommit() {
		this.database.duringCommit = () -> {
			throw new TransactionSystemException("Invalid", new RollbackException());
		};
		assertThat(catchThrowable(() -> this.shop.pay("a", NOTHING))).hasMessage("Invalid");
		assertThat(isKept("a")).isFalse();
	}

	@Test
	void keyOfWorkOutsideTheTransactionOfTheCallerSurvivesItsRollback() throws Throwable {
		TransactionStatus transaction = begin();
		this.shop.payWithoutAnnotation("outside",
				() -> this.manager.commit(begin(TransactionDefinition.PROPAGATION_NOT_SUPPORTED)));
		this.shop.payWithoutAnnotation("inside", NOTHING);
		this.manager.rollback(transaction);
		assertThat(List.of("outside", "inside")).filteredOn(this::isKept).containsExactly("outside");
	}

	@Test
	void callerThatCommitsAfterAFailureKeepsTheKeyOnlyOfACheckedException() {
		TransactionStatus transaction = begin();
		for (Throwable failure : List.of(new IOException("checked"), new IllegalStateException("unchecked"),
				new AssertionError("error"))) {
			catchThrowable(() -> this.shop.payWithoutAnnotation(failure.getMessage(), () -> {
				throw failure;
			}));
		}
		this.manager.commit(transaction);
		assertThat(List.of("checked", "unchecked", "error")).filteredOn(this::isKept).containsExactly("checked");
		assertThat(this.log.containing("The key is not kept")).hasSize(1);
		assertThat(this.log.containing("The key is kept")).hasSize(1);
	}

	@Test
	void keyIsKeptIfSpringReportsARollbackAfterTheDatabaseHasCommitted() throws Throwable {
		TransactionStatus transaction = begin();
		this.shop.pay("a", NOTHING);
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void beforeCommit(boolean readOnly) {
				CommitOrderTests.this.manager.rollback(begin());
			}

		});
		assertThatExceptionOfType(UnexpectedRollbackException.class).isThrownBy(() -> this.manager.commit(transaction));
		assertThat(this.events).containsExactly("commit", "release");
		assertThat(isKept("a")).isTrue();
	}

	@Test
	void lossIsAddedToTheFailureOfTheMethod() {
		Throwable failure = catchThrowable(() -> this.shop.payWithoutAnnotation("a", () -> {
			loseLock();
			throw new IllegalStateException();
		}));
		assertThat(failure.getSuppressed()).singleElement()
			.isInstanceOf(LockLostException.class)
			.asString()
			.doesNotContain("ran to completion");
	}

	@Test
	void failedCallThatDoomsTheTransactionOfItsCallerIsNotRepeated() {
		TransactionStatus transaction = begin();
		catchThrowable(() -> this.shop.payWithoutAnnotation("a", () -> {
			this.manager.rollback(begin());
			throw new IllegalStateException();
		}));
		Throwable repetition = catchThrowable(() -> this.shop.payWithoutAnnotation("a", NOTHING));
		this.manager.rollback(transaction);
		assertThat(repetition).isInstanceOf(LockNotAcquiredException.class);
	}

	@Test
	void managerWithoutTheGuardHoldsEachLockUntilTheEndOfItsOwnTransaction() throws Throwable {
		this.manager.setTransactionExecutionListeners(List.of());
		TransactionStatus outer = begin();
		this.shop.buy(NOTHING);
		TransactionStatus inner = begin(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		this.shop.pay("a", NOTHING);
		this.manager.commit(inner);
		this.manager.commit(outer);
		assertThat(this.events).containsExactly("commit", "release", "commit", "release");
	}

	@Test
	void transactionThatVanishedReleasesItsLockWhenTheNextOneBegins() throws Throwable {
		begin();
		this.shop.buy(NOTHING);
		TransactionSynchronizationManager.clear();
		TransactionSynchronizationManager.unbindResource(this.database);
		this.manager.commit(begin());
		assertThat(this.events).containsExactly("release", "commit");
	}

	private void rollBackSeparately(boolean requested) {
		TransactionStatus inner = begin(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		if (requested) {
			inner.setRollbackOnly();
		}
		this.manager.rollback(inner);
	}

}
