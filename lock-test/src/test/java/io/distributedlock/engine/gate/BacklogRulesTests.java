package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOutcome;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.hook.OverloadException;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.policy.OnOutage;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.BacklogException;
import io.distributedlock.spi.internal.BackloggedStore;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * A command that times out in the backlog of a responding store is neither contention nor
 * an outage (rule E13).
 */
class BacklogRulesTests extends VirtualTimeFixture {

	private static final Set<CommandKind> ACQUISITIONS = EnumSet.of(CommandKind.ACQUIRE, CommandKind.ACQUIRE_OR_ENQUEUE,
			CommandKind.ACQUIRE_IN_ORDER, CommandKind.ACQUIRE_SHARED);

	private static final StoreException BACKLOG = new BacklogException("The store cannot keep up.", false);

	private static final StoreException OUTAGE = StoreFailures.notExecutedRetryable("The store is down.", null);

	private static final Duration WAIT = Duration.ofMillis(500);

	@ParameterizedTest
	@EnumSource
	void callerIsRejectedForOverloadAndTheStoreRemainsAvailable(LockKind kind) {
		failAcquisitions(this.faults, BACKLOG);
		for (Duration wait : List.of(Duration.ZERO, WAIT)) {
			assertOverload(catchThrowable(() -> this.engine.acquire(kind.of(stock()).withWaitTime(wait))));
			assertThat(outage(this.engine)).isNull();
		}
	}

	@ParameterizedTest
	@EnumSource
	void waitingCallerRetries(LockKind kind) {
		failAcquisitions(this.faults, BACKLOG);
		CompletableFuture<Lease> lease = this.engine.acquireAsync(kind.of(stock()));
		this.clock.sleep(WAIT);
		this.faults.heal();
		advanceUntil(lease::isDone);
		assertThat(lease.join().isHeld()).isTrue();
	}

	@Test
	void callerThatWasToldOfAHolderDoesNotReportContentionAfterAnUnsentRecheck() throws Exception {
		heldByAnother(otherJvm("jvm-2"), stock());
		failAcquisitions(this.faults, BACKLOG);
		this.faults.next(CommandKind.ACQUIRE_OR_ENQUEUE, Fault.none());
		assertOverload(catchThrowable(() -> this.engine.acquire(stock().withWaitTime(WAIT))));
	}

	@Test
	void callerOfSeveralLocksRetriesUntilItsWaitTimeEnds() {
		List<LockRequest> cart = List.of(LockRequest.of("a").withWaitTime(WAIT),
				LockRequest.of("b").withWaitTime(WAIT));
		this.faults.next(CommandKind.ACQUIRE, Fault.failBefore(BACKLOG));
		try (MultiLease all = this.engine.acquireAll(cart)) {
			assertThat(all.leases()).hasSize(2);
		}
		failAcquisitions(this.faults, BACKLOG);
		assertOverload(catchThrowable(() -> this.engine.acquireAll(cart)));
		assertOverload(catchThrowable(
				() -> this.engine.acquireAll(cart.stream().map((each) -> each.withWaitTime(Duration.ZERO)).toList())));
	}

	@Test
	void freeLockDoesNotAppearToBeHeld() {
		failAcquisitions(this.faults, BACKLOG);
		LockRequest request = stock().withWaitTime(Duration.ZERO);
		assertOverload(catchThrowable(() -> this.engine.tryAcquire(request)));
		assertOverload(catchThrowable(() -> this.engine.asLock(request).tryLock()));
		assertThat(this.engine.tryAcquireEach(List.of(request))).singleElement()
			.isInstanceOfSatisfying(LockOutcome.Failed.class, (failed) -> assertOverload(failed.cause().getCause()));
	}

	@Test
	void detachedLockIsRejectedForOverload() {
		failAcquisitions(this.faults, BACKLOG);
		assertOverload(
				catchThrowable(() -> this.engine.detachedLocks().acquire(stock().withTtl(Duration.ofMinutes(1)))));
	}

	@Test
	void recordOfARequestThatWasSentTooLateIsRemoved() {
		this.faults.next(CommandKind.ACQUIRE, Fault.failAfter(new BacklogException("Too late.", true)));
		assertThat(catchThrowable(() -> this.engine.acquire(stock().withWaitTime(Duration.ZERO))))
			.isInstanceOfSatisfying(OverloadException.class, (ex) -> assertThat(ex.mayHaveExecuted()).isTrue());
		advanceUntil(this::storeIsEmpty, Duration.ofSeconds(2));
	}

	@Test
	void onlyAnOutageEnablesLocalLocks() {
		FaultyLockStore store = this.clock.faulty(this.server.connect("jvm-2"));
		LockEngine degrading = engine(
				(builder) -> builder.store(store.store()).policies((_) -> new LockPolicy(null, OnOutage.LOCAL)));
		failAcquisitions(store, BACKLOG);
		for (Duration wait : List.of(Duration.ZERO, WAIT, Duration.ZERO)) {
			assertOverload(catchThrowable(() -> degrading.acquire(stock().withWaitTime(wait))));
		}
		failAcquisitions(store, OUTAGE);
		assertThat(degrading.acquire(stock()).isDegraded()).isTrue();
	}

	@Test
	void outageAfterAnOverloadIsAnOutage() {
		failAcquisitions(this.faults, OUTAGE);
		this.faults.next(CommandKind.ACQUIRE_OR_ENQUEUE, Fault.failBefore(BACKLOG));
		assertThat(catchThrowable(() -> this.engine.acquire(stock().withWaitTime(WAIT))))
			.isInstanceOf(LockStoreException.class);
		assertThat(outage(this.engine)).isNotNull();
	}

	@Test
	void probeInTheBacklogStartsNoOutage() {
		FaultyLockStore store = this.clock.faulty(this.server.connect("jvm-2"));
		LockEngine probing = engine((builder) -> builder.store(store.store()).probeInterval(WAIT));
		// A permanent error makes the engine probe the store.
		store.next(CommandKind.ACQUIRE, Fault.failBefore(StoreFailures.notExecuted("Bad record.", null)));
		failAcquisitions(store, BACKLOG);
		catchThrowable(() -> probing.acquire(stock().withWaitTime(Duration.ZERO)));
		advanceUntil(() -> store.count(CommandKind.ACQUIRE) == 2);
		assertThat(outage(probing)).isNull();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void callerWithoutAnyReplyIsRejectedForOverloadOnlyIfTheStoreHasABacklog(boolean backlog) {
		FaultyLockStore faulty = this.clock.faulty(this.server.connect("jvm-2"));
		LockStore store = StoreCapabilities.add(faulty.store(), BackloggedStore.class, () -> backlog);
		LockEngine busy = engine((builder) -> builder.store(store));
		Lease previous = busy.acquire(stock());
		// The request of the next caller has to follow the release.
		faulty.otherwise((_) -> Fault.delay(Duration.ofMillis(700)));
		previous.releaseAsync();
		assertThat(catchThrowable(() -> busy.acquire(stock().withWaitTime(Duration.ZERO))))
			.isInstanceOf(backlog ? OverloadException.class : LockStoreException.class);
	}

	private static Duration outage(LockEngine engine) {
		return engine.storeActivity().getFirst().outage();
	}

	private static void failAcquisitions(FaultyLockStore store, StoreException failure) {
		store.otherwise((kind) -> ACQUISITIONS.contains(kind) ? Fault.failBefore(failure) : Fault.none());
	}

	private static void assertOverload(Throwable failure) {
		assertThat(failure).isInstanceOfSatisfying(OverloadException.class, (rejection) -> {
			assertThat(rejection.reason()).isEqualTo(Reason.PREDICTED_TIMEOUT);
			assertThat(rejection).hasMessageEndingWith("(The store cannot keep up.)");
		});
	}

}
