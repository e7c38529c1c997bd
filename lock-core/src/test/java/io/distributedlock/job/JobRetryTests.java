package io.distributedlock.job;

import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.hook.OverloadException;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.BusyPoolException;
import io.distributedlock.spi.internal.StoreFailures;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/** Tests for {@link JobRetry}, in virtual time. */
class JobRetryTests {

	private static final LockRequest JOB = LockRequest.of("job");

	private static final Duration MINUTE = Duration.ofMinutes(1);

	private static final RuntimeException BUSY_POOL = outage(
			new BusyPoolException(StoreFailures.noReply("Timed out", false, null)));

	private static final RuntimeException REFUSED = outage(StoreFailures.notExecutedRetryable("Refused", null));

	private static final RuntimeException NO_REPLY = outage(StoreFailures.outcomeUnknownRetryable("No reply", null));

	private static final RuntimeException HELD = rejection(Reason.BUSY, false);

	private Duration now = Duration.ofDays(1);

	private Duration attemptTime = Duration.ZERO;

	private Duration stopAfter = Duration.ofDays(1);

	private final Duration start = this.now;

	private int attempts;

	@Test
	void jobWaitsForABusyPool() {
		assertThat(retry(JOB, Duration.ZERO).acquire(failing(BUSY_POOL))).isEqualTo("lease");
	}

	@Test
	void noAttemptOnABusyPoolEndsAfterThirtySeconds() {
		this.attemptTime = Duration.ofSeconds(4);
		assertFails(() -> retry(JOB, Duration.ZERO).acquire(always(BUSY_POOL)), BUSY_POOL);
		assertThat(elapsed()).isBetween(Duration.ofSeconds(26), Duration.ofSeconds(30));
	}

	@Test
	void noRetryStartsAfterTheKeyOfAnotherRunCouldHaveExpired() {
		Duration kept = Duration.ofMillis(500);
		this.attemptTime = kept.dividedBy(4);
		for (LockRequest job : List.of(JOB.withMinHold(kept), JOB.withKeepFor(kept))) {
			assertFails(() -> retry(job, Duration.ZERO).acquire(always(BUSY_POOL)), BUSY_POOL);
		}
		assertThat(this.attempts).isEqualTo(2);
	}

	@Test
	void outageIsNotRetriedWithoutALimit() {
		assertFails(() -> retry(JOB, Duration.ZERO).acquire(always(REFUSED)), REFUSED);
		assertThat(this.attempts).isOne();
	}

	@ParameterizedTest
	@CsvSource({ "PT1S, PT0.5S", "PT30S, PT15S", "PT20M, PT1M", "P1D, PT1M" })
	void outageIsRetriedForAMinuteOrHalfTheInterval(Duration interval, Duration limit) {
		assertFails(() -> retry(JOB, JobRetry.outageLimit(interval)).acquire(always(REFUSED)), REFUSED);
		assertThat(elapsed()).isEqualTo(limit);
		assertThat((long) this.attempts).as("two attempts per second")
			.isBetween(2 * limit.toSeconds(), 2 * limit.toSeconds() + 10);
	}

	@Test
	void permanentErrorIsNotRetried() {
		RuntimeException denied = outage(StoreFailures.notExecuted("Access denied", null));
		assertFails(() -> retry(JOB, MINUTE).acquire(always(denied)), denied);
		assertThat(this.attempts).isOne();
	}

	@Test
	void contentionIsRetriedOnlyForItsOwnLimit() {
		RuntimeException timeout = rejection(Reason.TIMED_OUT, false);
		assertFails(() -> retry(JOB, MINUTE).acquire(always(timeout), Duration.ofSeconds(5)), timeout);
		assertThat(elapsed()).hasSeconds(5);
	}

	@Test
	void rejectionByAnOverloadedInstanceIsNotRetried() {
		RuntimeException shed = rejection(Reason.PREDICTED_TIMEOUT, false);
		assertFails(() -> retry(JOB, MINUTE).acquire(always(shed), MINUTE), shed);
		assertThat(this.attempts).isOne();
	}

	@Test
	void jobWaitsForAnOverloadedStoreAsForABusyPool() {
		RuntimeException overload = new OverloadException(JOB.key(), "", false);
		assertFails(() -> retry(JOB, Duration.ZERO).acquire(failing(overload, HELD)), HELD);
		this.attemptTime = Duration.ofSeconds(4);
		assertFails(() -> retry(JOB, Duration.ZERO).acquire(always(overload)), overload);
		assertThat(elapsed()).isBetween(Duration.ofSeconds(26), Duration.ofSeconds(31));
	}

	@Test
	void holderAfterARequestThatAnOverloadDelayedMayBeTheFailedAttempt() {
		RuntimeException overload = new OverloadException(JOB.key(), "", true);
		assertThat(retry(JOB, MINUTE).acquire(failing(overload, HELD, HELD))).isEqualTo("lease");
	}

	@Test
	void holderAfterALostReplyMayBeTheFailedAttempt() {
		assertThat(retry(JOB, MINUTE).acquire(failing(NO_REPLY, HELD, HELD))).isEqualTo("lease");
		this.attempts = 0;
		assertFails(() -> retry(JOB, MINUTE).acquire(attempts((number) -> (number == 0) ? NO_REPLY : HELD)), NO_REPLY);
	}

	@Test
	void holderAfterARefusedConnectionIsContention() {
		assertFails(() -> retry(JOB, MINUTE).acquire(failing(REFUSED, HELD)), HELD);
	}

	@Test
	void keptKeyAfterALostReplyIsContention() {
		RuntimeException kept = rejection(Reason.BUSY, true);
		assertFails(() -> retry(JOB, MINUTE).acquire(failing(NO_REPLY, kept)), kept);
	}

	@Test
	void noAttemptStartsAfterTheApplicationHasStopped() {
		this.stopAfter = Duration.ofMillis(1);
		assertFails(() -> retry(JOB, MINUTE).acquire(always(REFUSED)), REFUSED);
		assertThat(this.attempts).isOne();
	}

	@Test
	void interruptEndsTheWaitAndRemainsSet() {
		Thread.currentThread().interrupt();
		try {
			assertFails(() -> retry(JOB, MINUTE).acquire(always(BUSY_POOL)), BUSY_POOL);
			assertThat(elapsed()).isZero();
		}
		finally {
			assertThat(Thread.interrupted()).isTrue();
		}
	}

	private JobRetry retry(LockRequest job, Duration outageLimit) {
		return new JobRetry(List.of(job), outageLimit, () -> elapsed().compareTo(this.stopAfter) >= 0,
				() -> this.now.toNanos(), (nanos) -> this.now = this.now.plusNanos(nanos));
	}

	private Duration elapsed() {
		return this.now.minus(this.start);
	}

	private Supplier<String> always(RuntimeException failure) {
		return attempts((_) -> failure);
	}

	private Supplier<String> failing(RuntimeException... failures) {
		return attempts((number) -> (number < failures.length) ? failures[number] : null);
	}

	private Supplier<String> attempts(IntFunction<@Nullable RuntimeException> failures) {
		return () -> {
			assertThat(this.attempts).isLessThan(1000);
			this.now = this.now.plus(this.attemptTime);
			RuntimeException failure = failures.apply(this.attempts++);
			if (failure != null) {
				throw failure;
			}
			return "lease";
		};
	}

	private static void assertFails(Runnable acquisition, RuntimeException expected) {
		assertThatException().isThrownBy(acquisition::run).isSameAs(expected);
	}

	private static RuntimeException outage(StoreException cause) {
		return new LockStoreException(JOB.key(), "Failed", cause);
	}

	private static RuntimeException rejection(Reason reason, boolean kept) {
		return new LockNotAcquiredException(JOB.key(), reason, Duration.ZERO, "", null, kept);
	}

}
