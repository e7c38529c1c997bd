package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.engine.store.CommandBudget;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.policy.OnOutage;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.HeldRequest;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Rule E20: many waiting callers cannot overload the store.
 */
@Tag("E20")
class ManyWaitersTests extends VirtualTimeFixture {

	private static final int ALL_SLOTS = CommandBudget.IMMEDIATE_SLOTS + CommandBudget.BACKGROUND_SLOTS;

	private static final Duration LONG = Duration.ofMinutes(10);

	private static final StoreException NO_ROUTE = new StoreException("No route.", false, true, null);

	private static final Set<CommandKind> OF_WAITERS = Set.of(CommandKind.ACQUIRE_OR_ENQUEUE,
			CommandKind.ACQUIRE_SHARED, CommandKind.ACQUIRE_IN_ORDER);

	private final FaultyLockStore slow = this.clock.faulty(this.server.connect("slow"));

	private final LockEngine locks = engine((builder) -> builder.store(this.slow.store()).commandTimeout(LONG));

	@ParameterizedTest
	@EnumSource
	void burstOfCallersHasALimitedNumberOfCommandsInFlight(Kind kind) {
		holdBack(OF_WAITERS);
		List<CompletableFuture<Lease>> callers = start(kind, ALL_SLOTS + 300);
		assertInFlight(ALL_SLOTS);
		assertThat(this.locks.acquire(stock().withWaitTime(Duration.ZERO)).release()).isTrue();
		deliverAll();
		callers.forEach((caller) -> assertThat(lease(caller).release()).isTrue());
		advanceUntil(() -> gateCount(this.locks) == 0 && storeIsEmpty());
	}

	@ParameterizedTest
	@EnumSource
	void rechecksLeaveRoomForNewCallers(Kind kind) {
		List<Lease> held = holdInAnotherInstance(300);
		List<CompletableFuture<Lease>> callers = start(kind, 300);
		holdBack(OF_WAITERS);
		assertInFlight(CommandBudget.BACKGROUND_SLOTS);
		CompletableFuture<Lease> unrelated = this.locks.acquireAsync(stock());
		this.slow.heldBack().get(CommandBudget.BACKGROUND_SLOTS).deliver();
		assertThat(lease(unrelated).release()).isTrue();
		held.forEach(Lease::release);
		deliverAll();
		callers.forEach((caller) -> assertThat(lease(caller).release()).isTrue());
	}

	@Test
	void backlogUsesHalfOfTheImmediateLane() {
		holdBack(OF_WAITERS);
		start(Kind.EXCLUSIVE, ALL_SLOTS + 400);
		assertInFlight(ALL_SLOTS);
		List.copyOf(this.slow.heldBack()).subList(0, CommandBudget.IMMEDIATE_SLOTS).forEach(HeldRequest::deliver);
		assertInFlight(ALL_SLOTS + CommandBudget.IMMEDIATE_SLOTS - CommandBudget.RESERVED_SLOTS);
	}

	@ParameterizedTest
	@ValueSource(ints = { 101, 102, 1001 })
	void laterSlicesOfABatchAreNotDeferred(int keys) {
		holdBack(OF_WAITERS);
		this.slow.next(CommandKind.ACQUIRE, Fault.holdBack());
		CompletableFuture<MultiLease> batch = this.locks.acquireAllAsync(IntStream.range(0, keys)
			.mapToObj((id) -> LockRequest.of("device", id).withWaitTime(Duration.ofSeconds(5)))
			.toList());
		assertInFlight(1);
		start(Kind.EXCLUSIVE, ALL_SLOTS - 1);
		// This caller keeps the lane full after the first slice has ended.
		this.slow.next(CommandKind.ACQUIRE, Fault.holdBack());
		this.locks.acquireAsync(stock().withWaitTime(Duration.ZERO));
		assertInFlight(ALL_SLOTS + 1);
		this.slow.heldBack().get(0).deliver();
		advanceUntil(batch::isDone);
		assertThat(batch.join().leases()).hasSize(keys);
	}

	@Test
	void callerWithLessTimeLeftIsServedFirst() {
		holdBack(OF_WAITERS);
		start(Kind.EXCLUSIVE, ALL_SLOTS + 300);
		assertInFlight(ALL_SLOTS);
		CompletableFuture<Lease> urgent = this.locks.acquireAsync(stock().withWaitTime(Duration.ofSeconds(9)));
		this.slow.heldBack().get(ALL_SLOTS - 1).deliver();
		advanceUntil(() -> this.slow.heldBack().size() == ALL_SLOTS + 1);
		this.slow.heldBack().get(ALL_SLOTS).deliver();
		assertThat(lease(urgent).release()).isTrue();
	}

	@ParameterizedTest
	@EnumSource
	void callerWhoseRequestWasNeverSentIsNotToldOfAnOutage(Kind kind) {
		holdBack(OF_WAITERS);
		start(Kind.EXCLUSIVE, ALL_SLOTS);
		assertInFlight(ALL_SLOTS);
		LockRequest request = kind.of(stock()).withWaitTime(Duration.ofMillis(50));
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.locks.acquire(request))
			.withMessageContaining("'stock:42'")
			.withMessageContaining("was busy with the requests of other callers")
			.satisfies((ex) -> assertThat(ex.reason()).isEqualTo(Reason.PREDICTED_TIMEOUT));
		advanceUntil(() -> gateCount(this.locks) == ALL_SLOTS);
	}

	@ParameterizedTest
	@EnumSource
	void deferredCallerIsToldOfAnOutage(Kind kind) {
		holdBack(OF_WAITERS);
		start(Kind.EXCLUSIVE, ALL_SLOTS);
		assertInFlight(ALL_SLOTS);
		beginOutage();
		LockRequest request = kind.of(stock()).withWaitTime(Duration.ofMillis(50));
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> this.locks.acquire(request))
			.withMessageContaining("No route.");
	}

	@Test
	void callerThatDoesNotWaitSendsTheDeferredCommandOfItsKey() {
		holdBack(OF_WAITERS);
		start(Kind.EXCLUSIVE, ALL_SLOTS);
		assertInFlight(ALL_SLOTS);
		CompletableFuture<Lease> deferred = this.locks.acquireAsync(stock().withWaitTime(LONG));
		this.slow.heal();
		assertThat(this.locks.tryAcquire(stock().withWaitTime(Duration.ZERO))).isEmpty();
		assertThat(lease(deferred).release()).isTrue();
	}

	@ParameterizedTest
	@EnumSource
	void callersThatGiveUpTogetherHaveALimitedNumberOfCommandsInFlight(Kind kind) {
		List<Lease> held = holdInAnotherInstance(ALL_SLOTS + 100);
		List<CompletableFuture<Lease>> callers = start(kind, ALL_SLOTS + 100);
		holdBack(Set.of(CommandKind.ABANDON, CommandKind.ABANDON_SHARED));
		callers.forEach((caller) -> caller.cancel(false));
		assertInFlight(ALL_SLOTS - CommandBudget.RESERVED_SLOTS);
		assertThat(this.locks.acquire(stock()).release()).isTrue();
		deliverAll();
		advanceUntil(() -> gateCount(this.locks) == 0);
		held.forEach(Lease::release);
		assertThat(storeIsEmpty()).isTrue();
	}

	@ParameterizedTest
	@EnumSource
	void callerAboveTheLimitIsRejectedUnlessTheLockIsFree(Kind kind) {
		LockEngine limited = engine((builder) -> builder.store(this.server.connect("limited")).maxWaiters(2));
		List<Lease> held = holdInAnotherInstance(3);
		CompletableFuture<Lease> first = limited.acquireAsync(kind.of(order(0)));
		limited.acquireAsync(kind.of(order(1)));
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> limited.acquire(kind.of(order(2))))
			.withMessageContaining("'order:2'")
			.withMessageContaining("limit of 2 waiting callers")
			.withMessageContaining("distributed-lock.max-waiters")
			.satisfies((ex) -> assertThat(ex.reason()).isEqualTo(Reason.PREDICTED_TIMEOUT));
		assertThat(limited.acquire(kind.of(stock())).release()).isTrue();
		held.get(0).release();
		lease(first).release();
		CompletableFuture<Lease> admitted = limited.acquireAsync(kind.of(order(2)));
		held.get(2).release();
		assertThat(lease(admitted).release()).isTrue();
	}

	@ParameterizedTest
	@EnumSource
	void callerAboveTheLimitSendsNothingToABusyStore(Kind kind) {
		FaultyLockStore store = this.clock.faulty(this.server.connect("limited"));
		LockEngine limited = engine((builder) -> builder.store(store.store()).commandTimeout(LONG).maxWaiters(600));
		store.otherwise((command) -> Fault.holdBack());
		IntStream.range(0, 600).forEach((id) -> limited.acquireAsync(order(id)));
		advanceUntil(() -> store.count() == ALL_SLOTS);
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> limited.acquire(kind.of(stock())))
			.withMessageContaining("limit of 600 waiting callers");
		assertThat(store.count()).isEqualTo(ALL_SLOTS);
		assertThat(gateCount(limited)).isEqualTo(600);
	}

	@Test
	void fairCallersKeepTheirOrderBeyondThePlacesInTheStore() {
		InMemoryLockServer patient = InMemoryLockServer.builder().ticker(this.clock).queueEntryTtl(LONG).build();
		FaultyLockStore store = this.clock.faulty(patient.connect("fair"));
		LockEngine fair = engine((builder) -> builder.store(store.store()).commandTimeout(LONG));
		store.next(CommandKind.ACQUIRE_IN_ORDER, Fault.holdBack());
		ConcurrentLinkedQueue<Integer> served = new ConcurrentLinkedQueue<>();
		List<Integer> arrivals = IntStream.range(0, 2500).boxed().toList();
		arrivals.forEach((number) -> fair.acquireAsync(Kind.FAIR.of(order(0))).thenAccept((lease) -> {
			served.add(number);
			lease.releaseAsync();
		}));
		store.heldBack().get(0).deliver();
		advanceUntil(() -> served.size() == arrivals.size());
		assertThat(served).containsExactlyElementsOf(arrivals);
	}

	@ParameterizedTest
	@EnumSource(names = { "FAIR", "PERMIT" })
	void callersWithoutAPlaceReceiveOneWhenTheFirstLeave(Kind kind) {
		Lease held = holdInAnotherInstance(1).get(0);
		List<CompletableFuture<Lease>> callers = IntStream.range(0, 1500)
			.mapToObj((id) -> this.locks.acquireAsync(kind.of(order(0))))
			.toList();
		advanceUntil(() -> places() >= AskSchedule.PLACES);
		assertThat(places()).isLessThanOrEqualTo(1100);
		assertThat(waiters(this.locks)).isEqualTo(1500);
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.locks.acquire(kind.of(order(0)).withWaitTime(Duration.ofMillis(20))))
			.satisfies((ex) -> assertThat(ex.reason()).isEqualTo(Reason.TIMED_OUT));
		callers.subList(0, 1499).forEach((caller) -> caller.cancel(false));
		advanceUntil(() -> places() == 1);
		held.release();
		assertThat(lease(callers.get(1499)).release()).isTrue();
		advanceUntil(() -> gateCount(this.locks) == 0 && storeIsEmpty());
	}

	private int places() {
		return this.engine.find(order(0).key(), null).orElseThrow().queue().size();
	}

	@ParameterizedTest
	@EnumSource(names = { "EXCLUSIVE", "FAIR" })
	void callersOfOneOwnerEnterTogetherFromALongLine(Kind kind) {
		Lease held = holdInAnotherInstance(1).get(0);
		LockRequest request = kind.of(order(0));
		LockOwner twice = LockOwner.create("twice");
		CompletableFuture<Lease> first = this.locks.acquireAsync(request.withOwner(LockOwner.create("first")));
		CompletableFuture<Lease> second = this.locks.acquireAsync(request.withOwner(twice));
		IntStream.range(0, 50).forEach((id) -> this.locks.acquireAsync(request.withOwner(LockOwner.create("other"))));
		held.release();
		lease(first);
		CompletableFuture<Lease> last = this.locks.acquireAsync(request.withOwner(twice));
		lease(first).release();
		assertThat(lease(last).fencingToken()).isEqualTo(lease(second).fencingToken());
	}

	@Test
	void lockMethodsNeverReturnWithoutTheLockAtTheLimit() throws InterruptedException {
		LockEngine limited = engine((builder) -> builder.store(this.server.connect("limited")).maxWaiters(1));
		holdInAnotherInstance(1);
		limited.acquireAsync(order(0));
		Lock lock = limited.asLock(order(0));
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(lock::lockInterruptibly);
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(lock::lock);
		assertThat(lock.tryLock(1, TimeUnit.HOURS)).isFalse();
	}

	@Test
	void callersOfSeveralLocksUseTheBudget() {
		holdBack(Set.of(CommandKind.ACQUIRE, CommandKind.ACQUIRE_OR_ENQUEUE));
		List<CompletableFuture<MultiLease>> callers = IntStream.range(0, 1000)
			.mapToObj((id) -> this.locks.acquireAllAsync(List.of(order(2 * id), order(2 * id + 1))))
			.toList();
		this.clock.sleep(Duration.ofMillis(100));
		assertThat(this.slow.heldBack().size()).isBetween(ALL_SLOTS, ALL_SLOTS + 32);
		deliverAll();
		callers.forEach((caller) -> assertThat(lease(caller).leases()).hasSize(2));
	}

	@ParameterizedTest
	@EnumSource(names = { "FAIR", "PERMIT" })
	void callerThatReceivedItsPlaceLateIsToldOfAnOutage(Kind kind) {
		holdBack(OF_WAITERS);
		List<CompletableFuture<Lease>> first = IntStream.range(0, 1100)
			.mapToObj((id) -> this.locks.acquireAsync(kind.of(order(0))))
			.toList();
		beginOutage();
		CompletableFuture<Lease> late = this.locks.acquireAsync(kind.of(order(0)).withWaitTime(Duration.ofMillis(500)));
		first.forEach((caller) -> caller.cancel(false));
		assertThatException().isThrownBy(() -> lease(late)).withCauseInstanceOf(LockStoreException.class);
	}

	@Test
	void localFallbackNeedsNoSlotDuringAnOutage() {
		FaultyLockStore store = this.clock.faulty(this.server.connect("degrading"));
		LockEngine degrading = engine((builder) -> builder.store(store.store())
			.commandTimeout(LONG)
			.policies((name) -> new LockPolicy(null, name.equals("stock") ? OnOutage.LOCAL : OnOutage.FAIL)));
		store.otherwise((command) -> Fault.failBefore(NO_ROUTE));
		degrading.acquire(stock()).release();
		store.otherwise((command) -> Fault.holdBack());
		IntStream.range(0, ALL_SLOTS + 10).forEach((id) -> degrading.acquireAsync(order(id)));
		advanceUntil(() -> store.heldBack().size() == ALL_SLOTS);
		store.otherwise((command) -> Fault.failBefore(NO_ROUTE));
		assertThat(degrading.acquire(stock()).isDegraded()).isTrue();
	}

	@Test
	void cleanUpThatWaitedLongerThanTheTtlIsDropped() {
		// The held commands must not time out when the clock jumps.
		FaultyLockStore store = FaultyLockStore.around(this.server.connect("hanging"));
		LockEngine hanging = engine((builder) -> builder.store(store.store()).commandTimeout(LONG));
		holdInAnotherInstance(1000);
		List<CompletableFuture<Lease>> callers = IntStream.range(0, 1000)
			.mapToObj((id) -> hanging.acquireAsync(order(id)))
			.toList();
		store.otherwise((command) -> (command == CommandKind.ABANDON) ? Fault.holdBack() : Fault.none());
		callers.forEach((caller) -> caller.cancel(false));
		int sent = ALL_SLOTS - CommandBudget.RESERVED_SLOTS;
		advanceUntil(() -> store.heldBack().size() == sent);
		this.clock.jump(LONG.multipliedBy(2));
		store.heldBack().get(sent - 1).deliver();
		advanceUntil(() -> gateCount(hanging) == sent - 1);
	}

	private void beginOutage() {
		this.slow.next(CommandKind.ACQUIRE, Fault.failBefore(NO_ROUTE));
		assertThatExceptionOfType(LockStoreException.class)
			.isThrownBy(() -> this.locks.acquire(stock().withWaitTime(Duration.ZERO)));
	}

	private static LockRequest order(int id) {
		return LockRequest.of("order", id).withTtl(LONG).withWaitTime(LONG);
	}

	private <T> T lease(CompletableFuture<T> caller) {
		if (!caller.isDone()) {
			advanceUntil(caller::isDone);
		}
		return caller.join();
	}

	private List<CompletableFuture<Lease>> start(Kind kind, int callers) {
		return IntStream.range(0, callers).mapToObj((id) -> this.locks.acquireAsync(kind.of(order(id)))).toList();
	}

	private List<Lease> holdInAnotherInstance(int keys) {
		List<Lease> held = new ArrayList<>();
		for (int id = 0; id < keys; id++) {
			held.add(this.engine.acquire(order(id).withOwner(LockOwner.create("holder"))));
		}
		return held;
	}

	private void holdBack(Set<CommandKind> kinds) {
		this.slow.otherwise((kind) -> kinds.contains(kind) ? Fault.holdBack() : Fault.none());
	}

	private void assertInFlight(int commands) {
		advanceUntil(() -> this.slow.heldBack().size() >= commands);
		this.clock.sleep(Duration.ofMillis(100));
		assertThat(this.slow.heldBack().size()).isEqualTo(commands);
	}

	private void deliverAll() {
		this.slow.heal();
		this.slow.heldBack().forEach(HeldRequest::deliver);
	}

	enum Kind {

		EXCLUSIVE(UnaryOperator.identity()), READER((request) -> request.withMode(LockMode.READ)),
		FAIR((request) -> request.withFair(true)), PERMIT((request) -> request.withPermits(2));

		private final UnaryOperator<LockRequest> change;

		Kind(UnaryOperator<LockRequest> change) {
			this.change = change;
		}

		LockRequest of(LockRequest request) {
			return this.change.apply(request);
		}

	}

}
