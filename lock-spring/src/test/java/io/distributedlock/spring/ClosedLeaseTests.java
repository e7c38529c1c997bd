package io.distributedlock.spring;

import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockLostException;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.hook.Internals;
import io.distributedlock.spring.registry.RegistryLock;
import io.distributedlock.spring.registry.RegistryLocks;
import io.distributedlock.spring.shedlock.DistributedLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Tests leases that the application closes inside a transaction.
 */
class ClosedLeaseTests extends TransactionFixture {

	private static final LockRequest STOCK = LockRequest.of("stock").withWaitTime(Duration.ZERO);

	@ParameterizedTest
	@EnumSource
	void lockIsReleasedAfterTheTransaction(Way way) {
		way.use.accept(this.engine);
		TransactionStatus committed = begin();
		way.use.accept(this.engine);
		way.use.accept(this.engine);
		this.manager.commit(committed);
		TransactionStatus rolledBack = begin();
		way.use.accept(this.engine);
		this.manager.rollback(rolledBack);
		assertThat(this.events).containsExactly("release", "commit", "release", "rollback", "release");
		assertThat(this.log.containing("ERROR")).isEmpty();
	}

	@Test
	void leaseIsClosedOnlyOnce() {
		TransactionStatus transaction = begin();
		Lease lease = this.engine.acquire(STOCK);
		List<Boolean> results = List.of(lease.release(), lease.release());
		Throwable surplusUnlock = catchThrowable(this.engine.asLock(STOCK)::unlock);
		this.manager.commit(transaction);
		assertThat(results).containsExactly(true, false);
		assertThat(surplusUnlock).isInstanceOf(IllegalMonitorStateException.class);
		assertThat(this.events).containsExactly("commit", "release");
	}

	@Test
	void leaseWaitsForEveryTransactionThatRanUnderIt() {
		Lease lease = this.engine.acquire(STOCK);
		TransactionStatus outer = begin();
		TransactionStatus inner = begin(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		lease.close();
		this.manager.commit(inner);
		this.manager.commit(outer);
		assertThat(this.events).containsExactly("commit", "commit", "release");
	}

	@Test
	void leaseDoesNotWaitForATransactionThatWasAlreadySuspended() {
		TransactionStatus outer = begin();
		TransactionStatus inner = begin(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		this.engine.acquire(STOCK).close();
		this.manager.commit(inner);
		readOnly().executeWithoutResult((status) -> this.engine.acquire(STOCK).close());
		this.manager.commit(outer);
		assertThat(this.events).containsExactly("commit", "release", "release", "commit", "commit");
	}

	@Test
	void writeLockIsNotDowngradedBeforeTheCommit() {
		TransactionStatus transaction = begin();
		Lease writer = this.engine.acquire(STOCK);
		Lease reader = this.engine.acquire(STOCK.withMode(LockMode.READ));
		writer.close();
		reader.close();
		List<Lease> held = LockContext.leases();
		this.manager.commit(transaction);
		assertThat(held).containsExactly(writer);
	}

	@Test
	void leaseThatIsPassedToATaskWaitsForTheTransactionOfThatTask() {
		this.database.isolation = Connection.TRANSACTION_REPEATABLE_READ;
		TransactionStatus caller = begin();
		Lease lease = this.engine.acquire(STOCK.withOwner(LockOwner.create("task")).asWork());
		this.manager.rollback(caller);
		CompletableFuture
			.runAsync(() -> new TransactionTemplate(this.manager).executeWithoutResult((status) -> lease.close()),
					(task) -> new Thread(task).start())
			.join();
		assertThat(this.events).containsExactly("rollback", "commit", "release");
	}

	@Test
	void lossIsThrownAtTheCloseAndPreventsTheCommit() {
		TransactionStatus transaction = begin();
		Lease lease = this.engine.acquire(STOCK.withOwner(LockOwner.create("order")));
		this.engine.forceRelease(lease.key(), null, lease.fencingToken());
		LockedProxies.eventually().until(() -> !lease.isHeld());
		Throwable atClose = catchThrowable(lease::close);
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.manager.commit(transaction));
		assertThat(atClose).isInstanceOf(LockLostException.class);
		assertThat(this.events).containsExactly("rollback");
		assertThat(this.log.containing("was lost between the last check")).isEmpty();
	}

	@Test
	void lossInAnInnerTransactionDoesNotPreventTheCommitOfTheOuterOne() {
		TransactionStatus outer = begin();
		TransactionStatus inner = begin(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		Lease lease = this.engine.acquire(STOCK);
		lease.close();
		this.engine.forceRelease(lease.key(), null, lease.fencingToken());
		LockedProxies.eventually().until(() -> !lease.isHeld());
		this.manager.rollback(inner);
		this.manager.commit(outer);
		assertThat(this.events).containsExactly("rollback", "commit");
	}

	@Test
	void lossDuringTheCommitIsLogged() {
		this.database.duringCommit = this::loseLock;
		TransactionStatus transaction = begin();
		this.engine.acquire(STOCK).close();
		this.manager.commit(transaction);
		assertThat(this.log.containing("was lost between the last check")).hasSize(1);
	}

	@Test
	void oldSnapshotIsRejected() {
		this.database.isolation = Connection.TRANSACTION_REPEATABLE_READ;
		TransactionStatus transaction = begin();
		List<Throwable> failures = Stream.of(Way.values())
			.map((way) -> catchThrowable(() -> way.use.accept(this.engine)))
			.toList();
		this.manager.rollback(transaction);
		assertThat(failures).hasOnlyElementsOfType(IllegalTransactionStateException.class).doesNotContainNull();
	}

	@Test
	void keptKeyIsNotReenteredInTheSameTransaction() {
		LockRequest payment = LockRequest.of("payment", "a").withKeepFor(Duration.ofHours(1));
		TransactionStatus transaction = begin();
		try (Lease lease = this.engine.acquire(payment)) {
			lease.keep();
		}
		boolean repeated = this.engine.tryAcquire(payment).isPresent();
		Throwable annotated = catchThrowable(() -> this.shop.pay("a", NOTHING));
		this.manager.commit(transaction);
		assertThat(repeated).isFalse();
		assertThat(annotated).isInstanceOf(LockNotAcquiredException.class);
		assertThat(isKept("a")).isTrue();
	}

	@Test
	void threadDoesNotWaitForALeaseThatItHasClosedAsAnotherCaller() throws Throwable {
		TransactionStatus transaction = begin();
		this.engine.acquire(STOCK.withOwner(LockOwner.create("other buyer"))).close();
		this.shop.buy(this::work);
		this.manager.commit(transaction);
		assertThat(this.events).containsExactly("release", "work", "commit", "release");
	}

	@Test
	void closedLeaseExcludesOtherOwnersAndAsynchronousCalls() {
		TransactionStatus transaction = begin();
		this.engine.acquire(STOCK.asWork()).close();
		boolean admitted = this.engine.tryAcquire(STOCK.withOwner(LockOwner.create("other buyer"))).isPresent();
		List<Lease> enclosing = Internals.ACCESS.forTask(LockContext.owner()).enclosingLeases(LockKey.of("stock"));
		this.manager.commit(transaction);
		assertThat(admitted).isFalse();
		assertThat(enclosing).isEmpty();
	}

	@Test
	void statementsOfACallbackAreCommittedBeforeTheRelease() {
		TransactionStatus transaction = begin();
		afterCommit(() -> {
			try (Lease lease = this.engine.acquire(STOCK)) {
				lease.assertHeld();
				work();
			}
		});
		this.manager.commit(transaction);
		assertThat(this.events).containsExactly("commit", "commit", "work", "commit", "release");
	}

	@Test
	void failedCommitOfACallbackIsLoggedAndReleasesTheLock() {
		Lease lease = this.engine.acquire(STOCK);
		TransactionStatus transaction = begin();
		afterCommit(() -> {
			this.database.duringCommit = () -> {
				throw new IllegalStateException("The commit fails");
			};
			lease.close();
		});
		this.manager.commit(transaction);
		assertThat(this.events).containsExactly("commit", "release");
		assertThat(this.log.containing("could not be committed")).hasSize(1);
	}

	@Test
	void semaphoresAndAdaptersReleaseImmediately() {
		this.database.isolation = Connection.TRANSACTION_REPEATABLE_READ;
		TransactionStatus transaction = begin();
		this.engine.acquire(STOCK.withPermits(2)).close();
		unlocked(new RegistryLock(new RegistryLocks(this.engine, "registry"), "key"));
		new DistributedLockProvider(this.engine, "jobs")
			.lock(new LockConfiguration(Instant.now(), "job", Duration.ofMinutes(1), Duration.ZERO))
			.orElseThrow()
			.unlock();
		this.manager.commit(transaction);
		assertThat(this.events).containsExactly("release", "release", "release", "commit");
	}

	private static void unlocked(Lock lock) {
		lock.lock();
		lock.unlock();
	}

	enum Way {

		CLOSE((locks) -> locks.acquire(STOCK).close()),

		RELEASE((locks) -> assertThat(locks.tryAcquire(STOCK).orElseThrow().release()).isTrue()),

		RELEASE_ASYNC((locks) -> assertThat(locks.acquire(STOCK).releaseAsync().toCompletableFuture().join()).isTrue()),

		ALL((locks) -> locks.acquireAll(List.of(STOCK)).close()),

		EACH((locks) -> assertThat(
				locks.releaseAll(locks.tryAcquireEach(List.of(STOCK)).get(0).lease().stream().toList()))
			.isTrue()),

		LOCK((locks) -> unlocked(locks.asLock(STOCK))),

		READ_LOCK((locks) -> unlocked(locks.asReadWriteLock(STOCK).readLock()));

		final Consumer<LockTemplate> use;

		Way(Consumer<LockTemplate> use) {
			this.use = use;
		}

	}

}
