package io.distributedlock.job;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.BusyPoolException;
import io.distributedlock.spi.internal.StoreFailures;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Tests for {@link JobRetry}. */
class JobRetryTests {

	private static final LockRequest JOB = LockRequest.of("job");

	private static final StoreException BUSY_POOL = new BusyPoolException(
			StoreFailures.noReply("Timed out", false, null));

	@Test
	void jobWaitsForABusyPool() {
		assertThat(failOnce(JOB, BUSY_POOL, false)).isEqualTo("lease");
	}

	@Test
	void outageIsNotRetriedWithOrWithoutAPeriod() {
		for (LockRequest job : List.of(JOB, JOB.withMinHold(Duration.ofHours(1)))) {
			assertFails(job, StoreFailures.notExecutedRetryable("Connection refused", null), false);
			assertFails(job, StoreFailures.outcomeUnknownRetryable("No reply", null), false);
			assertFails(job, StoreFailures.notExecuted("Access denied", null), false);
		}
	}

	@Test
	void noRetryStartsAfterTheKeyOfAnotherRunCouldHaveExpired() {
		Duration kept = Duration.ofMillis(500);
		for (LockRequest job : List.of(JOB.withMinHold(kept), JOB.withKeepFor(kept))) {
			AtomicInteger attempts = new AtomicInteger();
			assertThatExceptionOfType(LockStoreException.class)
				.isThrownBy(() -> JobRetry.acquire(List.of(job), () -> false, () -> {
					attempts.incrementAndGet();
					// Models an attempt that waits for a connection.
					sleep(kept.dividedBy(4));
					throw new LockStoreException(job.key(), "Failed", BUSY_POOL);
				}));
			assertThat(attempts).hasValue(1);
		}
	}

	@Test
	void stoppedApplicationEndsTheWait() {
		assertFails(JOB, BUSY_POOL, true);
	}

	@Test
	void interruptEndsTheWaitAndRemainsSet() {
		Thread.currentThread().interrupt();
		try {
			assertFails(JOB, BUSY_POOL, false);
		}
		finally {
			assertThat(Thread.interrupted()).isTrue();
		}
	}

	private static void assertFails(LockRequest job, StoreException failure, boolean stopped) {
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> failOnce(job, failure, stopped));
	}

	private static String failOnce(LockRequest job, StoreException failure, boolean stopped) {
		AtomicInteger attempts = new AtomicInteger();
		return JobRetry.acquire(List.of(job), () -> stopped, () -> {
			if (attempts.getAndIncrement() == 0) {
				throw new LockStoreException(job.key(), "Failed", failure);
			}
			return "lease";
		});
	}

	private static void sleep(Duration time) {
		try {
			Thread.sleep(time.toMillis());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new AssertionError(ex);
		}
	}

}
