package io.distributedlock.engine.gate;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.spi.SignallingLockStore;
import io.distributedlock.spi.internal.SequentialStore;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule E23: a released permit is passed to a local caller. The callers of one instance
 * form a queue of constant length, and each step releases the oldest lease.
 */
@Tag("E23")
class PermitHandoffTests extends VirtualTimeFixture {

	private static final Duration STEP = Duration.ofMillis(1);

	private static final LockRequest PERMIT = stock().withPermits(2).withWaitTime(Duration.ofSeconds(10));

	private final Deque<CompletableFuture<Lease>> waiting = new ArrayDeque<>();

	private final Deque<Lease> holders = new ArrayDeque<>();

	/** The tokens of all leases, in the order of their acquisition. */
	private final List<Long> tokens = new ArrayList<>();

	private LockEngine busy = this.engine;

	static Stream<Named<Consumer<Lease>>> changes() {
		return Stream.of(Named.of("extended", (lease) -> lease.extend(Duration.ofMinutes(5))),
				Named.of("extended within its ttl", (lease) -> lease.extend(Duration.ofSeconds(1))),
				Named.of("kept", Lease::keep));
	}

	static Stream<LockRequest> otherRequests() {
		return Stream.of(PERMIT.withTtl(Duration.ofSeconds(5)), PERMIT.withTtl(Duration.ofMinutes(5)),
				PERMIT.withRenew(false), PERMIT.withMinHold(STEP), PERMIT.withPermits(3));
	}

	@ParameterizedTest
	@CsvSource({ "12, 50", "120, 400" })
	void mostPermitsOfALongQueueNeedNoCommand(int callers, int steps) {
		arrive(PERMIT, callers);
		steps(PERMIT, 2 * callers);
		this.faults.resetCounts();
		steps(PERMIT, steps);
		assertThat(this.faults.count()).isLessThan(steps);
		finish();
	}

	@Test
	void handoffEndsTheLeaseAndIsReported() {
		AtomicInteger handoffs = new AtomicInteger();
		this.busy = engine((builder) -> builder.store(this.server.connect("busy")).listener(new LockListener() {
			@Override
			public void onLocalHandoff(LockKey key, String store) {
				handoffs.incrementAndGet();
			}
		}));
		arrive(PERMIT, 12);
		for (int i = 0; i < 40; i++) {
			Lease released = this.holders.getFirst();
			steps(PERMIT, 1);
			assertThat(released.state()).isEqualTo(LeaseState.RELEASED);
			assertThat(released.isHeld()).isFalse();
			assertThat(this.busy.held()).hasSize(2);
		}
		assertThat(handoffs).hasPositiveValue().hasValue(this.tokens.size() - distinctTokens());
		finish();
	}

	@Test
	void slowCallsAfterQuickOnesReceiveTheFreePermitsOfADistantStore() {
		this.faults.otherwise((_) -> Fault.delay(Duration.ofMillis(20)));
		LockRequest request = stock().withPermits(100).withWaitTime(Duration.ofMillis(500));
		CompletableFuture<Lease> longCall = this.engine.acquireAsync(request);
		for (int round = 0; round < 9; round++) {
			List<CompletableFuture<?>> quick = Stream.generate(() -> this.engine.acquireAsync(request))
				.limit(30)
				.<CompletableFuture<?>>map((caller) -> caller.thenCompose(Lease::releaseAsync))
				.toList();
			advanceUntil(() -> quick.stream().allMatch(CompletableFuture::isDone));
		}
		this.clock.sleep(Duration.ofMillis(500));
		List<CompletableFuture<Lease>> slow = Stream.generate(() -> this.engine.acquireAsync(request))
			.limit(80)
			.toList();
		advanceUntil(() -> slow.stream().allMatch(CompletableFuture::isDone));
		assertThat(slow).noneMatch(CompletableFuture::isCompletedExceptionally);
		assertThat(longCall.join().isHeld()).isTrue();
	}

	@Test
	void fairSemaphoreGivesEachCallerAnEntryAndAHigherToken() {
		arrive(PERMIT.withFair(true), 12);
		steps(PERMIT.withFair(true), 40);
		assertThat(entries()).isEqualTo(10);
		assertThat(this.tokens).isSorted().doesNotHaveDuplicates();
		finish();
	}

	@Test
	void oneLeasePerTimeSliceDisablesTheHandoff() {
		this.busy = engine((builder) -> builder.store(this.server.connect("busy")).handoff(1, Duration.ofMillis(50)));
		arrive(PERMIT, 12);
		steps(PERMIT, 40);
		assertThat(entries()).isEqualTo(10);
		assertThat(this.tokens).doesNotHaveDuplicates();
	}

	@ParameterizedTest
	@CsvSource({ "1, 0", "2, 150" })
	void permitHasATimeSliceOnlyIfThatAllowsSeveralLeases(int leases, long slice) {
		assertThat(new HandoffRules(leases, 50).permitSlice(0, 0, 10_000)).isEqualTo(slice);
	}

	@Test
	void callersOfLongHoldsEachHaveAnEntry() {
		arrive(PERMIT, 12);
		for (int i = 0; i < 30; i++) {
			this.clock.sleep(Duration.ofMillis(80));
			steps(PERMIT, 1);
		}
		assertThat(entries()).isEqualTo(10);
		assertThat(this.tokens).doesNotHaveDuplicates();
	}

	@ParameterizedTest
	@MethodSource("changes")
	void extendedOrKeptPermitIsNotPassed(Consumer<Lease> change) {
		LockRequest request = PERMIT.withKeepFor(STEP);
		arrive(request, 22);
		for (int i = 0; i < 12; i++) {
			steps(request, 6);
			Lease changed = this.holders.getFirst();
			change.accept(changed);
			steps(request, 1);
			assertThat(this.holders).extracting(Lease::fencingToken).doesNotContain(changed.fencingToken());
		}
		assertThat(distinctTokens()).isLessThan(this.tokens.size() * 2 / 3);
	}

	@ParameterizedTest
	@MethodSource("otherRequests")
	void callerWithOtherSettingsReceivesItsPermitFromTheStore(LockRequest other) {
		arrive(PERMIT, 22);
		steps(PERMIT, 40);
		for (int i = 0; i < 4; i++) {
			steps(other, 1);
			CompletableFuture<Lease> caller = this.waiting.getLast();
			while (!caller.isDone()) {
				steps(PERMIT, 1);
			}
			assertThat(this.tokens).containsOnlyOnce(caller.join().fencingToken());
			steps(PERMIT, 3 + i);
		}
		finish();
	}

	@Test
	void callersThatCannotReceiveAHandoffEachHaveAnEntry() {
		arrive(PERMIT.withRenew(false), 12);
		steps(PERMIT.withRenew(false), 30);
		assertThat(entries()).isEqualTo(10);
	}

	@Test
	void lossOfAPassedPermitReachesItsCurrentHolderAndEndsTheHandoff() {
		Lease passed = passedLease(PERMIT);
		assertThat(otherJvm("operator").forceRelease(key(), null, passed.fencingToken())).isTrue();
		advanceUntil(() -> passed.state() == LeaseState.LOST);
		this.holders.remove(passed);
		assertThat(passed.release()).isFalse();
		this.tokens.clear();
		finish();
		assertThat(this.tokens).isNotEmpty().doesNotContain(passed.fencingToken());
	}

	@Test
	void expiredPermitIsNotPassed() {
		Lease passed = passedLease(PERMIT.withTtl(SHORT_TTL));
		this.clock.jump(SHORT_TTL);
		assertThat(passed.release()).isFalse();
		advanceUntil(() -> this.waiting.stream().anyMatch(CompletableFuture::isDone));
		settle();
		assertThat(this.holders.getLast().fencingToken()).isGreaterThan(passed.fencingToken());
	}

	@Test
	void passedPermitIsRenewed() {
		Lease passed = passedLease(PERMIT.withTtl(SHORT_TTL));
		this.clock.sleep(SHORT_TTL.multipliedBy(3));
		assertThat(passed.isHeld()).isTrue();
		finish();
	}

	@ParameterizedTest
	@CsvSource({ "10000, 150", "400, 100" })
	void permitReturnsToTheStoreAfterItsTimeSlice(int waitMillis, int sliceMillis) {
		LockRequest request = PERMIT.withWaitTime(Duration.ofMillis(waitMillis));
		Map<Long, Long> firstSeen = new HashMap<>();
		arrive(request, 200);
		for (int i = 0; i < 600; i++) {
			steps(request, 1);
			long start = firstSeen.computeIfAbsent(this.holders.getLast().fencingToken(), (_) -> this.clock.nanoTime());
			assertThat(since(start)).isLessThanOrEqualTo(Duration.ofMillis(sliceMillis));
		}
		assertThat(distinctTokens()).isLessThan(this.tokens.size() * 3 / 4);
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 1, 2, 3, 5, 8, 13, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30 })
	void laterCallersDoNotOvertakeACallerOfAnotherInstance(int earlierSteps) {
		arrive(PERMIT, 12);
		steps(PERMIT, earlierSteps);
		int earlierCallers = this.tokens.size() + this.waiting.size();
		CompletableFuture<Lease> lone = otherJvm("lone").acquireAsync(PERMIT);
		this.clock.sleep(STEP);
		arrive(PERMIT, 30);
		while (!lone.isDone()) {
			assertThat(this.tokens).hasSizeLessThanOrEqualTo(earlierCallers);
			steps(PERMIT, 1);
		}
		assertThat(lone.join().release()).isTrue();
		finish();
	}

	@Test
	void permitIsPassedWhileASequentialStoreIsBusyWithARelease() {
		FaultyLockStore connection = useSequentialStore();
		arrive(PERMIT, 12);
		steps(PERMIT, 30);
		connection.resetCounts();
		connection.next(CommandKind.RELEASE_SHARED, Fault.delay(Duration.ofMillis(100)));
		for (int i = 0; i < 40; i++) {
			this.holders.removeFirst().releaseAsync();
			arrive(PERMIT, 1);
		}
		assertThat(connection.count(CommandKind.RELEASE_SHARED)).isOne();
	}

	@Test
	void callerThatArrivesDuringAReleaseOnASequentialStoreWaitsForAHandoff() {
		FaultyLockStore connection = useSequentialStore();
		beginSlowRelease(connection, 1);
		for (int i = 0; i < 20; i++) {
			arrive(PERMIT, 1);
			release();
		}
		assertThat(connection.count(CommandKind.ACQUIRE_SHARED)).isZero();
		arrive(PERMIT, 1);
		assertThat(this.waiting).hasSize(1);
		this.clock.sleep(Duration.ofMillis(100));
		assertThat(this.waiting.getFirst()).isCompleted();
		assertThat(connection.count(CommandKind.ACQUIRE_SHARED)).isOne();
		finish();
	}

	@Test
	void callerIsNotDelayedByAReleaseIfNoPermitCanBePassed() {
		FaultyLockStore connection = useSequentialStore();
		beginSlowRelease(connection, 0);
		arrive(PERMIT, 1);
		assertThat(connection.count(CommandKind.ACQUIRE_SHARED)).isOne();
	}

	@Test
	void ordinaryLockOfTheKeyWaitsForOneTimeSliceAtMost() {
		arrive(PERMIT, 40);
		steps(PERMIT, 80);
		long start = this.clock.nanoTime();
		CompletableFuture<Lease> exclusive = otherJvm("lone").acquireAsync(stock());
		while (!this.holders.isEmpty()) {
			steps(PERMIT, 1);
		}
		assertThat(exclusive.join().isHeld()).isTrue();
		assertThat(since(start)).isLessThan(Duration.ofMillis(200));
	}

	@Test
	void permitIsNotRetainedWithoutAWaitingCaller() {
		passedLease(PERMIT);
		while (!this.waiting.isEmpty()) {
			release();
		}
		release();
		assertThat(otherJvm("lone").tryAcquire(PERMIT.withWaitTime(Duration.ZERO))).isPresent();
	}

	@Test
	void callersWithoutAnEntryReceivePermitsThatBecomeFree() {
		LockRequest large = PERMIT.withPermits(20);
		LockEngine other = otherJvm("other");
		List<Lease> others = Stream.generate(() -> other.acquireAsync(large).join()).limit(18).toList();
		arrive(large, 20);
		steps(large, 40);
		assertThat(entries()).isLessThan(4);
		others.forEach(Lease::close);
		settle();
		assertThat(this.holders).hasSize(20);
	}

	@Test
	void cancelledCallersLeaveNothingBehind() {
		passedLease(PERMIT);
		for (int i = 0; i < 5; i++) {
			this.waiting.removeFirst().cancel(false);
			steps(PERMIT, 1);
		}
		finish();
	}

	@Test
	void callersOfOneOwnerShareAPassedPermit() {
		arrive(PERMIT, 12);
		for (int i = 0; i < 5; i++) {
			LockRequest owned = PERMIT.withOwner(LockOwner.create("owner"));
			CompletableFuture<Lease> first = this.busy.acquireAsync(owned);
			CompletableFuture<Lease> second = this.busy.acquireAsync(owned);
			while (!first.isDone()) {
				steps(PERMIT, 1);
			}
			assertThat(second.join().fencingToken()).isEqualTo(first.join().fencingToken());
			first.join().close();
			assertThat(second.join().release()).isTrue();
			settle();
		}
		finish();
	}

	private FaultyLockStore useSequentialStore() {
		FaultyLockStore connection = this.clock.faulty(this.server.connect("busy"));
		LockStore sequential = (LockStore) Proxy.newProxyInstance(getClass().getClassLoader(),
				new Class<?>[] { SharedLockStore.class, SignallingLockStore.class, SequentialStore.class },
				(_, method, arguments) -> method.invoke(connection.store(), arguments));
		this.busy = engine((builder) -> builder.store(sequential));
		return connection;
	}

	/** Begins a release of 100 ms after short holds, while no caller is waiting. */
	private void beginSlowRelease(FaultyLockStore connection, int remainingHolders) {
		arrive(PERMIT, 3);
		while (this.holders.size() + this.waiting.size() > remainingHolders + 1) {
			release();
		}
		connection.resetCounts();
		connection.next(CommandKind.RELEASE_SHARED, Fault.delay(Duration.ofMillis(100)));
		this.holders.removeFirst().releaseAsync();
	}

	/** Returns a lease that has just received its permit locally. */
	private Lease passedLease(LockRequest request) {
		arrive(request, 12);
		for (int i = 0; i < 40; i++) {
			long releases = this.faults.count(CommandKind.RELEASE_SHARED);
			steps(request, 1);
			if (this.faults.count(CommandKind.RELEASE_SHARED) == releases) {
				return this.holders.getLast();
			}
		}
		throw new AssertionError("No permit was passed");
	}

	private void arrive(LockRequest request, int callers) {
		for (int i = 0; i < callers; i++) {
			this.waiting.add(this.busy.acquireAsync(request));
		}
		settle();
	}

	private void steps(LockRequest arriving, int count) {
		for (int i = 0; i < count; i++) {
			assertThat(this.holders.removeFirst().release()).isTrue();
			arrive(arriving, 1);
		}
	}

	private void release() {
		assertThat(this.holders.removeFirst().release()).isTrue();
		settle();
	}

	/** Collects the new holders. */
	private void settle() {
		this.clock.sleep(STEP);
		for (CompletableFuture<Lease> caller : this.waiting.stream().filter(CompletableFuture::isDone).toList()) {
			this.waiting.remove(caller);
			this.holders.add(caller.join());
			this.tokens.add(caller.join().fencingToken());
		}
		assertThat(this.holders).extracting(Lease::fencingToken).doesNotHaveDuplicates();
	}

	private void finish() {
		settle();
		while (!this.holders.isEmpty()) {
			release();
		}
		assertThat(this.waiting).isEmpty();
		advanceUntil(() -> storeIsEmpty() && gateCount(this.busy) == 0);
	}

	private int entries() {
		return this.busy.find(key(), null).orElseThrow().queue().size();
	}

	private int distinctTokens() {
		return (int) this.tokens.stream().distinct().count();
	}

}
