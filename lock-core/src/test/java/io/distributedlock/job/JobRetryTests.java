package io.distributedlock.job;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.spi.StoreException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Tests for {@link JobRetry}. */
@Tag("gate")
class JobRetryTests {

	private static final LockRequest JOB = LockRequest.of("job");

	@Test
	void rejectionAfterAnAttemptWithoutEffectIsContention() {
		assertThat(failOnce(JOB, false, true, Optional::empty)).isEmpty();
	}

	@Test
	void rejectionAfterAnUnknownOutcomeIsAnOutage() {
		assertOutage(() -> failOnce(JOB, true, true, Optional::empty));
		assertOutage(() -> failOnce(JOB, true, true, () -> {
			throw new LockNotAcquiredException(JOB.key(), Reason.BUSY, Duration.ZERO, "");
		}));
	}

	@Test
	void permanentFailureIsNotRetried() {
		assertOutage(() -> failOnce(JOB, false, false, () -> Optional.of("lease")));
	}

	@Test
	void noRetryStartsAfterTheKeyOfAnotherRunCouldHaveExpired() {
		Duration kept = Duration.ofSeconds(1);
		for (LockRequest job : List.of(JOB.withMinHold(kept), JOB.withKeepFor(kept),
				JOB.withKeep(true).withTtl(kept))) {
			assertOutage(() -> failOnce(job, false, true, () -> Optional.of("lease")));
		}
	}

	@Test
	void interruptEndsTheRetriesAndIsRestored() {
		Thread.currentThread().interrupt();
		try {
			assertOutage(() -> failOnce(JOB, false, true, () -> Optional.of("lease")));
		}
		finally {
			assertThat(Thread.interrupted()).isTrue();
		}
	}

	private static void assertOutage(Runnable call) {
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(call::run);
	}

	private static Optional<String> failOnce(LockRequest job, boolean mayHaveExecuted, boolean retryable,
			Supplier<Optional<String>> retry) {
		AtomicInteger attempts = new AtomicInteger();
		return JobRetry.acquire(List.of(job), () -> {
			if (attempts.getAndIncrement() == 0) {
				throw new LockStoreException(job.key(), "Failed",
						new StoreException("Failed", mayHaveExecuted, retryable, null));
			}
			return retry.get();
		});
	}

}
