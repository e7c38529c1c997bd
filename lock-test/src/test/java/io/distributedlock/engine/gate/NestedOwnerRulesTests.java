package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockLostException;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.hook.Internals;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Nested owners (rule E19).
 */
class NestedOwnerRulesTests extends VirtualTimeFixture {

	private static final Duration WAIT = Duration.ofSeconds(10);

	private static final LockRequest ORDER = LockRequest.of("order").withWaitTime(WAIT);

	private static final LockRequest STOCK = stock().withWaitTime(WAIT);

	private static final LockRequest READ = STOCK.withMode(LockMode.READ);

	private final LockOwner parent = Internals.ACCESS.forCall(LockContext.owner(), "parent");

	@Test
	void siblingsReenterTheLockOfTheirParentOneAtATime() {
		Lease outer = acquire(this.parent, STOCK);
		LockOwner child = child();
		Lease first = acquire(child, STOCK);
		CompletableFuture<Lease> second = waiting(child(), STOCK);
		assertThat(first.owner()).isSameAs(child);
		assertThat(first.fencingToken()).isEqualTo(outer.fencingToken());
		acquire(Internals.ACCESS.forCall(child, "grandchild"), STOCK).close();
		assertThat(second).isNotDone();
		first.close();
		second.join().close();
		outer.close();
		advanceUntil(() -> gateCount(this.engine) == 0);
	}

	@Test
	void timeoutNamesTheSibling() {
		acquire(this.parent, STOCK);
		Lease first = acquire(child(), STOCK);
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> acquire(child(), STOCK.withWaitTime(Duration.ofMillis(20))))
			.withMessageContaining("re-entered by " + first.owner());
		assertThat(waiters(this.engine)).isZero();
	}

	@Test
	void childIsNotNestedInALeaseThatItsParentAcquiresLater() {
		LockOwner child = child();
		acquire(this.parent, STOCK);
		assertThat(isAvailable(child, STOCK)).isFalse();
	}

	@Test
	void parentWaitsForAChildThatHasReentered() {
		Lease outer = acquire(this.parent, STOCK);
		Lease inner = acquire(child(), STOCK);
		assertThat(isAvailable(this.parent, STOCK)).isFalse();
		outer.close();
		assertThat(isAvailable(this.parent, STOCK)).isFalse();
		assertThat(this.engine.held().get(0).owner()).isEqualTo(inner.owner().toString());
	}

	@Test
	void waitingChildrenAcquireTheLockThemselvesWhenTheirParentHasEnded() throws Exception {
		Lease outer = acquire(this.parent, STOCK);
		Lease first = acquire(child(), STOCK);
		CompletableFuture<Lease> asynchronous = waiting(child(), STOCK);
		Future<Lease> blocking = waitingThread(this.engine, STOCK.withOwner(child()));
		outer.close();
		assertThat(first.isHeld()).isTrue();
		asynchronous.thenAccept(Lease::releaseAsync);
		first.close();
		blocking.get().close();
		assertThat(asynchronous.get().fencingToken()).isGreaterThan(outer.fencingToken());
		assertThat(blocking.get().fencingToken()).isGreaterThan(outer.fencingToken());
	}

	@Test
	void lockOfAChildIsRenewedAfterTheThreadOfItsParentHasEnded() throws Exception {
		LockRequest request = STOCK.withTtl(SHORT_TTL).asWork();
		Lease inner = onThread(() -> {
			try (Lease outer = this.engine.acquire(request)) {
				return acquire(Internals.ACCESS.forCall(outer.owner(), "child"), request);
			}
		}).get();
		this.clock.sleep(SHORT_TTL.plusMillis(300));
		assertThat(inner.isHeld()).isTrue();
	}

	@Test
	void lossOfTheLockReachesWaitingAndLaterChildren() {
		Lease outer = acquire(this.parent, STOCK);
		acquire(child(), STOCK);
		CompletableFuture<Lease> second = waiting(child(), STOCK);
		this.engine.forceRelease(key(), null, outer.fencingToken());
		assertThat(second).failsWithin(WAIT).withThrowableThat().withCauseInstanceOf(LockLostException.class);
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> acquire(child(), STOCK));
		assertThat(as(child(), LockContext::leases)).containsExactly(outer);
	}

	@Test
	void keyThatASiblingKeepsIsUnavailableUntilThePeriodExpires() {
		acquire(this.parent, STOCK);
		long start = this.clock.nanoTime();
		try (Lease first = acquire(child(), STOCK.withKeepFor(Duration.ofMillis(300)))) {
			first.keep();
		}
		acquire(child(), STOCK);
		assertThat(since(start)).isGreaterThanOrEqualTo(Duration.ofMillis(300));
	}

	@Test
	void readersReenterTogetherAndExcludeAWriter() {
		acquire(this.parent, STOCK);
		acquire(child(), READ);
		assertThat(isAvailable(child(), READ)).isTrue();
		assertThat(isAvailable(child(), STOCK)).isFalse();
	}

	@Test
	void writerInsideAReaderFailsUnlessTheReaderIsAThread() {
		Lease reading = acquire(this.parent, READ);
		assertThatIllegalStateException().isThrownBy(() -> acquire(child(), STOCK));
		reading.close();
		Lease ofThread = this.engine.acquire(READ.asWork());
		CompletableFuture<Lease> writer = waiting(Internals.ACCESS.forCall(LockContext.owner(), "writer"), STOCK);
		ofThread.close();
		assertThat(writer).succeedsWithin(WAIT);
	}

	@Test
	void waitingWriterIsRejectedWhenItsParentDowngradesTheLock() {
		Lease writing = acquire(this.parent, STOCK);
		acquire(this.parent, READ);
		Lease sibling = acquire(child(), READ);
		CompletableFuture<Lease> writer = waiting(child(), STOCK);
		writing.close();
		otherJvm("jvm-2").acquire(READ);
		sibling.close();
		assertThat(writer).failsWithin(WAIT)
			.withThrowableThat()
			.havingCause()
			.isInstanceOf(IllegalStateException.class)
			.withMessageContaining("cannot be upgraded");
	}

	@Test
	void parentThatReadsAgainDoesNotOvertakeAWriterThroughTheLeaseOfItsChild() {
		Lease outer = acquire(this.parent, READ);
		Lease inner = acquire(child(), READ);
		outer.close();
		CompletableFuture<Lease> writer = otherJvm("jvm-2").acquireAsync(STOCK);
		advanceUntil(() -> !isAvailable(LockOwner.create("other"), READ));
		assertThat(isAvailable(this.parent, READ)).isFalse();
		inner.close();
		assertThat(writer).succeedsWithin(WAIT);
	}

	@Test
	void parentThatReadsAgainHoldsTheLockIndependentlyOfItsChild() {
		Lease outer = acquire(this.parent, READ);
		Lease inner = acquire(child(), READ);
		outer.close();
		Lease later = acquire(this.parent, READ);
		assertThat(this.engine.held()).hasSize(2);
		inner.close();
		assertThat(later.isHeld()).isTrue();
		later.close();
		advanceUntil(() -> gateCount(this.engine) == 0 && storeIsEmpty());
	}

	@Test
	void threadEnclosesCallsOnlyWhileItsLockedWorkRuns() {
		LockOwner thread = LockContext.owner();
		this.engine.acquire(ORDER);
		Lease work = this.engine.acquire(STOCK.asWork());
		assertThat(isAvailable(Internals.ACCESS.forCall(thread, "call"), ORDER)).isFalse();
		assertThat(isAvailable(Internals.ACCESS.forCall(thread, "call"), STOCK)).isTrue();
		Internals.ACCESS.callReturned(thread, work);
		assertThat(isAvailable(Internals.ACCESS.forCall(thread, "call"), STOCK)).isFalse();
		assertThat(isAvailable(thread, STOCK)).isTrue();
	}

	@Test
	void asynchronousAcquisitionsUnderANestedOwnerExcludeEachOther() {
		acquire(this.parent, ORDER);
		MultiLease first = as(this.parent, () -> this.engine.acquireAllAsync(List.of(ORDER, STOCK))).join();
		CompletableFuture<MultiLease> second = as(this.parent,
				() -> this.engine.acquireAllAsync(List.of(STOCK, ORDER)));
		advanceUntil(() -> waiters(this.engine) == 1);
		first.close();
		MultiLease leases = second.join();
		CompletableFuture<Lease> third = as(this.parent, () -> this.engine.acquireAsync(STOCK));
		assertThat(waiters(this.engine)).isOne();
		leases.close();
		assertThat(third).succeedsWithin(WAIT);
	}

	@Test
	void explicitOwnerIsSharedAndTheBodyOfItsCallIsNested() {
		LockOwner explicit = LockOwner.create("import");
		assertThat(as(explicit, () -> this.engine.acquireAsync(STOCK)).join().owner()).isSameAs(explicit);
		assertThat(isAvailable(Internals.ACCESS.forCall(explicit, "call"), STOCK)).isTrue();
		assertThat(Internals.ACCESS.forTask(explicit)).isSameAs(explicit);
		LockOwner body = Internals.ACCESS.forBody(explicit);
		acquire(Internals.ACCESS.forCall(body, "first"), STOCK);
		assertThat(isAvailable(Internals.ACCESS.forCall(body, "second"), STOCK)).isFalse();
	}

	@Test
	void childSeesTheEnclosingLeasesUntilTheyAreClosed() {
		LockRequest other = LockRequest.of("stock", 43);
		MultiLease outer = as(this.parent, () -> this.engine.acquireAll(List.of(STOCK, other)));
		LockOwner child = child();
		Lease own = acquire(child, ORDER);
		assertThat(as(child, LockContext::leases)).startsWith(outer.leases().get(0)).endsWith(own).hasSize(3);
		assertThat(as(child, () -> this.engine.current(STOCK))).contains(outer.leases().get(0));
		assertThatIllegalStateException().isThrownBy(() -> as(child, () -> LockContext.current("stock")))
			.withMessageContaining("acquired together");
		outer.close();
		assertThat(as(child, LockContext::leases)).containsExactly(own);
	}

	@Test
	void taskUnlocksWhatAnotherTaskOfItsCallHasLockedButNoEnclosingLease() {
		Lock lock = this.engine.asLock(STOCK);
		Supplier<Boolean> unlock = () -> {
			lock.unlock();
			return true;
		};
		assertThat(as(Internals.ACCESS.forTask(this.parent), () -> lock.tryLock()).booleanValue()).isTrue();
		assertThat(as(Internals.ACCESS.forTask(this.parent), () -> lock.tryLock()).booleanValue()).isFalse();
		as(Internals.ACCESS.forTask(this.parent), unlock);
		assertThat(this.engine.held()).isEmpty();
		acquire(this.parent, STOCK);
		assertThatExceptionOfType(IllegalMonitorStateException.class)
			.isThrownBy(() -> as(Internals.ACCESS.forTask(this.parent), unlock));
	}

	@Test
	void taskUnlocksTheNewestLeaseOfItsCall() {
		Lock lock = this.engine.asLock(READ);
		LockOwner first = Internals.ACCESS.forTask(this.parent);
		LockOwner second = Internals.ACCESS.forTask(this.parent);
		assertThat(as(first, () -> lock.tryLock()) && as(second, () -> lock.tryLock())).isTrue();
		as(Internals.ACCESS.forTask(this.parent), () -> {
			lock.unlock();
			return true;
		});
		assertThat(first.leases()).hasSize(1);
		assertThat(second.leases()).isEmpty();
	}

	@Test
	void waitingSiblingsStillReenterDuringShutdown() throws Exception {
		acquire(this.parent, STOCK);
		Lease first = acquire(child(), STOCK);
		Future<Lease> before = waitingThread(this.engine, STOCK.withOwner(child()));
		this.engine.stop(Duration.ZERO);
		Future<Lease> blocking = waitingThread(this.engine, STOCK.withOwner(child()));
		CompletableFuture<Lease> asynchronous = waiting(child(), STOCK);
		first.close();
		before.get().close();
		blocking.get().close();
		assertThat(asynchronous).succeedsWithin(WAIT);
	}

	@Test
	void waitingForASiblingIsNoDeadlock() {
		acquire(this.parent, STOCK);
		Lease first = acquire(child(), STOCK);
		List<CompletableFuture<Lease>> others = List.of(waiting(child(), STOCK), waiting(child(), STOCK));
		this.clock.sleep(Duration.ofMillis(300));
		assertThat(others).noneMatch(Future::isDone);
		first.close();
		others.forEach((other) -> other.join().close());
	}

	@Test
	void deadlockBetweenSiblingsIsDetected() {
		acquire(this.parent, STOCK);
		LockOwner first = child();
		LockOwner second = child();
		acquire(first, STOCK);
		acquire(second, ORDER);
		assertDeadlock(waiting(first, ORDER), this.engine.acquireAsync(STOCK.withOwner(second)));
	}

	@Test
	void deadlockBetweenChildrenOfDifferentParentsIsDetected() {
		LockOwner other = Internals.ACCESS.forCall(LockContext.owner(), "other");
		acquire(this.parent, STOCK);
		acquire(other, ORDER);
		assertDeadlock(waiting(child(), ORDER),
				this.engine.acquireAsync(STOCK.withOwner(Internals.ACCESS.forCall(other, "child"))));
	}

	private static void assertDeadlock(CompletableFuture<Lease> one, CompletableFuture<Lease> other) {
		assertThat(CompletableFuture.anyOf(one, other)).failsWithin(WAIT)
			.withThrowableThat()
			.withCauseInstanceOf(DeadlockDetectedException.class);
	}

	private LockOwner child() {
		return Internals.ACCESS.forCall(this.parent, "child");
	}

	private Lease acquire(LockOwner owner, LockRequest request) {
		return this.engine.acquire(request.withOwner(owner));
	}

	private boolean isAvailable(LockOwner owner, LockRequest request) {
		return this.engine.tryAcquire(request.withOwner(owner).withWaitTime(Duration.ZERO))
			.map(Lease::release)
			.isPresent();
	}

	private CompletableFuture<Lease> waiting(LockOwner owner, LockRequest request) {
		int before = waiters(this.engine);
		CompletableFuture<Lease> lease = this.engine.acquireAsync(request.withOwner(owner));
		assertThat(waiters(this.engine)).isEqualTo(before + 1);
		return lease;
	}

	private static <T> T as(LockOwner owner, Supplier<T> work) {
		LockContext.Scope scope = LockContext.bind(owner);
		try {
			return work.get();
		}
		finally {
			scope.close();
		}
	}

}
