package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.ClearableLockStore;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.ForwardingLockStore;
import io.distributedlock.test.InMemoryLockStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Rule E10: an instance enforces, shows and clears a period that the store does not have.
 */
@Tag("E10")
class UnrecordedPeriodTests extends VirtualTimeFixture {

	private static final Duration PERIOD = Duration.ofHours(36);

	private static final Duration MIN_HOLD = Duration.ofMinutes(30);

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
	void cleanupOfAnAcquisitionWithoutAReplyWaitsForTheRepeatedRelease() {
		this.faults.next(CommandKind.ACQUIRE_OR_ENQUEUE, Fault.failAfter(OUTAGE));
		this.faults.otherwise((kind) -> (kind == CommandKind.RELEASE) ? Fault.failBefore(OUTAGE) : Fault.none());
		run(this.engine, JOB.withWaitTime(RECOVERY).withTtl(Duration.ofMinutes(1)));
		this.clock.sleep(RECOVERY);
		this.faults.heal();
		this.clock.sleep(RECOVERY);
		assertRejectedAsDuplicate(this.other);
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

	@Test
	void onlyTheKeepingInstanceShowsAndClearsThePeriod() {
		runAndLoseTheRecord(JOB);
		StoredLock lock = this.engine.find(key(), null).orElseThrow();
		assertThat(lock.state()).isEqualTo(StoredLock.State.COOLING);
		assertThat(lock.remaining()).isEqualTo(PERIOD.minus(RECOVERY));
		assertThat(this.other.find(key(), null)).isEmpty();
		assertThat(this.other.clearKeptKey(key(), null, period(this.engine))).isFalse();
		assertRejectedAsDuplicate(this.engine);
		assertThat(this.engine.clearKeptKey(key(), null, period(this.engine))).isTrue();
		assertThat(this.engine.find(key(), null)).isEmpty();
		assertThat(gateCount(this.engine)).isZero();
		run(this.engine, JOB);
	}

	@Test
	void periodCanBeClearedAfterAnOutageThatOutlastsTheTtl() {
		this.faults.otherwise((kind) -> (kind == CommandKind.RELEASE) ? Fault.dropRequest() : Fault.none());
		run(this.engine, JOB.withTtl(SHORT_TTL));
		this.clock.sleep(RECOVERY);
		this.faults.heal();
		assertRejectedAsDuplicate(this.engine);
		assertThat(this.engine.clearKeptKey(key(), null, period(this.engine))).isTrue();
		run(this.engine, JOB);
	}

	@Test
	void clearBeforeTheConfirmationMustBeRepeatedOnTheKeepingInstance() {
		this.faults.next(CommandKind.RELEASE, Fault.failAfter(OUTAGE));
		run(this.engine, JOB);
		assertThat(this.other.clearKeptKey(key(), null, period(this.other))).isTrue();
		this.clock.sleep(RECOVERY);
		assertRejectedAsDuplicate(this.engine);
		assertThat(this.engine.clearKeptKey(key(), null, period(this.engine))).isTrue();
		run(this.engine, JOB);
	}

	@Test
	void repeatedClearDoesNotEndALaterPeriod() {
		runAndLoseTheRecord(JOB);
		String first = period(this.engine);
		assertThat(this.engine.clearKeptKey(key(), null, first)).isTrue();
		runAndLoseTheRecord(JOB);
		assertThat(this.engine.clearKeptKey(key(), null, first)).isFalse();
		assertRejectedAsDuplicate(this.engine);
	}

	@Test
	void lateReplyToAClearDoesNotEndALaterPeriod() throws Exception {
		LateClearStore store = new LateClearStore(this.server.connect("late"));
		FaultyLockStore faults = this.clock.faulty(store);
		LockEngine locks = engine((builder) -> builder.store(faults.store()).commandTimeout(Duration.ofMinutes(1)));
		run(locks, JOB);
		String first = period(locks);
		Future<Boolean> clear = onThread(() -> locks.clearKeptKey(key(), null, first));
		// The waiting caller keeps the local queue alive between the two periods.
		CompletableFuture<Lease> second = locks.acquireAsync(stock().withWaitTime(PERIOD).withMinHold(MIN_HOLD));
		CompletableFuture<Lease> third = locks.acquireAsync(stock().withWaitTime(PERIOD));
		advanceUntil(second::isDone);
		faults.next(CommandKind.RELEASE, Fault.failBefore(OUTAGE));
		long token = second.join().fencingToken();
		second.join().release();
		assertThat(this.other.forceRelease(key(), null, token)).isTrue();
		store.reply.complete(null);
		assertThat(clear.get(10, TimeUnit.SECONDS)).isTrue();
		this.clock.sleep(RECOVERY);
		assertThat(third).isNotDone();
	}

	@Test
	void clearDoesNotAffectTheLockOrThePeriodOfAnotherInstance() throws Exception {
		runAndLoseTheRecord(JOB);
		String period = period(this.engine);
		Lease lease = heldByAnother(this.other, stock().withMinHold(MIN_HOLD));
		assertThat(this.engine.find(key(), null).orElseThrow().state()).isEqualTo(StoredLock.State.HELD);
		assertThat(this.engine.clearKeptKey(key(), null, period)).isTrue();
		assertThat(this.engine.tryAcquire(JOB)).isEmpty();
		assertThat(lease.release()).isTrue();
		assertThat(this.engine.clearKeptKey(key(), null, period)).isFalse();
		assertRejectedAsDuplicate(this.engine);
	}

	@Test
	void clearDuringACheckAdmitsOneCaller() {
		runAndLoseTheRecord(JOB);
		String period = period(this.engine);
		this.faults.next(CommandKind.INSPECT, Fault.delay(Duration.ofMillis(100)));
		CompletableFuture<Lease> first = this.engine.acquireAsync(stock().withWaitTime(PERIOD));
		CompletableFuture<Lease> second = this.engine.acquireAsync(stock().withWaitTime(PERIOD));
		// The reply to the check arrives while the acquisition is pending.
		this.faults.next(CommandKind.ACQUIRE_OR_ENQUEUE, Fault.delay(Duration.ofMillis(200)));
		assertThat(this.engine.clearKeptKey(key(), null, period)).isTrue();
		this.clock.sleep(RECOVERY);
		assertThat(first).isCompleted();
		assertThat(second).isNotDone();
		assertThat(first.join().release()).isTrue();
		advanceUntil(second::isDone);
		assertThat(second.join().release()).isTrue();
	}

	@Test
	void lostPeriodCanBeClearedEvenIfTheStoreCannotClearKeys() {
		LockEngine locks = engine((builder) -> builder.store(new ForwardingLockStore(this.server.connect("plain"))));
		run(locks, JOB);
		// To this instance, the clear is the same as a loss of data.
		assertThat(this.other.clearKeptKey(key(), null, period(this.other))).isTrue();
		this.clock.sleep(RECOVERY);
		assertRejectedAsDuplicate(locks);
		String period = period(locks);
		assertThat(locks.clearKeptKey(key(), null, period)).isTrue();
		assertThat(locks.clearKeptKey(key(), null, period)).isFalse();
		run(locks, JOB);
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

	/** Executes a clear immediately, and withholds its reply. */
	private static final class LateClearStore extends ForwardingLockStore implements ClearableLockStore {

		private final CompletableFuture<Void> reply = new CompletableFuture<>();

		LateClearStore(InMemoryLockStore delegate) {
			super(delegate);
		}

		@Override
		public CompletionStage<Boolean> clearKeptKey(LockKey key, String period, Duration timeout) {
			return this.delegate.clearKeptKey(key, period, timeout).thenCombine(this.reply, (cleared, none) -> cleared);
		}

	}

}
