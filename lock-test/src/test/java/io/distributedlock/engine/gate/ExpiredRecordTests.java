package io.distributedlock.engine.gate;

import java.time.Duration;

import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * If only the replies to renewals are lost, the record outlives its lease. It must stay
 * while a critical section runs, and be removed when the last one has ended.
 */
class ExpiredRecordTests extends VirtualTimeFixture {

	private static final Duration TTL = Duration.ofSeconds(9);

	private static final Duration CLEANUP = Duration.ofSeconds(1);

	@ParameterizedTest
	@EnumSource
	void recordIsRemovedWhenTheOutermostLeaseIsClosed(LockKind kind) {
		LockRequest request = owned(kind);
		assertRemovedAfterBoth(this.engine.acquire(request), this.engine.acquire(request));
	}

	@Test
	void sharedRecordIsRemovedWhenTheLastReaderHasFinished() {
		assertRemovedAfterBoth(this.engine.acquire(owned(LockKind.READ)), this.engine.acquire(owned(LockKind.READ)));
	}

	@Test
	void sharedRecordAlsoStaysForAReaderThatWasLostEarlier() {
		Lease overdue = this.engine.acquire(owned(LockKind.READ).withMaxHold(Duration.ofSeconds(10)));
		Lease other = this.engine.acquire(owned(LockKind.READ));
		this.clock.sleep(Duration.ofSeconds(25));
		assertThat(overdue.isHeld()).isFalse();
		assertRemovedAfterBoth(overdue, other);
	}

	private void assertRemovedAfterBoth(Lease last, Lease first) {
		this.faults.otherwise((command) -> (command == CommandKind.RENEW || command == CommandKind.RENEW_SHARED)
				? Fault.dropReply() : Fault.none());
		advanceUntil(() -> !first.isHeld(), TTL.multipliedBy(2));
		assertThat(first.release()).isFalse();
		this.clock.sleep(CLEANUP);
		assertThat(storeIsEmpty()).isFalse();
		assertThat(last.release()).isFalse();
		advanceUntil(this::storeIsEmpty, CLEANUP);
	}

	private static LockRequest owned(LockKind kind) {
		return kind.of(stock()).withTtl(TTL).withOwner(LockOwner.create("caller"));
	}

}
