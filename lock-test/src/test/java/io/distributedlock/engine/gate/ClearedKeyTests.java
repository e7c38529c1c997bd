package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.ForwardingLockStore;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Rule E10: the instance that has kept a key notices that an operator has cleared it.
 */
@Tag("E10")
class ClearedKeyTests extends VirtualTimeFixture {

	private static final Duration PERIOD = Duration.ofHours(36);

	private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

	private static final StoreException OUTAGE = new StoreException("No route.", true, true, null);

	private static final LockRequest JOB = stock().withWaitTime(Duration.ZERO).withKeepFor(PERIOD);

	private final LockEngine operator = otherJvm("operator");

	static Stream<Named<LockRequest>> jobs() {
		LockRequest once = stock().withWaitTime(Duration.ZERO);
		return Stream.of(Named.of("keepFor", JOB), Named.of("minHold", once.withMinHold(Duration.ofMinutes(30))),
				Named.of("fair", JOB.withFair(true)));
	}

	@ParameterizedTest
	@MethodSource("jobs")
	void firstCallOfTheKeepingInstanceRunsAndTheSecondIsRejected(LockRequest job) {
		run(job);
		String period = period();
		assertThat(this.operator.clearKeptKey(key(), null, period)).isTrue();
		this.clock.sleep(CHECK_INTERVAL);
		run(job);
		assertThat(this.operator.clearKeptKey(key(), null, period)).isFalse();
		this.clock.sleep(CHECK_INTERVAL);
		assertRejectedAsDuplicate();
	}

	@Test
	void clearingInstanceAcquiresTheKeyImmediately() {
		run(JOB);
		assertThat(this.engine.clearKeptKey(key(), null, period())).isTrue();
		run(JOB);
	}

	@Test
	void waitingCallerOfTheKeepingInstanceAcquiresTheKey() throws Exception {
		run(JOB);
		CompletableFuture<Lease> waiting = this.engine.acquireAsync(stock().withWaitTime(PERIOD));
		this.clock.sleep(Duration.ofSeconds(5));
		assertThat(waiting).isNotDone();
		this.operator.clearKeptKey(key(), null, period());
		advanceUntil(waiting::isDone, CHECK_INTERVAL.multipliedBy(2));
		assertThat(waiting.get(10, TimeUnit.SECONDS).release()).isTrue();
		advanceUntil(() -> gateCount(this.engine) == 0);
	}

	@Test
	void duplicatesCauseOneQueryPerIntervalAndAnIdleKeyCausesNone() {
		run(JOB);
		this.faults.resetCounts();
		this.clock.sleep(Duration.ofSeconds(10));
		assertThat(this.faults.count(CommandKind.INSPECT)).isZero();
		for (int i = 0; i < 100; i++) {
			assertRejectedAsDuplicate();
		}
		assertThat(this.faults.count(CommandKind.INSPECT)).isOne();
	}

	@Test
	void callersShareAPendingQueryAndOnlyOneAcquiresTheKey() {
		run(JOB);
		this.operator.clearKeptKey(key(), null, period());
		this.clock.sleep(CHECK_INTERVAL);
		this.faults.next(CommandKind.INSPECT, Fault.delay(Duration.ofMillis(100)));
		CompletableFuture<Lease> first = this.engine.acquireAsync(JOB);
		CompletableFuture<Lease> second = this.engine.acquireAsync(JOB);
		advanceUntil(() -> first.isDone() && second.isDone());
		assertThat(second).isCompletedExceptionally();
		assertThat(first.join().release()).isTrue();
		assertThat(this.faults.count(CommandKind.INSPECT)).isOne();
	}

	@Test
	void duplicateIsRejectedDuringAnOutage() {
		run(JOB);
		for (Fault fault : new Fault[] { Fault.failBefore(OUTAGE), Fault.dropRequest() }) {
			this.clock.sleep(CHECK_INTERVAL);
			this.faults.otherwise((kind) -> fault);
			assertRejectedAsDuplicate();
		}
	}

	@Test
	void repeatedReleaseDoesNotRestoreThePeriod() {
		this.faults.next(CommandKind.RELEASE, Fault.failAfter(OUTAGE));
		run(JOB);
		assertThat(this.engine.clearKeptKey(key(), null, period())).isTrue();
		advanceUntil(() -> this.faults.count(CommandKind.RELEASE) == 2);
		this.clock.sleep(CHECK_INTERVAL);
		assertThat(this.operator.find(key(), null)).isEmpty();
		run(JOB);
	}

	@Test
	void periodThatTheStoreNeverRecordedStaysInForce() {
		this.faults.otherwise((kind) -> (kind == CommandKind.RELEASE) ? Fault.failBefore(OUTAGE) : Fault.none());
		run(JOB);
		this.clock.sleep(CHECK_INTERVAL);
		assertRejectedAsDuplicate();
		advanceUntil(() -> this.operator.find(key(), null).isEmpty(), Duration.ofMinutes(1));
		this.faults.otherwise((kind) -> Fault.none());
		this.clock.sleep(Duration.ofSeconds(10));
		assertRejectedAsDuplicate();
	}

	@Test
	void periodThatARepeatedReleaseRecordedCanBeClearedAfterTheTtl() {
		this.faults.next(CommandKind.RELEASE, Fault.failBefore(OUTAGE));
		run(JOB);
		this.clock.sleep(Duration.ofMinutes(1));
		assertThat(this.operator.clearKeptKey(key(), null, period())).isTrue();
		run(JOB);
	}

	@Test
	void duplicatesDoNotWaitAgainAfterAFailedQuery() {
		run(JOB);
		this.clock.sleep(CHECK_INTERVAL);
		this.faults.otherwise((kind) -> Fault.dropRequest());
		assertRejectedAsDuplicate();
		this.clock.sleep(CHECK_INTERVAL.multipliedBy(2));
		long start = this.clock.nanoTime();
		assertRejectedAsDuplicate();
		assertThat(this.clock.nanoTime()).isEqualTo(start);
	}

	@Test
	void storeWithoutTheCapabilityNamesTheAlternative() {
		LockEngine locks = engine((builder) -> builder.store(new ForwardingLockStore(this.server.connect("plain"))));
		assertThatIllegalArgumentException().isThrownBy(() -> locks.clearKeptKey(key(), null, "1"))
			.withMessageContaining("run number");
	}

	private void run(LockRequest job) {
		this.engine.executeWithoutResult(job, Lease::fencingToken);
	}

	private String period() {
		return this.operator.find(key(), null).map(StoredLock::period).orElseThrow();
	}

	private void assertRejectedAsDuplicate() {
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> run(JOB))
			.matches(LockNotAcquiredException::earlierCallCompleted);
	}

}
