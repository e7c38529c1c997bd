package io.distributedlock.spring;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockLostException;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests the message for a lock that was lost while its method was running.
 */
class LossMessageTests extends LockedProxies {

	@Test
	void messageDoesNotClaimThatAKnownLossWasDetectedLate() {
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> proxy(new Job()).run(() -> {
			Lease lease = LockContext.current().orElseThrow();
			takeAway("job");
			eventually().until(() -> !lease.isHeld());
		})).withMessageContaining("ran to completion").withMessageNotContaining("detected after");
	}

	static class Job {

		@DistributedLock(name = "job")
		public void run(Runnable body) {
			body.run();
		}

	}

}
