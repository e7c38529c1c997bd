package io.distributedlock.engine.gate;

import java.time.Duration;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.engine.EngineFixture;
import io.distributedlock.engine.settings.HoldTerms;
import io.distributedlock.engine.settings.Profile;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule E4: one compare-and-set decides a caller's fate.
 */
class WaiterTests extends EngineFixture {

	private final LeaseHandle lease = (LeaseHandle) this.engine.acquire(stock());

	private final LeaseHandle another = new LeaseHandle(this.lease.hold, false, this.lease.hold.terms());

	private static Waiter waiter() {
		return Waiter.blocking(Thread.currentThread(), LockOwner.create("waiter"), false,
				new Profile(new HoldTerms(600_000_000, true, 0, 3_600_000_000_000L, 0, 0, false, false), 1, false,
						false, 1, false),
				0, 0, null);
	}

	private static LockNotAcquiredException refusal(Reason reason) {
		return new LockNotAcquiredException(key(), reason, Duration.ZERO, "");
	}

	@Test
	void whoWasGrantedTheLockKeepsThatLease() {
		Waiter waiter = waiter();
		assertThat(waiter.grant(this.lease)).isTrue();
		assertThat(waiter.grant(this.another)).isFalse();
		assertThat(waiter.refuse(refusal(Reason.BUSY))).isFalse();
		assertThat(waiter.lease()).isSameAs(this.lease);
		assertThat(waiter.settled()).isTrue();
		assertThat(waiter.grant(this.another)).isFalse();
		assertThat(waiter.lease()).isSameAs(this.lease);
	}

	@Test
	void whoWasRefusedIsToldTheFirstReason() {
		Waiter waiter = waiter();
		LockNotAcquiredException first = refusal(Reason.BUSY);
		assertThat(waiter.refuse(first)).isTrue();
		assertThat(waiter.refuse(refusal(Reason.SHUTTING_DOWN))).isFalse();
		assertThat(waiter.grant(this.lease)).isFalse();
		assertThat(waiter.failure()).isSameAs(first);
	}

}
