package io.distributedlock.engine.deadlock;

import io.distributedlock.LockOwner;
import io.distributedlock.engine.EngineFixture;
import io.distributedlock.engine.gate.LeaseHandle;
import io.distributedlock.engine.gate.Waiter;
import io.distributedlock.engine.settings.Profile;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class LongWaitTests extends EngineFixture {

	@Test
	void waitIsNotOverBeforeItsCallerHasTakenTheLock() {
		LeaseHandle lease = (LeaseHandle) this.engine.acquire(stock());
		Waiter waiter = Waiter.blocking(Thread.currentThread(), LockOwner.create("waiter"), false,
				new Profile(lease.hold().terms(), 1, false, false, 1, false), 0, 0, null);
		LongWait wait = new LongWait(gates(this.engine), lease.gate(), waiter, 0);
		waiter.grant(lease);
		assertThat(wait.isBlocked()).isFalse();
		assertThat(wait.isOver()).as("nobody may look for it any more").isFalse();
		assertThat(waiter.putBack()).isTrue();
		assertThat(wait.isBlocked()).isTrue();
		wait.end();
		assertThat(wait.isOver()).isTrue();
	}

}
