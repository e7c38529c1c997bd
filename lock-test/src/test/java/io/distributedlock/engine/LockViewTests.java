package io.distributedlock.engine;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

import io.distributedlock.Lease;
import io.distributedlock.LockLostException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LossReason;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A lock seen as {@link Lock}.
 */
class LockViewTests extends VirtualTimeFixture {

	private final Lock lock = this.engine.asLock(stock());

	@Test
	void lockAndUnlockNestAndFreeTheKeyWithTheLastUnlock() {
		this.lock.lock();
		this.engine.asLock(stock()).lock();
		this.lock.unlock();
		assertThat(this.engine.held()).hasSize(1);
		this.lock.unlock();
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void unlockOfALockThatIsNotHeldIsRefused() {
		assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(this.lock::unlock)
			.withMessageContaining("stock:42");
	}

	@Test
	void unlockByAnotherThreadIsRefused() throws Exception {
		Lease held = heldByAnother(this.engine, stock());
		assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(this.lock::unlock);
		held.close();
	}

	@Test
	void tryLockDoesNotWaitAndTryLockWithATimeDoes() throws Exception {
		Lease held = heldByAnother(this.engine, stock());
		assertThat(this.lock.tryLock()).isFalse();
		assertThat(this.lock.tryLock(50, TimeUnit.MILLISECONDS)).isFalse();
		Future<Boolean> release = onThread(() -> {
			advanceUntil(() -> waiters(this.engine) == 1);
			return held.release();
		});
		assertThat(this.lock.tryLock(5, TimeUnit.SECONDS)).isTrue();
		assertThat(release.get()).isTrue();
		this.lock.unlock();
	}

	@Test
	void tryLockIsNotEndedByAnInterruptDuringTheStoreCommand() throws Exception {
		this.faults.next(CommandKind.ACQUIRE, Fault.holdBack());
		CompletableFuture<Thread> caller = new CompletableFuture<>();
		Future<List<Boolean>> outcome = onThread(() -> {
			caller.complete(Thread.currentThread());
			boolean acquired = this.lock.tryLock();
			boolean interrupted = Thread.interrupted();
			this.lock.unlock();
			return List.of(acquired, interrupted);
		});
		advanceUntil(() -> !this.faults.heldBack().isEmpty());
		Thread thread = caller.get();
		thread.interrupt();
		advanceUntil(() -> outcome.isDone() || !thread.isInterrupted());
		this.faults.heldBack().get(0).deliver();
		assertThat(outcome.get()).containsExactly(true, true);
	}

	@Test
	void anInterruptEndsLockInterruptiblyButNotLock() throws Exception {
		Lease held = heldByAnother(this.engine, stock());
		Thread.currentThread().interrupt();
		assertThatExceptionOfType(InterruptedException.class).isThrownBy(this.lock::lockInterruptibly);
		assertThat(Thread.currentThread().isInterrupted()).isFalse();
		Future<Boolean> flag = onThread(() -> {
			Thread.currentThread().interrupt();
			this.lock.lock();
			boolean interrupted = Thread.interrupted();
			this.lock.unlock();
			return interrupted;
		});
		advanceUntil(() -> waiters(this.engine) == 1);
		held.close();
		assertThat(flag.get(5, TimeUnit.SECONDS)).isTrue();
	}

	@Test
	void unlockTellsThatTheLockWasLost() {
		Lock short1 = this.engine.asLock(stock().withTtl(SHORT_TTL).withRenew(false).withWaitTime(Duration.ZERO));
		short1.lock();
		advanceUntil(() -> this.engine.gateCount() == 0);
		assertThatExceptionOfType(LockLostException.class).isThrownBy(short1::unlock);
		assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(short1::unlock);
	}

	@Test
	void aLockIsHeldUntilItIsUnlockedUnlessItHasAMaxHoldOfItsOwn() {
		LockSettings shortHold = LockSettings.NONE.withMaxHold(Duration.ofMillis(100));
		LockEngine limiting = engine((builder) -> builder.store(this.server.connect("limiting"))
			.defaults(shortHold.withTtl(Duration.ofMillis(500)).orElse(LockSettings.DEFAULTS))
			.locks(Map.of("limited", shortHold)));
		Lock unlimited = limiting.asLock(stock().withTtl(Duration.ofMinutes(1)));
		unlimited.lock();
		List<Lock> limited = List.of(limiting.asLock(LockRequest.of("limited")),
				limiting.asLock(LockRequest.of("stock", 1).withMaxHold(Duration.ofMillis(100))));
		limited.forEach(Lock::lock);
		advanceUntil(() -> limiting.held().size() == 1);
		limited.forEach((lock) -> assertThatExceptionOfType(LockLostException.class).isThrownBy(lock::unlock)
			.satisfies((ex) -> assertThat(ex.reason()).isEqualTo(LossReason.MAX_HOLD)));
		// Nobody enters a lock again past its max-hold.
		assertThat(unlimited.tryLock()).isTrue();
		unlimited.unlock();
		unlimited.unlock();
	}

	@Test
	void conditionsAreNotSupported() {
		assertThatExceptionOfType(UnsupportedOperationException.class).isThrownBy(this.lock::newCondition);
	}

}
