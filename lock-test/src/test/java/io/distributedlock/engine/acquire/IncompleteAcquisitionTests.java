package io.distributedlock.engine.acquire;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOutcome;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.ManualClockFixture;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.HeldRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Tests for acquisitions that are interrupted, lose a lock or cannot extend one before
 * they complete.
 */
class IncompleteAcquisitionTests extends ManualClockFixture {

	private final LockOwner owner = LockOwner.create("caller");

	private final List<LockRequest> both = List.of(owned("a"), owned("b"));

	@ParameterizedTest
	@EnumSource
	void interruptedThreadSendsNoCommand(Batch batch) {
		Future<Throwable> failure = onThread(() -> {
			Thread.currentThread().interrupt();
			return failureOfInterruptedCall(batch);
		});
		assertInterrupted(failure);
		assertThat(this.store.count()).isZero();
	}

	@ParameterizedTest
	@EnumSource
	void interruptDuringABatchReleasesEarlyAndLateGrants(Batch batch) {
		this.store.next(CommandKind.ACQUIRE, Fault.none(), Fault.holdBack());
		CompletableFuture<Thread> thread = new CompletableFuture<>();
		Future<Throwable> failure = onThread(() -> {
			thread.complete(Thread.currentThread());
			return failureOfInterruptedCall(batch);
		});
		HeldRequest second = heldRequest(0);
		assertThat(isFree("a")).isFalse();
		thread.join().interrupt();
		assertInterrupted(failure);
		assertThat(isFree("a")).isTrue();
		assertThat(second.deliver()).isTrue();
		eventually().until(() -> isFree("b"));
	}

	@Test
	void tryAcquireDoesNotReportAShutdownAsContention() {
		this.local.stop(Duration.ZERO);
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.local.tryAcquire(owned("a")))
			.extracting(LockNotAcquiredException::reason)
			.isEqualTo(Reason.SHUTTING_DOWN);
	}

	@Test
	void asynchronousCallerAcquiresALockAgainThatItLostWhileWaitingForTheNext() {
		Lease blocker = this.remote.acquire(request("b"));
		CompletableFuture<MultiLease> all = this.local.acquireAllAsync(this.both);
		long lostToken = forceReleaseWhileWaiting();
		blocker.release();
		assertThat(all).succeedsWithin(TIMEOUT).matches(MultiLease::isHeld, "is held");
		assertThat(all.join().leases().get(0).fencingToken()).isGreaterThan(lostToken);
		assertThat(all.join().release()).isTrue();
		assertThat(all.join().releaseAsync()).succeedsWithin(TIMEOUT).isEqualTo(false);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void lossOfAnEarlierLockIsReportedWhenNoWaitTimeIsLeft(boolean asynchronous) {
		List<LockRequest> requests = this.both.stream()
			.map((request) -> request.withWaitTime(Duration.ofMinutes(1)))
			.toList();
		Lease blocker = this.remote.acquire(request("b"));
		Future<MultiLease> all = asynchronous ? this.local.acquireAllAsync(requests)
				: onThread(() -> this.local.acquireAll(requests));
		forceReleaseWhileWaiting();
		this.acquisitionCallbacks.add((lease) -> this.engineClock.advance(Duration.ofMinutes(1)));
		blocker.release();
		assertThat(all).failsWithin(TIMEOUT).withThrowableThat().withCauseInstanceOf(LockLostException.class);
		assertThat(isFree("b")).isTrue();
	}

	@Test
	void asynchronousReentryWithALongerTtlExtendsTheRecordFirst() {
		this.local.acquire(owned("a"));
		assertThat(this.local.acquireAsync(longer("a"))).succeedsWithin(TIMEOUT);
		assertOutlivesTheOriginalTtl("a");
	}

	@Test
	void asynchronousReentryFailsIfTheRecordCannotBeExtended() {
		Lease outer = this.local.acquire(owned("a"));
		this.store.next(CommandKind.RENEW, outage());
		assertThat(this.local.acquireAsync(longer("a"))).failsWithin(TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(LockStoreException.class);
		assertIsTheOnlyLease(outer);
	}

	@Test
	void asynchronousReentryOfSeveralLocksExtendsEveryRecordFirst() {
		this.local.acquireAll(this.both);
		assertThat(this.local.acquireAllAsync(List.of(longer("a"), longer("b")))).succeedsWithin(TIMEOUT);
		assertOutlivesTheOriginalTtl("a", "b");
	}

	@Test
	void asynchronousReentryOfSeveralLocksReleasesAllIfARecordCannotBeExtended() {
		Lease outer = this.local.acquire(owned("a"));
		this.store.next(CommandKind.RENEW, outage());
		assertThat(this.local.acquireAllAsync(List.of(longer("a"), longer("b")))).failsWithin(TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(LockStoreException.class);
		assertThat(isFree("b")).isTrue();
		assertIsTheOnlyLease(outer);
	}

	@Test
	void cancellationDuringTheLastExtensionReleasesAllLocks() {
		Lease outer = this.local.acquire(owned("a"));
		this.store.next(CommandKind.RENEW, Fault.holdBack());
		CompletableFuture<MultiLease> all = this.local.acquireAllAsync(List.of(longer("a"), longer("b")));
		HeldRequest extension = heldRequest(0);
		assertThat(all.cancel(false)).isTrue();
		extension.deliver();
		eventually().until(() -> isFree("b"));
		assertIsTheOnlyLease(outer);
	}

	@Test
	void tryAcquireEachReportsAnOutageForTheRecordThatCannotBeExtended() {
		Lease outer = this.local.acquire(owned("a"));
		this.store.next(CommandKind.RENEW, outage());
		assertThat(this.local.tryAcquireEach(List.of(longer("a"), longer("b"))))
			.hasExactlyElementsOfTypes(LockOutcome.Failed.class, LockOutcome.Granted.class);
		assertIsTheOnlyLease(outer);
	}

	private LockRequest owned(String name) {
		return request(name).withOwner(this.owner);
	}

	private LockRequest longer(String name) {
		return owned(name).withTtl(TTL.multipliedBy(3));
	}

	private Throwable failureOfInterruptedCall(Batch batch) {
		Throwable failure = catchThrowable(() -> {
			switch (batch) {
				case ACQUIRE_ALL -> this.local.acquireAll(this.both);
				case TRY_ACQUIRE_EACH -> this.local.tryAcquireEach(this.both);
			}
		});
		assertThat(Thread.interrupted()).as("interrupt flag").isTrue();
		return failure;
	}

	private void assertInterrupted(Future<Throwable> failure) {
		assertThat(failure).succeedsWithin(TIMEOUT)
			.isInstanceOfSatisfying(LockNotAcquiredException.class,
					(ex) -> assertThat(ex.reason()).isEqualTo(Reason.INTERRUPTED));
	}

	/** Removes lock "a" from the caller that waits for "b", and returns its token. */
	private long forceReleaseWhileWaiting() {
		eventually().until(() -> this.store.count(CommandKind.ACQUIRE_OR_ENQUEUE) > 0);
		long token = this.local.held().get(0).fencingToken();
		assertThat(this.remote.forceRelease(LockKey.of("a"), null, token)).isTrue();
		eventually().until(() -> this.local.held().isEmpty());
		return token;
	}

	private void assertOutlivesTheOriginalTtl(String... names) {
		this.storeClock.advance(TTL.multipliedBy(2));
		assertThat(names).noneMatch(this::isFree);
	}

	private void assertIsTheOnlyLease(Lease lease) {
		assertThat(lease.release()).isTrue();
		assertThat(isFree(lease.key().name())).isTrue();
	}

	enum Batch {

		ACQUIRE_ALL, TRY_ACQUIRE_EACH

	}

}
