package io.distributedlock.engine.gate;

import java.time.Duration;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Rule E10: an instance enforces a period that the store has not confirmed.
 */
@Tag("E10")
class UnrecordedPeriodTests extends VirtualTimeFixture {

	private static final Duration PERIOD = Duration.ofHours(36);

	/** Longer than the retries of a release and the interval between checks. */
	private static final Duration RECOVERY = Duration.ofSeconds(5);

	private static final StoreException OUTAGE = new StoreException("No route.", true, true, null);

	private static final LockRequest JOB = stock().withWaitTime(Duration.ZERO).withKeepFor(PERIOD);

	private final LockEngine other = otherJvm("other");

	@Test
	void duplicateIsRejectedIfTheRecordWasLostBeforeTheRepeatedRelease() {
		runAndLoseTheRecord(JOB);
		assertRejectedAsDuplicate(this.engine);
	}

	@Test
	void unconfirmedPeriodCostsOneQueryWithoutCallers() {
		runAndLoseTheRecord(JOB);
		this.clock.sleep(Duration.ofMinutes(1));
		assertThat(this.faults.count(CommandKind.RELEASE)).isEqualTo(2);
		assertThat(this.faults.count(CommandKind.INSPECT)).isOne();
	}

	@Test
	void periodOfAReleaseWithoutAReplyCanBeClearedThroughAnotherInstance() {
		this.faults.next(CommandKind.RELEASE, Fault.failAfter(OUTAGE));
		run(this.engine, JOB);
		this.clock.sleep(RECOVERY);
		assertThat(this.other.clearKeptKey(key(), null, period(this.other))).isTrue();
		run(this.engine, JOB);
	}

	@Test
	void shorterPeriodOfAnotherInstanceDoesNotEndThePeriod() {
		runAndLoseTheRecord(JOB);
		run(this.other, JOB.withKeepFor(Duration.ofSeconds(10)));
		assertRejectedAsDuplicate(this.engine);
		this.clock.sleep(Duration.ofSeconds(20));
		assertRejectedAsDuplicate(this.engine);
	}

	@Test
	void fairLockReliesOnTheStoreAlone() {
		runAndLoseTheRecord(JOB.withFair(true));
		run(this.engine, JOB.withFair(true));
	}

	/** To the releasing instance, a force release is the same as a loss of data. */
	private void runAndLoseTheRecord(LockRequest job) {
		this.faults.next(CommandKind.RELEASE, Fault.failBefore(OUTAGE));
		assertThat(this.other.forceRelease(key(), null, run(this.engine, job))).isTrue();
		this.clock.sleep(RECOVERY);
	}

	private static long run(LockEngine locks, LockRequest job) {
		return locks.execute(job, Lease::fencingToken);
	}

	private static String period(LockEngine locks) {
		return locks.find(key(), null).map(StoredLock::period).orElseThrow();
	}

	private static void assertRejectedAsDuplicate(LockEngine locks) {
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> run(locks, JOB))
			.matches(LockNotAcquiredException::earlierCallCompleted);
	}

}
