package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockContext;
import io.distributedlock.LockLostException;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LossReason;
import io.distributedlock.engine.Hooks;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Rule E11 where the lock is gone: a lost hold stays lost until its last lease is closed,
 * whatever its owner does.
 */
@Tag("E11")
class LostHoldTests extends VirtualTimeFixture {

	private static final LockRequest ONCE = stock().withWaitTime(Duration.ZERO);

	private final LockEngine other = otherJvm("jvm-2");

	private void force(Lease lease) {
		assertThat(this.other.forceRelease(key(), null, lease.fencingToken())).isTrue();
		advanceUntil(() -> lease.state() == LeaseState.LOST);
	}

	private static Stream<Named<BiConsumer<LockEngine, LockRequest>>> waysToAcquire() {
		return Stream.of(Named.of("acquire", LockEngine::acquire), Named.of("tryAcquire", LockEngine::tryAcquire),
				Named.of("execute", (engine, request) -> engine.executeWithoutResult(request, (lease) -> {
				})), Named.of("acquireAsync", (engine, request) -> get(engine.acquireAsync(explicit(request)))),
				Named.of("acquireAll",
						(engine, request) -> engine
							.acquireAll(List.of(LockRequest.of("a"), request, LockRequest.of("z")))),
				Named.of("acquireAll of one", (engine, request) -> engine.acquireAll(List.of(request))),
				Named.of("acquireAllAsync",
						(engine, request) -> get(
								engine.acquireAllAsync(List.of(explicit(request), explicit(LockRequest.of("z")))))),
				Named.of("tryAcquireEach",
						(engine, request) -> engine.tryAcquireEach(List.of(LockRequest.of("a"), request))),
				Named.of("lock()", (engine, request) -> engine.asLock(request).lock()),
				Named.of("tryLock()", (engine, request) -> engine.asLock(request).tryLock()),
				Named.of("readLock()", (engine, request) -> engine.asReadWriteLock(request).readLock().lock()),
				Named.of("writeLock()", (engine, request) -> engine.asReadWriteLock(request).writeLock().lock()),
				Named.of("a permit", (engine, request) -> engine.acquire(request.withPermits(3))),
				Named.of("strict order", (engine, request) -> engine.acquire(request.withFair(true))));
	}

	private static LockRequest explicit(LockRequest request) {
		return request.withOwner(LockContext.owner());
	}

	private static <T> T get(CompletableFuture<T> future) {
		try {
			return future.orTimeout(5, TimeUnit.SECONDS).join();
		}
		catch (CompletionException ex) {
			throw (RuntimeException) ex.getCause();
		}
	}

	@ParameterizedTest
	@MethodSource("waysToAcquire")
	void whoHasLostTheLockDoesNotGetItAgainBeforeItHasClosedItsLease(BiConsumer<LockEngine, LockRequest> way) {
		Lease lost = this.engine.acquire(stock());
		force(lost);
		for (LockRequest request : List.of(stock(), ONCE)) {
			assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> way.accept(this.engine, request))
				.withMessageContaining("'stock:42' (token " + lost.fencingToken() + ") was lost")
				.withMessageContaining("an operator force-released it")
				.withMessageContaining("ms ago")
				.withMessageContaining("Close the lease first")
				.satisfies((ex) -> assertThat(ex.reason()).isEqualTo(LossReason.FORCE_RELEASED));
		}
		assertThat(LockContext.leases()).containsExactly(lost);
		advanceUntil(() -> storeIsEmpty() && gateCount(this.engine) == 0);
		assertThatExceptionOfType(LockLostException.class).isThrownBy(lost::close);
		way.accept(this.engine, stock());
	}

	private static Stream<Named<LockRequest>> kinds() {
		return Stream.of(Named.of("writer", stock()), Named.of("reader", stock().withMode(LockMode.READ)),
				Named.of("reader that is not renewed", stock().withMode(LockMode.READ).withRenew(false)),
				Named.of("permit", stock().withPermits(3)), Named.of("strict order", stock().withFair(true)));
	}

	@ParameterizedTest
	@MethodSource("kinds")
	void aLeaseWhoseTimeIsOverIsLostBeforeAnybodySaysSo(LockRequest kind) {
		Lease lost = this.engine.acquire(kind.withTtl(Duration.ofMillis(500)).withRenew(false));
		this.clock.jump(lost.remaining());
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.engine.acquire(kind))
			.withMessageContaining("Renewal is disabled, so the lease expires after 500ms")
			.satisfies((ex) -> assertThat(ex.reason()).isEqualTo(LossReason.EXPIRED));
		assertThat(lost.release()).isFalse();
		this.engine.acquire(kind).close();
	}

	@Test
	void nestedLeasesAreAllLostAndTheLastOneThatIsClosedEndsIt() {
		Lease outer = this.engine.acquire(stock());
		Lease nested = this.engine.acquire(stock());
		force(outer);
		assertThat(outer.release()).isFalse();
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.engine.acquire(stock()));
		assertThat(nested.release()).isFalse();
		this.engine.acquire(stock()).close();
	}

	@Test
	void tryLockNeverSaysThatOthersHaveTheLockToWhomHasLostItAndEachUnlockTellsOfTheLoss() {
		Lock lock = this.engine.asLock(stock());
		lock.lock();
		lock.lock();
		force(this.engine.current(stock()).orElseThrow());
		Lease others = this.other.acquire(stock());
		for (int i = 0; i < 2; i++) {
			assertThatExceptionOfType(LockLostException.class).isThrownBy(lock::tryLock);
			assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> lock.tryLock(1, TimeUnit.SECONDS));
			assertThatExceptionOfType(LockLostException.class).isThrownBy(lock::unlock);
		}
		assertThatExceptionOfType(IllegalMonitorStateException.class).isThrownBy(lock::unlock);
		assertThat(lock.tryLock()).isFalse();
		others.close();
		assertThat(lock.tryLock()).isTrue();
		lock.unlock();
	}

	@Test
	void whoWaitsInAnotherWayMeanwhileIsToldAsWell() throws Exception {
		LockOwner flow = LockOwner.create("flow");
		LockRequest patient = stock().withOwner(flow).withWaitTime(Duration.ofSeconds(20));
		Lease others = this.other.acquire(stock());
		CompletableFuture<Lease> plain = this.engine.acquireAsync(patient);
		CompletableFuture<Lease> inOrder = this.engine.acquireAsync(patient.withFair(true));
		advanceUntil(() -> waiters(this.engine) == 2);
		others.close();
		Lease first = (Lease) CompletableFuture.anyOf(plain, inOrder).get(10, TimeUnit.SECONDS);
		CompletableFuture<Lease> second = plain.isDone() ? inOrder : plain;
		force(first);
		assertThat(second).failsWithin(Duration.ofSeconds(10))
			.withThrowableThat()
			.withCauseInstanceOf(LockLostException.class);
		assertThat(flow.leases()).containsExactly(first);
		advanceUntil(this::storeIsEmpty);
		first.release();
		this.engine.acquire(patient).close();
	}

	@Test
	void theLossIsThatOfOneKeyAndOneOwner() {
		Lease lost = this.engine.acquire(stock());
		force(lost);
		this.engine.acquire(LockRequest.of("stock", 43)).close();
		this.engine.acquire(stock().withOwner(LockOwner.create("job"))).close();
		get(this.engine.acquireAsync(stock())).close();
		lost.release();
	}

	@Test
	void pastItsMaxHoldAHoldTakesNobodyInButCanStillBeGivenBack() {
		Lease outer = this.engine.acquire(stock().withMaxHold(Duration.ofMillis(50)));
		this.engine.acquire(stock()).close();
		advanceUntil(() -> this.engine.held().get(0).held().compareTo(Duration.ofMillis(50)) > 0);
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.engine.acquire(stock()))
			.withMessageContaining("no longer renewed")
			.withMessageContaining("Increase maxHold")
			.satisfies((ex) -> assertThat(ex.reason()).isEqualTo(LossReason.MAX_HOLD));
		assertThat(outer.release()).isTrue();
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void aLostLeaseThatNobodyCanCloseAnyMoreIsForgotten() {
		forgetToClose();
		// The thread that reports the loss may still reference the lease.
		eventually().pollInSameThread().ignoreException(LockLostException.class).until(() -> {
			System.gc();
			return this.engine.acquire(stock()).release();
		});
		assertThat(LockContext.leases()).isEmpty();
	}

	private void forgetToClose() {
		force(this.engine.acquire(stock()));
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.engine.acquire(stock()));
	}

	@Test
	void aLockThatIsLostBeforeLockReturnsIsRememberedUntilItIsUnlockedAsWell() {
		AtomicBoolean told = new AtomicBoolean();
		LockEngine pausing = engine(
				(builder) -> builder.store(this.server.connect("pausing")).hook(Hooks.beforeWork((lease) -> {
					lease.onLost((loss) -> told.set(true));
					force(lease);
					advanceUntil(told::get);
				})));
		Lock lock = pausing.asLock(stock());
		lock.lock();
		for (int i = 0; i < 5; i++) {
			System.gc();
			assertThatExceptionOfType(LockLostException.class).isThrownBy(lock::tryLock);
		}
		assertThatExceptionOfType(LockLostException.class).isThrownBy(lock::unlock);
	}

	@Test
	void whoWaitsForItselfIsToldWhatAnotherHasLostForTheSameOwner() throws Exception {
		LockRequest patient = stock().withWaitTime(Duration.ofSeconds(20));
		Lease others = this.other.acquire(stock().withOwner(LockOwner.create("others")));
		CompletableFuture<Lease> inOrder = this.engine.acquireAsync(explicit(patient).withFair(true));
		advanceUntil(() -> waiters(this.engine) == 1);
		Future<Lease> losing = onThread(() -> {
			advanceUntil(() -> waiters(this.engine) == 2);
			others.close();
			Lease first = inOrder.get(10, TimeUnit.SECONDS);
			force(first);
			return first;
		});
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.engine.acquire(patient));
		assertThat(LockContext.leases()).containsExactly(losing.get());
		losing.get().release();
		this.engine.acquire(patient).close();
	}

	@Test
	void aLostLockIsRememberedUntilItIsUnlockedSinceOnlyItsOwnerKnowsIt() {
		this.engine.asLock(stock()).lock();
		force(this.engine.current(stock()).orElseThrow());
		for (int i = 0; i < 5; i++) {
			System.gc();
			assertThatExceptionOfType(LockLostException.class).isThrownBy(this.engine.asLock(stock())::tryLock);
		}
		assertThatExceptionOfType(LockLostException.class).isThrownBy(this.engine.asLock(stock())::unlock);
	}

}
