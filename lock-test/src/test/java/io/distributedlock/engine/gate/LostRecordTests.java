package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockLostException;
import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.LossReason;
import io.distributedlock.engine.ManualClockFixture;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.HeldRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests that the next command detects that the store has lost a lock's record, as it may
 * after a restart or a failover.
 */
class LostRecordTests extends ManualClockFixture {

	@ParameterizedTest
	@EnumSource
	void rejectedRenewalReportsTheLossBeforeTheDeadline(Kind kind) {
		Lease lease = this.local.acquire(kind.apply(request("stock")));
		CompletableFuture<LockLostException> loss = lossOf(lease);
		loseRecords();
		this.engineClock.advance(TTL.dividedBy(2));
		assertThat(loss).succeedsWithin(TIMEOUT).extracting(LockLostException::reason).isEqualTo(LossReason.NOT_OWNER);
		assertThat(lease.isHeld()).isFalse();
		assertThat(lease.release()).isFalse();
	}

	@Test
	void rejectedRequestForMoreTokensReportsTheLossAndPreventsTheHandoff() {
		Lease holder = this.local.acquire(request("stock"));
		CompletableFuture<LockLostException> loss = lossOf(holder);
		Lease successor = loseRecordToRemoteWriter();
		CompletableFuture<Lease> waiting = this.local.acquireAsync(request("stock"));
		assertThat(loss).succeedsWithin(TIMEOUT).extracting(LockLostException::reason).isEqualTo(LossReason.NOT_OWNER);
		assertThat(holder.release()).isFalse();
		assertAcquiredOnlyAfter(successor, waiting);
	}

	@Test
	void rejectedTtlChangeDuringAHandoffMakesTheNextCallerWaitForTheNewHolder() {
		Lease holder = this.local.acquire(request("stock"));
		CompletableFuture<Lease> waiting = this.local.acquireAsync(request("stock").withTtl(TTL.multipliedBy(2)));
		Lease successor = loseRecordToRemoteWriter();
		holder.release();
		assertThat(this.store.count(CommandKind.RENEW)).isOne();
		assertAcquiredOnlyAfter(successor, waiting);
	}

	@Test
	void rejectedExtensionOfAReadLockReportsTheLossAndAdmitsNoFurtherReader() {
		Lease reader = this.local.acquire(request("stock").withMode(LockMode.READ));
		CompletableFuture<LockLostException> loss = lossOf(reader);
		Lease writer = loseRecordToRemoteWriter();
		this.engineClock.advance(Duration.ofSeconds(1));
		CompletableFuture<Lease> waiting = this.local.acquireAsync(request("stock").withMode(LockMode.READ));
		assertThat(loss).succeedsWithin(TIMEOUT).extracting(LockLostException::reason).isEqualTo(LossReason.NOT_OWNER);
		assertThat(reader.release()).isFalse();
		assertAcquiredOnlyAfter(writer, waiting);
	}

	@Test
	void rejectedReleaseReportsTheLossAndDoesNotBlockTheKey() {
		Lease lease = this.local.acquire(request("stock"));
		loseRecords();
		assertThat(lease.release()).isFalse();
		assertThat(this.local.acquireAsync(request("stock"))).succeedsWithin(TIMEOUT).matches(Lease::isHeld);
	}

	@Test
	void releaseDuringTheMinimumHoldReportsTheLossAndDoesNotBlockTheKey() {
		Lease lease = this.local.acquire(request("stock").withMinHold(Duration.ofMinutes(5)));
		loseRecords();
		assertThat(lease.release()).isFalse();
		assertThat(lease.state()).isEqualTo(LeaseState.LOST);
		assertThat(this.local.tryAcquire(request("stock").withWaitTime(Duration.ZERO))).isPresent();
	}

	@Test
	void interruptedThreadWaitsForTheReplyToItsReleaseAndStaysInterrupted() throws Exception {
		Lease lease = this.local.acquire(request("stock"));
		loseRecords();
		this.store.next(CommandKind.RELEASE, Fault.holdBack());
		CompletableFuture<Thread> thread = new CompletableFuture<>();
		Future<String> outcome = onThread(() -> {
			thread.complete(Thread.currentThread());
			Thread.currentThread().interrupt();
			return "held=" + lease.release() + ", interrupted=" + Thread.interrupted();
		});
		HeldRequest release = heldRequest(0);
		eventually().until(() -> outcome.isDone() || thread.get().getState() == Thread.State.WAITING);
		release.deliver();
		assertThat(outcome).succeedsWithin(TIMEOUT).isEqualTo("held=false, interrupted=true");
	}

	@Test
	void failingLossCallbackDoesNotHideTheLossFromLaterCallbacks() {
		Lease lease = this.local.acquire(request("stock"));
		lease.onLost((loss) -> {
			throw new IllegalStateException("Expected by the test");
		});
		CompletableFuture<LockLostException> loss = lossOf(lease);
		loseRecords();
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> lease.extend(TTL.multipliedBy(2)));
		assertThat(loss).succeedsWithin(TIMEOUT);
	}

	private Lease loseRecordToRemoteWriter() {
		loseRecords();
		return this.remote.acquire(request("stock"));
	}

	private void assertAcquiredOnlyAfter(Lease holder, CompletableFuture<Lease> waiting) {
		assertThat(waiters(this.local)).isOne();
		assertThat(this.local.held()).isEmpty();
		assertThat(holder.release()).isTrue();
		assertThat(waiting).succeedsWithin(TIMEOUT);
		assertThat(waiting.join().fencingToken()).isGreaterThanOrEqualTo(holder.fencingToken());
	}

	private static CompletableFuture<LockLostException> lossOf(Lease lease) {
		CompletableFuture<LockLostException> loss = new CompletableFuture<>();
		lease.onLost(loss::complete);
		return loss;
	}

	enum Kind {

		EXCLUSIVE, READ, FAIR, PERMIT;

		LockRequest apply(LockRequest request) {
			return switch (this) {
				case EXCLUSIVE -> request;
				case READ -> request.withMode(LockMode.READ);
				case FAIR -> request.withFair(true);
				case PERMIT -> request.withPermits(2);
			};
		}

	}

}
