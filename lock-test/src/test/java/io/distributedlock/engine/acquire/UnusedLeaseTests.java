package io.distributedlock.engine.acquire;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.Lease;
import io.distributedlock.LockListener;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOutcome;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.Hooks;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Tests that a lease under which no code ran is released without a period (rule E10).
 */
class UnusedLeaseTests extends VirtualTimeFixture {

	private static final Duration MINUTE = Duration.ofMinutes(1);

	private static final Duration HOUR = Duration.ofHours(1);

	private final LockEngine remote = otherJvm("jvm-2");

	private final LockOwner owner = LockOwner.create("job");

	@ParameterizedTest
	@EnumSource
	void rejectedCallFreesTheLocksBeforeAndAfterTheBusyOne(Period period) {
		this.remote.acquire(foreign("b"));
		List<LockRequest> requests = List.of(period.of(request("a")), request("b"), period.of(request("c")));
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.engine.executeAll(requests, (leases) -> "ran"));
		assertThat(isFree(period.of(foreign("a")))).isTrue();
		assertThat(isFree(period.of(foreign("c")))).isTrue();
		assertThat(this.engine.tryAcquire(period.of(request("a")))).isPresent();
	}

	@ParameterizedTest
	@EnumSource
	void completedCallLeavesItsPeriod(Period period) {
		this.engine.executeAll(List.of(period.of(request("a")), request("b")), (leases) -> "ran");
		assertThat(isFree(period.of(foreign("a")))).isFalse();
		assertThat(isFree(foreign("b"))).isTrue();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void timedOutCallFreesItsLocks(boolean asynchronous) {
		this.remote.acquire(foreign("b"));
		assertThat(failure(waitForBoth(asynchronous))).hasCauseInstanceOf(LockNotAcquiredException.class);
		assertThat(isFree(foreign("a"))).isTrue();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void interruptedOrCancelledCallFreesItsLocks(boolean asynchronous) {
		this.remote.acquire(foreign("b"));
		waitForBoth(asynchronous).cancel(true);
		advanceUntil(() -> isFree(foreign("a")));
	}

	@Test
	void deadlockedCallFreesItsLocks() {
		LockOwner other = LockOwner.create("other");
		this.engine.acquire(request("b").withOwner(other));
		this.engine.acquire(request("c"));
		this.engine.acquireAsync(request("c").withOwner(other).withWaitTime(MINUTE));
		this.clock.sleep(Duration.ofMillis(10));
		assertThat(failure(waitForBoth(false))).hasCauseInstanceOf(DeadlockDetectedException.class);
		assertThat(isFree(foreign("a"))).isTrue();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void callThatRestartsAfterALossDoesNotWaitForItsOwnPeriod(boolean asynchronous) {
		Lease blocker = this.remote.acquire(foreign("c"));
		Future<MultiLease> all = waitFor(asynchronous, job("a"), request("b"), request("c"));
		Lease lost = this.engine.current(request("b")).orElseThrow();
		this.remote.forceRelease(lost.key(), null, lost.fencingToken());
		advanceUntil(() -> !lost.isHeld());
		blocker.release();
		assertThat(failure(all)).isNull();
	}

	@Test
	void interruptedBatchFreesItsLocks() {
		this.faults.next(CommandKind.ACQUIRE, Fault.none(), Fault.holdBack());
		Future<List<LockOutcome>> batch = onThread(() -> this.engine.tryAcquireEach(List.of(job("a"), job("b"))));
		advanceUntil(() -> this.engine.held().size() == 1);
		batch.cancel(true);
		advanceUntil(() -> isFree(foreign("a")));
		this.faults.heldBack().get(0).deliver();
		advanceUntil(() -> isFree(foreign("b")));
	}

	@Test
	void cancellationBetweenTheAcquisitionAndItsResultFreesTheLock() {
		CompletableFuture<Future<Lease>> result = new CompletableFuture<>();
		LockEngine cancelling = engine(
				(builder) -> builder.store(this.server.connect("jvm-3")).listener(new LockListener() {
					@Override
					public void onAcquired(Lease lease, Duration waited) {
						result.join().cancel(false);
					}
				}));
		result.complete(cancelling.acquireAsync(job("a")));
		advanceUntil(result.join()::isCancelled);
		advanceUntil(() -> isFree(foreign("a")));
	}

	@ParameterizedTest
	@ValueSource(strings = { "acquire", "acquireAll", "tryAcquireEach" })
	void failedPreparationFreesTheLock(String method) {
		LockEngine failing = engine(
				(builder) -> builder.store(this.server.connect("jvm-3")).hook(Hooks.beforeWork((lease) -> {
					throw new IllegalStateException("The database is down");
				})));
		assertThatIllegalStateException().isThrownBy(() -> {
			switch (method) {
				case "acquire" -> failing.acquire(job("a"));
				case "acquireAll" -> failing.acquireAll(List.of(job("a"), job("b")));
				default -> failing.tryAcquireEach(List.of(job("a"), job("b")));
			}
		});
		assertThat(isFree(foreign("a"))).isTrue();
	}

	@Test
	void acquisitionWithAnUnknownOutcomeFreesTheLock() {
		this.faults.next(CommandKind.ACQUIRE, Fault.dropReply());
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> this.engine.acquire(job("a")));
		advanceUntil(() -> isFree(foreign("a")));
	}

	@Test
	void failedReleaseIsRepeatedWithoutThePeriod() {
		this.remote.acquire(foreign("b"));
		this.faults.next(CommandKind.RELEASE, Fault.dropRequest());
		rejectedCall();
		advanceUntil(() -> isFree(foreign("a")));
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void failedReentryAddsNoPeriod(boolean asynchronous) {
		Lease outer = this.engine.acquire(request("a"));
		this.faults.next(CommandKind.RENEW, Fault.failBefore(StoreFailures.outcomeUnknownRetryable("Down", null)));
		Future<Lease> nested = asynchronous ? this.engine.acquireAsync(job("a"))
				: onThread(() -> this.engine.acquire(job("a")));
		assertThat(failure(nested)).hasCauseInstanceOf(LockStoreException.class);
		outer.close();
		advanceUntil(() -> isFree(foreign("a")));
	}

	@ParameterizedTest
	@CsvSource({ "minHold,30", "kept,30", "nested minHold,40", "nested kept,40" })
	void unusedNestedLeaseLeavesThePeriodsOfOtherLeasesUnchanged(String source, int remainingSeconds) {
		this.remote.acquire(foreign("b"));
		LockRequest withPeriod = source.endsWith("kept") ? request("a").withKeepFor(MINUTE)
				: request("a").withMinHold(MINUTE);
		Lease outer = this.engine.acquire(source.startsWith("nested") ? request("a") : withPeriod);
		this.clock.sleep(Duration.ofSeconds(10));
		Lease used = source.startsWith("nested") ? this.engine.acquire(withPeriod) : outer;
		if (source.endsWith("kept")) {
			used.keep();
		}
		if (used != outer) {
			used.close();
		}
		this.clock.sleep(Duration.ofSeconds(20));
		rejectedCall();
		outer.close();
		this.clock.sleep(Duration.ofSeconds(remainingSeconds - 1));
		assertThat(isFree(foreign("a"))).isFalse();
		this.clock.sleep(Duration.ofSeconds(2));
		assertThat(isFree(foreign("a"))).isTrue();
	}

	@Test
	void unusedFirstLeaseLeavesThePeriodOfANestedLease() {
		this.remote.acquire(foreign("b"));
		Future<MultiLease> all = waitForBoth(false);
		this.engine.acquire(request("a").withMinHold(MINUTE)).close();
		assertThat(failure(all)).hasCauseInstanceOf(LockNotAcquiredException.class);
		assertThat(isFree(foreign("a"))).isFalse();
		this.clock.sleep(MINUTE);
		assertThat(isFree(foreign("a"))).isTrue();
	}

	@Test
	void waitingLocalCallerAcquiresTheUnusedLockAndLeavesItsOwnPeriod() throws Exception {
		this.remote.acquire(foreign("b"));
		Future<MultiLease> all = waitForBoth(false);
		Future<Lease> next = waitingThread(this.engine, foreign("a").withMinHold(HOUR).withWaitTime(MINUTE));
		all.cancel(true);
		next.get(5, TimeUnit.SECONDS).close();
		this.clock.sleep(HOUR.minus(MINUTE));
		assertThat(isFree(foreign("a"))).isFalse();
	}

	private void rejectedCall() {
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.engine.acquireAll(List.of(job("a"), request("b"))));
	}

	private Future<MultiLease> waitForBoth(boolean asynchronous) {
		return waitFor(asynchronous, job("a"), request("b"));
	}

	private Future<MultiLease> waitFor(boolean asynchronous, LockRequest... requests) {
		List<LockRequest> waiting = List.of(requests)
			.stream()
			.map((request) -> request.withWaitTime(Duration.ofSeconds(30)))
			.toList();
		int before = waiters(this.engine);
		Future<MultiLease> all = asynchronous ? this.engine.acquireAllAsync(waiting)
				: onThread(() -> this.engine.acquireAll(waiting));
		advanceUntil(() -> all.isDone() || waiters(this.engine) > before);
		return all;
	}

	private Throwable failure(Future<?> call) {
		advanceUntil(call::isDone, MINUTE);
		return catchThrowable(call::get);
	}

	/** Checks all permits, so that a semaphore with a kept permit is not free. */
	private boolean isFree(LockRequest request) {
		LockRequest probe = request.withMinHold(Duration.ZERO);
		Optional<Lease> first = this.remote.tryAcquire(probe);
		boolean free = first.isPresent() && (request.settings().permits() == null
				|| this.remote.tryAcquire(probe.withOwner(LockOwner.create("second"))).map(Lease::release).isPresent());
		first.ifPresent(Lease::release);
		return free;
	}

	private LockRequest job(String name) {
		return Period.MIN_HOLD.of(request(name));
	}

	private LockRequest request(String name) {
		return foreign(name).withOwner(this.owner);
	}

	private static LockRequest foreign(String name) {
		return LockRequest.of(name)
			.withWaitTime(Duration.ZERO)
			.withMaxHold(Duration.ofDays(1))
			.withOwner(LockOwner.create("foreign"));
	}

	enum Period {

		MIN_HOLD((request) -> request.withMinHold(HOUR)),

		FAIR((request) -> request.withMinHold(HOUR).withFair(true)),

		SEMAPHORE((request) -> request.withMinHold(HOUR).withPermits(2)),

		KEEP_FOR((request) -> request.withKeepFor(HOUR));

		private final UnaryOperator<LockRequest> setting;

		Period(UnaryOperator<LockRequest> setting) {
			this.setting = setting;
		}

		LockRequest of(LockRequest request) {
			return this.setting.apply(request);
		}

	}

}
