package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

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

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests that late replies, failed releases and cancelled callers leave no record in the
 * store that blocks other instances until its ttl expires.
 */
class LeftoverRecordTests extends ManualClockFixture {

	@Test
	void failedReleaseOfAReadLockIsRepeated() {
		Lease reader = this.local.acquire(reading());
		this.store.next(CommandKind.RELEASE_SHARED, outage());
		reader.release();
		eventually().until(() -> isFree("stock"));
	}

	@Test
	void readLockThatIsGrantedAfterItsDeadlineIsAcquiredAgain() {
		this.store.next(CommandKind.ACQUIRE_SHARED, Fault.holdBack());
		CompletableFuture<Lease> reader = this.local.acquireAsync(reading());
		this.engineClock.advance(TTL);
		heldRequest(0).deliver();
		assertThat(reader).succeedsWithin(TIMEOUT).matches(Lease::isHeld, "is held");
		assertThat(reader.join().release()).isTrue();
		eventually().until(() -> isFree("stock"));
	}

	@Test
	void readLockThatIsGrantedAfterItsCallerCancelledIsReleased() {
		this.store.next(CommandKind.ACQUIRE_SHARED, Fault.holdBack());
		assertThat(this.local.acquireAsync(reading()).cancel(false)).isTrue();
		assertThat(heldRequest(0).deliver()).isTrue();
		eventually().until(() -> isFree("stock"));
	}

	@Test
	void releaseOfAnExpiredReadLockReportsTheLossWithoutTheWatchdog() {
		gates(this.local).context().watchdog().close();
		Lease first = this.local.acquire(reading());
		Lease second = this.local.acquire(reading());
		this.engineClock.advance(TTL);
		assertThat(first.release()).isFalse();
		assertThatExceptionOfType(LockLostException.class).isThrownBy(second::close)
			.extracting(LockLostException::reason)
			.isEqualTo(LossReason.EXPIRED);
	}

	@Test
	void lastReaderThatExceededItsMaximumHoldLosesTheLockAndFreesTheKey() {
		gates(this.local).context().watchdog().close();
		Lease overdue = this.local.acquire(reading().withMaxHold(Duration.ofMinutes(1)));
		this.engineClock.advance(Duration.ofMinutes(4));
		// The second reader extends the record that both share.
		this.local.acquire(reading()).release();
		this.engineClock.advance(Duration.ofMinutes(8));
		assertThat(overdue.release()).isFalse();
		eventually().until(() -> gateCount(this.local) == 0);
		eventually().until(() -> isFree("stock"));
	}

	@Test
	void callerThatCancelsWhileAReleaseQueuesItLeavesTheQueue() {
		Lease holder = this.local.acquire(request("stock"));
		CompletableFuture<Lease> remoteCaller = this.remote.acquireAsync(request("stock"));
		CompletableFuture<Lease> localCaller = this.local.acquireAsync(request("stock"));
		this.store.next(CommandKind.RELEASE_AND_ENQUEUE, Fault.holdBack());
		holder.releaseAsync();
		assertThat(localCaller.cancel(false)).isTrue();
		assertThat(heldRequest(0).deliver()).isTrue();
		eventually().until(() -> this.store.count(CommandKind.ABANDON) > 0);
		assertThat(remoteCaller).succeedsWithin(TIMEOUT).matches(Lease::release, "is released");
		eventually().until(() -> isFree("stock"));
	}

	@Test
	void fairLockThatIsPassedToACancelledCallerIsReleased() {
		Lease holder = this.local.acquire(request("stock").withFair(true));
		CompletableFuture<Lease> next = this.local.acquireAsync(request("stock").withFair(true));
		this.store.next(CommandKind.RELEASE_IN_ORDER, Fault.holdBack());
		this.store.next(CommandKind.ABANDON, Fault.holdBack());
		CompletionStage<Boolean> released = holder.releaseAsync();
		HeldRequest release = heldRequest(0);
		assertThat(next.cancel(false)).isTrue();
		assertThat(heldRequest(1).kind()).isEqualTo(CommandKind.ABANDON);
		release.deliver();
		assertThat(released).succeedsWithin(TIMEOUT).isEqualTo(true);
		eventually().until(() -> isFree("stock"));
	}

	@Test
	void fairCallerThatCancelsBeforeItIsQueuedLeavesTheQueue() {
		Lease holder = this.remote.acquire(request("stock"));
		// A signal would make the engine notice the reservation and release it.
		this.store.loseSignals(() -> true).next(CommandKind.ACQUIRE_IN_ORDER, Fault.holdBack());
		assertThat(this.local.acquireAsync(request("stock").withFair(true)).cancel(false)).isTrue();
		assertThat(heldRequest(0).deliver()).isTrue();
		holder.release();
		eventually().until(() -> isFree("stock"));
	}

	@Test
	void failedReleaseOfAFairLockIsRepeatedAndPreservesTheMinimumHold() {
		Lease lease = this.local.acquire(request("stock").withFair(true).withMinHold(Duration.ofMinutes(2)));
		this.store.next(CommandKind.RELEASE, outage(), Fault.holdBack());
		lease.release();
		heldRequest(0).deliver();
		this.storeClock.advance(Duration.ofMinutes(1));
		assertThat(isFree("stock")).isFalse();
		this.storeClock.advance(Duration.ofMinutes(2));
		assertThat(isFree("stock")).isTrue();
	}

	@Test
	void secondAsynchronousReleaseReportsFalseAndLeavesTheNextHolderAlone() {
		Lease lease = this.local.acquire(request("stock"));
		assertThat(lease.release()).isTrue();
		Lease next = this.local.acquire(request("stock"));
		assertThat(lease.releaseAsync()).succeedsWithin(TIMEOUT).isEqualTo(false);
		assertThat(lease.state()).isEqualTo(LeaseState.RELEASED);
		assertThat(next.release()).isTrue();
	}

	private static LockRequest reading() {
		return request("stock").withMode(LockMode.READ);
	}

}
