package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockLostException;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.EngineFixture;
import io.distributedlock.hook.Internals;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

/**
 * Calls that use a lease while another thread closes it. Each test holds the mutex of the
 * key, which stops the other threads at a known point.
 */
class ConcurrentCloseTests extends EngineFixture {

	private static final Duration WAIT = Duration.ofSeconds(10);

	private static final LockRequest WRITE = stock().withWaitTime(WAIT);

	private static final LockRequest READ = WRITE.withMode(LockMode.READ);

	private final LockOwner parent = Internals.ACCESS.forCall(LockContext.owner(), "parent");

	private final ReentrantLock mutex = gates(this.engine).mutex(key());

	@Test
	void writerWaitsForAReadingSiblingIfTheirParentEndsWhileItEnters() throws Exception {
		Lease outer = this.engine.acquire(WRITE.withOwner(this.parent));
		Lease reading = this.engine.acquire(READ.withOwner(Internals.ACCESS.forCall(this.parent, "reader")));
		LockOwner child = Internals.ACCESS.forCall(this.parent, "writer");
		Future<Lease> writer;
		this.mutex.lock();
		try {
			writer = onThread(() -> this.engine.acquire(WRITE.withOwner(child)));
			eventually().until(this.mutex::hasQueuedThreads);
			outer.releaseAsync();
		}
		finally {
			this.mutex.unlock();
		}
		eventually().until(() -> writer.isDone() || waiters(this.engine) == 1);
		assertThat(writer).isNotDone();
		reading.close();
		assertThat(writer.get().fencingToken()).isGreaterThan(outer.fencingToken());
	}

	@Test
	void concurrentUnlocksOfASharedOwnerCloseOneLeaseEach() {
		Lock lock = this.engine.asLock(WRITE.withOwner(LockOwner.create("shared")));
		lock.lock();
		lock.lock();
		assertReleasedByTwoConcurrentCalls(lock::unlock);
	}

	@Test
	void concurrentUnlocksOfTheTasksOfOneCallCloseOneLeaseEach() {
		Lock lock = this.engine.asLock(READ);
		as(Internals.ACCESS.forTask(this.parent), lock::lock);
		as(Internals.ACCESS.forTask(this.parent), lock::lock);
		assertReleasedByTwoConcurrentCalls(() -> as(Internals.ACCESS.forTask(this.parent), lock::unlock));
	}

	@Test
	void lockIsHeldThroughAnOuterLeaseWhileTheInnerOneIsBeingClosed() {
		LockOwner shared = LockOwner.create("shared");
		this.engine.acquire(WRITE.withOwner(shared));
		assertPassesWhileAnInnerLeaseIsBeingClosed(shared, () -> LockContext.assertHeld(key()));
	}

	@Test
	void nameIsHeldThroughAnotherKeyWhileTheInnerLeaseIsBeingClosed() {
		LockOwner shared = LockOwner.create("shared");
		this.engine.acquire(LockRequest.of("stock", 1).withOwner(shared));
		assertPassesWhileAnInnerLeaseIsBeingClosed(shared, () -> LockContext.assertHeld("stock"));
	}

	@Test
	void lostLeaseIsReportedWhileTheInnerLeaseIsBeingClosed() {
		LockOwner shared = LockOwner.create("shared");
		this.engine.acquire(LockRequest.of("stock", 1).withOwner(shared));
		Lease lost = this.engine.acquire(LockRequest.of("stock", 2).withOwner(shared));
		this.engine.forceRelease(lost.key(), null, lost.fencingToken());
		eventually().until(() -> !lost.isHeld());
		assertThatExceptionOfType(LockLostException.class)
			.isThrownBy(() -> whileAnInnerLeaseIsBeingClosed(shared, () -> LockContext.assertHeld("stock")));
	}

	private void assertPassesWhileAnInnerLeaseIsBeingClosed(LockOwner owner, Runnable check) {
		assertThatNoException().isThrownBy(() -> whileAnInnerLeaseIsBeingClosed(owner, check));
	}

	private void whileAnInnerLeaseIsBeingClosed(LockOwner owner, Runnable check) {
		Lease inner = this.engine.acquire(WRITE.withOwner(owner));
		this.mutex.lock();
		try {
			onThread(inner::release);
			eventually().until(() -> !inner.isHeld());
			as(owner, check);
		}
		finally {
			this.mutex.unlock();
		}
	}

	private void assertReleasedByTwoConcurrentCalls(Runnable unlock) {
		List<Future<?>> calls;
		this.mutex.lock();
		try {
			calls = List.of(this.threads.submit(unlock), this.threads.submit(unlock));
			eventually().until(() -> this.mutex.getQueueLength() + calls.stream().filter(Future::isDone).count() >= 2);
		}
		finally {
			this.mutex.unlock();
		}
		calls.forEach((call) -> assertThat(call).succeedsWithin(WAIT));
		assertThat(this.engine.held()).isEmpty();
	}

	private static void as(LockOwner owner, Runnable work) {
		LockContext.Scope scope = LockContext.bind(owner);
		try {
			work.run();
		}
		finally {
			scope.close();
		}
	}

}
