package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.DetachedLock;
import io.distributedlock.Lease;
import io.distributedlock.LockException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOutcome;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.hook.StoreActivity;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.policy.OnOutage;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.spi.internal.StorePausedException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * A store that pauses after a restart or failover delays its callers. The pause is
 * neither contention nor an outage.
 */
class PauseRulesTests extends VirtualTimeFixture {

	private static final Duration PAUSE = Duration.ofMillis(1500);

	private static final Duration MARGIN = Duration.ofMillis(100);

	private static final Set<CommandKind> ACQUISITIONS = EnumSet.of(CommandKind.ACQUIRE, CommandKind.ACQUIRE_OR_ENQUEUE,
			CommandKind.ACQUIRE_IN_ORDER, CommandKind.ACQUIRE_SHARED);

	private static final StoreException OUTAGE = StoreFailures.notExecutedRetryable("The store is down.", null);

	private long start = this.clock.nanoTime();

	static Stream<Caller> callers() {
		return Stream.of(LockKind.values())
			.flatMap((kind) -> Stream.of(Duration.ZERO, Duration.ofMillis(200))
				.flatMap((wait) -> Stream.of(new Caller(kind, wait, false), new Caller(kind, wait, true))));
	}

	private void pause() {
		pause(this.faults, PAUSE, Fault.none());
	}

	private void pause(FaultyLockStore store, Duration length, Fault afterwards) {
		this.start = this.clock.nanoTime();
		onAcquisition(store, () -> {
			Duration remaining = length.minus(since(this.start));
			return (remaining.compareTo(Duration.ZERO) > 0) ? Fault.failBefore(paused(remaining)) : afterwards;
		});
	}

	private static void onAcquisition(FaultyLockStore store, Supplier<Fault> fault) {
		store.otherwise((kind) -> ACQUISITIONS.contains(kind) ? fault.get() : Fault.none());
	}

	private static StorePausedException paused(Duration remaining) {
		return new StorePausedException("The store has paused.", remaining);
	}

	private Lease acquire(Caller caller) {
		if (!caller.async()) {
			return this.engine.acquire(caller.request());
		}
		CompletableFuture<Lease> lease = this.engine.acquireAsync(caller.request());
		advanceUntil(lease::isDone, Duration.ofSeconds(20));
		if (lease.handle((acquired, failure) -> failure).join() instanceof LockException failure) {
			throw failure;
		}
		return lease.join();
	}

	private void assertEndedAfter(Duration time) {
		assertThat(since(this.start)).isBetween(time, time.plus(MARGIN));
	}

	private static void assertNotAcquired(Throwable failure, Reason... reasons) {
		assertThat(failure).isInstanceOfSatisfying(LockNotAcquiredException.class,
				(ex) -> assertThat(ex.reason()).isIn((Object[]) reasons));
	}

	private void holdElsewhere(LockKind kind) throws Exception {
		LockEngine other = otherJvm("jvm-2");
		for (int i = 0; i < ((kind == LockKind.PERMIT) ? 2 : 1); i++) {
			heldByAnother(other, (kind == LockKind.PERMIT) ? kind.of(stock()) : stock());
		}
	}

	@ParameterizedTest
	@MethodSource("callers")
	void callerAcquiresAFreeLockAfterThePause(Caller caller) {
		pause();
		try (Lease lease = acquire(caller)) {
			assertThat(lease.isHeld()).isTrue();
			assertEndedAfter(PAUSE);
		}
	}

	@ParameterizedTest
	@MethodSource("callers")
	void callerSeesContentionForARestoredLockAfterThePause(Caller caller) throws Exception {
		holdElsewhere(caller.kind());
		pause();
		assertNotAcquired(catchThrowable(() -> acquire(caller)), Reason.BUSY, Reason.TIMED_OUT);
		assertEndedAfter(PAUSE);
	}

	@ParameterizedTest
	@MethodSource("callers")
	void callerWaitsForAPauseThatIsLengthened(Caller caller) {
		onAcquisition(this.faults, () -> (since(this.start).compareTo(PAUSE.multipliedBy(2)) < 0)
				? Fault.failBefore(paused(PAUSE)) : Fault.none());
		acquire(caller).close();
		assertEndedAfter(PAUSE.multipliedBy(2));
	}

	@ParameterizedTest
	@MethodSource("callers")
	void endlessPausesEndWithAStoreFailure(Caller caller) {
		onAcquisition(this.faults, () -> Fault.failBefore(paused(PAUSE)));
		assertThat(catchThrowable(() -> acquire(caller))).isInstanceOf(LockStoreException.class);
		Duration bound = StorePausedException.LONGEST_DELAY.plus(caller.waitTime());
		assertThat(since(this.start)).isBetween(bound, bound.plus(PAUSE));
	}

	@ParameterizedTest
	@MethodSource("callers")
	void outageAfterThePauseIsReportedPromptly(Caller caller) {
		pause(this.faults, PAUSE, Fault.failBefore(OUTAGE));
		assertThat(catchThrowable(() -> acquire(caller))).isInstanceOf(LockStoreException.class)
			.hasMessageContaining("The store is down.");
		assertEndedAfter(PAUSE);
	}

	@ParameterizedTest
	@MethodSource("callers")
	void silenceAfterThePauseIsReportedAfterOneCommandTimeout(Caller caller) {
		this.clock.sleep(Duration.ofMinutes(1));
		pause(this.faults, PAUSE, Fault.holdBack());
		assertThat(catchThrowable(() -> acquire(caller))).isInstanceOf(LockStoreException.class);
		assertEndedAfter(PAUSE.plusSeconds(1));
	}

	@ParameterizedTest
	@EnumSource
	void callerIgnoresAnOutageThatThePauseHasEnded(LockKind kind) {
		onAcquisition(this.faults, () -> Fault.failBefore(OUTAGE));
		CompletableFuture<Lease> lease = this.engine.acquireAsync(kind.of(stock()).withWaitTime(Duration.ofMillis(1)));
		pause();
		this.engine.acquire(LockRequest.of("stock", 1)).close();
		advanceUntil(lease::isDone);
		assertThat(lease).isCompleted();
	}

	@ParameterizedTest
	@MethodSource("callers")
	void earlierPauseDoesNotDelayALaterFailure(Caller caller) {
		pause(this.faults, PAUSE, Fault.none());
		acquire(caller).close();
		this.clock.sleep(MARGIN);
		pause(this.faults, Duration.ZERO, Fault.failBefore(OUTAGE));
		assertThat(catchThrowable(() -> acquire(caller))).isInstanceOf(LockStoreException.class);
		assertEndedAfter(caller.waitTime());
	}

	@ParameterizedTest
	@EnumSource
	void tryAcquireWaitsForThePause(LockKind kind) {
		pause();
		Optional<Lease> lease = this.engine.tryAcquire(kind.of(stock()).withWaitTime(Duration.ZERO));
		assertThat(lease).isPresent();
		assertEndedAfter(PAUSE);
	}

	@ParameterizedTest
	@EnumSource
	void callerThatArrivesDuringThePauseWaitsForItsEnd(LockKind kind) throws Exception {
		pause();
		LockRequest request = kind.of(stock()).withWaitTime(Duration.ZERO);
		CompletableFuture<Lease> first = this.engine.acquireAsync(request);
		this.clock.sleep(Duration.ofMillis(300));
		first.cancel(false);
		this.engine.acquire(request).close();
		assertEndedAfter(PAUSE);
	}

	@ParameterizedTest
	@MethodSource("callers")
	void severalKeysAreAcquiredAfterThePause(Caller caller) {
		pause();
		List<LockRequest> requests = Stream.of(1, 2, 3).map(caller::request).toList();
		try (MultiLease all = caller.async() ? acquireAllAsync(requests) : this.engine.acquireAll(requests)) {
			assertThat(all.leases()).hasSize(3).allMatch(Lease::isHeld);
			assertEndedAfter(PAUSE);
		}
	}

	private MultiLease acquireAllAsync(List<LockRequest> requests) {
		CompletableFuture<MultiLease> all = this.engine.acquireAllAsync(requests);
		advanceUntil(all::isDone);
		return all.join();
	}

	@Test
	void eachKeyHasItsOwnOutcomeAfterThePause() throws Exception {
		holdElsewhere(LockKind.EXCLUSIVE);
		pause();
		List<LockOutcome> outcomes = this.engine
			.tryAcquireEach(List.of(stock(), LockRequest.of("stock", 1), LockRequest.of("stock", 2)));
		assertThat(outcomes).hasExactlyElementsOfTypes(LockOutcome.Refused.class, LockOutcome.Granted.class,
				LockOutcome.Granted.class);
		assertEndedAfter(PAUSE);
	}

	@Test
	void detachedLockIsAcquiredAfterThePause() {
		// This call waits in real time.
		this.faults.next(CommandKind.ACQUIRE, Fault.failBefore(paused(Duration.ofMillis(1))));
		DetachedLock lock = this.engine.detachedLocks().acquire(stock().withTtl(Duration.ofMinutes(1)));
		assertThat(lock.fencingToken()).isPositive();
		assertThat(this.faults.count(CommandKind.ACQUIRE)).isEqualTo(2);
	}

	@Test
	void endlessPausesEndTheAcquisitionOfADetachedLock() {
		onAcquisition(this.faults, () -> {
			this.clock.jump(Duration.ofMillis(500));
			return Fault.failBefore(paused(Duration.ofMillis(1)));
		});
		assertThat(catchThrowable(() -> this.engine.detachedLocks().acquire(stock().withTtl(Duration.ofMinutes(1)))))
			.isInstanceOf(LockStoreException.class);
		assertThat(since(this.start)).isGreaterThanOrEqualTo(StorePausedException.LONGEST_DELAY);
		assertThat(this.faults.count(CommandKind.ACQUIRE)).isBetween(2L, 20L);
	}

	@Test
	void pauseGrantsNoLocalLock() throws Exception {
		FaultyLockStore store = this.clock.faulty(this.server.connect("jvm-3"));
		LockEngine degrading = engine(
				(builder) -> builder.store(store.store()).policies((name) -> new LockPolicy(null, OnOutage.LOCAL)));
		holdElsewhere(LockKind.EXCLUSIVE);
		pause(store, PAUSE, Fault.none());
		CompletableFuture<Lease> free = degrading.acquireAsync(LockRequest.of("stock", 1).withWaitTime(Duration.ZERO));
		assertThat(degrading.tryAcquire(stock().withWaitTime(Duration.ZERO))).isEmpty();
		assertEndedAfter(PAUSE);
		advanceUntil(free::isDone);
		assertThat(free.join().isDegraded()).isFalse();
	}

	@Test
	void pauseAfterAnOutageEndsTheLocalFallback() {
		FaultyLockStore store = this.clock.faulty(this.server.connect("jvm-3"));
		LockEngine degrading = engine(
				(builder) -> builder.store(store.store()).policies((name) -> new LockPolicy(null, OnOutage.LOCAL)));
		pause(store, Duration.ZERO, Fault.failBefore(OUTAGE));
		degrading.acquire(stock()).close();
		this.clock.sleep(Duration.ofSeconds(2));
		pause(store, PAUSE, Fault.none());
		List<CompletableFuture<Lease>> leases = Stream.of(1, 2)
			.map((key) -> degrading.acquireAsync(LockRequest.of("stock", key)))
			.toList();
		advanceUntil(() -> leases.stream().allMatch(Future::isDone));
		assertThat(leases).noneMatch((lease) -> lease.join().isDegraded());
	}

	@Test
	void pausedStoreIsNotReportedAsUnavailable() {
		pause();
		CompletableFuture<Lease> lease = this.engine.acquireAsync(stock());
		advanceUntil(() -> {
			assertThat(activity(this.engine).outage()).isNull();
			return lease.isDone();
		});
		assertThat(activity(this.engine).failed()).isZero();
	}

	@Test
	void probeThatMeetsAPauseEndsTheOutage() {
		FaultyLockStore store = this.clock.faulty(this.server.connect("jvm-3"));
		LockEngine probing = engine((builder) -> builder.store(store.store()).probeInterval(Duration.ofSeconds(1)));
		onAcquisition(store, () -> Fault.failBefore(OUTAGE));
		catchThrowable(() -> probing.acquire(stock().withWaitTime(Duration.ZERO)));
		assertThat(activity(probing).outage()).isNotNull();
		onAcquisition(store, () -> Fault.failBefore(paused(PAUSE)));
		advanceUntil(() -> activity(probing).outage() == null);
	}

	private static StoreActivity activity(LockEngine engine) {
		return engine.storeActivity().get(0);
	}

	@ParameterizedTest
	@EnumSource
	void interruptEndsTheWait(LockKind kind) throws Exception {
		pause();
		CompletableFuture<Thread> thread = new CompletableFuture<>();
		Future<Throwable> failure = onThread(() -> {
			thread.complete(Thread.currentThread());
			return catchThrowable(() -> this.engine.acquire(kind.of(stock()).withWaitTime(Duration.ZERO)));
		});
		this.clock.sleep(MARGIN);
		thread.get().interrupt();
		assertNotAcquired(failure.get(), Reason.INTERRUPTED);
		assertThat(since(this.start)).isLessThan(PAUSE);
	}

	@ParameterizedTest
	@MethodSource("callers")
	void shutdownEndsTheWait(Caller caller) {
		pause();
		onThread(() -> {
			this.clock.sleep(Duration.ofMillis(300));
			return this.engine.stop(Duration.ZERO);
		});
		assertNotAcquired(catchThrowable(() -> acquire(caller)), Reason.SHUTTING_DOWN);
		assertEndedAfter(Duration.ofMillis(300));
	}

	@ParameterizedTest
	@EnumSource
	void waitingCallersDoNotPollDuringThePause(LockKind kind) {
		pause();
		// A fair lock rejects a caller that does not wait if another caller is ahead.
		Duration waitTime = (kind == LockKind.FAIR) ? PAUSE.plus(MARGIN) : Duration.ZERO;
		List<CompletableFuture<Lease>> callers = new ArrayList<>();
		for (int i = 0; i < 1000; i++) {
			callers.add(this.engine.acquireAsync(kind.of(stock()).withWaitTime(waitTime)));
		}
		this.clock.sleep(PAUSE.minus(MARGIN));
		assertThat(callers.stream().filter(Future::isDone).count()).isZero();
		int commands = (kind == LockKind.EXCLUSIVE || kind == LockKind.READ) ? 1 : callers.size();
		assertThat(this.faults.count()).isLessThanOrEqualTo(commands);
		advanceUntil(() -> callers.stream().allMatch(Future::isDone));
		assertThat(this.faults.count()).isLessThanOrEqualTo(2L * commands);
		assertThat(callers).anyMatch((caller) -> !caller.isCompletedExceptionally())
			.noneMatch((caller) -> caller.handle((lease, failure) -> failure instanceof LockStoreException).join());
	}

	@ParameterizedTest
	@EnumSource
	void attemptWithALostReplyIsAbandoned(LockKind kind) {
		onAcquisition(this.faults, () -> Fault.failAfter(StoreFailures.asOutcomeUnknown(paused(PAUSE))));
		CompletableFuture<Lease> lease = this.engine.acquireAsync(kind.of(stock()).withTtl(Duration.ofHours(1)));
		this.clock.sleep(MARGIN);
		assertThat(storeIsEmpty()).isFalse();
		assertThat(lease.cancel(false)).isTrue();
		advanceUntil(this::storeIsEmpty);
	}

	@ParameterizedTest
	@EnumSource
	void pauseDoesNotHideAnEarlierLostReply(LockKind kind) {
		onAcquisition(this.faults, () -> Fault.failAfter(StoreFailures.outcomeUnknownRetryable("No reply.", null)));
		CompletableFuture<Lease> lease = this.engine
			.acquireAsync(kind.of(stock()).withTtl(Duration.ofHours(1)).withWaitTime(Duration.ofSeconds(5)));
		this.clock.sleep(MARGIN);
		pause();
		this.clock.sleep(Duration.ofSeconds(1));
		assertThat(storeIsEmpty()).isFalse();
		assertThat(lease.cancel(false)).isTrue();
		advanceUntil(this::storeIsEmpty);
	}

	record Caller(LockKind kind, Duration waitTime, boolean async) {

		LockRequest request() {
			return request(42);
		}

		LockRequest request(int key) {
			return this.kind.of(LockRequest.of("stock", key)).withWaitTime(this.waitTime);
		}

	}

}
