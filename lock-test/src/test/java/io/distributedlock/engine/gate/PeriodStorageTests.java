package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.hook.EngineLease;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The period of {@code keepFor} is stored before a commit (rule E10).
 */
class PeriodStorageTests extends VirtualTimeFixture {

	private static final Duration LEASE_TTL = Duration.ofSeconds(3);

	private static final Duration PERIOD = Duration.ofMinutes(1);

	private static final Duration RETRY = Duration.ofNanos(PeriodStorage.RETRY_INTERVAL);

	private static final LockRequest PAYMENT = stock().withTtl(LEASE_TTL)
		.withKeepFor(PERIOD)
		.withWaitTime(Duration.ZERO);

	private static final Fault OUTAGE = Fault.failBefore(new StoreException("Down", false, true, null));

	private final LockEngine other = otherJvm("other");

	private static CompletableFuture<?> store(Lease... leases) {
		List<EngineLease> hooks = Stream.of(leases).map(EngineLease.class::cast).toList();
		hooks.forEach(EngineLease::requirePeriod);
		return hooks.getFirst().storePeriods(hooks);
	}

	private Duration remainingInStore() {
		return this.other.find(key(), null).orElseThrow().remaining();
	}

	@ParameterizedTest
	@EnumSource(names = { "EXCLUSIVE", "FAIR", "PERMIT" })
	void periodCountsFromTheAcquisitionAndSurvivesACrash(LockKind kind) {
		Lease lease = this.engine.acquire(kind.of(PAYMENT));
		this.clock.sleep(Duration.ofSeconds(10));
		store(lease).join();
		this.clock.sleep(Duration.ofSeconds(10));
		assertThat(lease.remaining()).isPositive().isLessThan(LEASE_TTL);
		this.faults.otherwise((_) -> OUTAGE);
		this.clock.sleep(Duration.ofSeconds(39));
		assertThat(this.other.tryAcquire(PAYMENT)).isEmpty();
		this.clock.sleep(Duration.ofSeconds(2));
		assertThat(this.other.acquire(PAYMENT).release()).isTrue();
	}

	@Test
	void releaseWithoutKeepFreesTheKey() {
		try (Lease lease = this.engine.acquire(PAYMENT)) {
			store(lease).join();
		}
		assertThat(this.other.acquire(PAYMENT).release()).isTrue();
	}

	@Test
	void failedReleaseAfterARollbackIsRepeatedBeyondTheTtl() {
		try (Lease lease = this.engine.acquire(PAYMENT)) {
			store(lease).join();
			this.faults.otherwise((_) -> OUTAGE);
		}
		this.clock.sleep(LEASE_TTL.multipliedBy(3));
		this.faults.heal();
		this.clock.sleep(PERIOD.dividedBy(2));
		assertThat(this.other.acquire(PAYMENT).release()).isTrue();
	}

	@Test
	void periodCostsOneCommandAndOnlyIfItOutlastsTheLease() {
		try (Lease brief = this.engine.acquire(PAYMENT.withKeepFor(Duration.ofSeconds(2)))) {
			store(brief).join();
			assertThat(this.faults.count(CommandKind.RENEW)).isZero();
		}
		try (Lease lease = this.engine.acquire(PAYMENT)) {
			assertThat(((EngineLease) lease).lacksPeriod()).isFalse();
			store(lease).join();
			store(lease).join();
			assertThat(this.faults.count(CommandKind.RENEW)).isOne();
		}
	}

	@Test
	void keptLeaseRequiresItsPeriod() {
		try (Lease lease = this.engine.acquire(PAYMENT)) {
			lease.keep();
			assertThat(((EngineLease) lease).lacksPeriod()).isTrue();
		}
	}

	@Test
	void manyPeriodsAreStoredInBatches() {
		List<LockRequest> requests = IntStream.range(0, 10 * PeriodStorage.BATCH_SIZE)
			.mapToObj((id) -> LockRequest.of("payment", id).withKeepFor(PERIOD))
			.toList();
		try (MultiLease leases = this.engine.acquireAll(requests)) {
			this.faults.resetCounts();
			store(leases.leases().toArray(Lease[]::new)).join();
			assertThat(this.faults.count(CommandKind.RENEW)).isEqualTo(10);
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void failedCommandIsRepeated(boolean sent) {
		try (Lease lease = this.engine.acquire(PAYMENT)) {
			this.faults.next(CommandKind.RENEW, sent ? Fault.dropRequest() : OUTAGE);
			CompletableFuture<?> result = store(lease);
			assertThat(result).isNotDone();
			advanceUntil(result::isDone);
			assertThat(result).isCompleted();
			assertThat(remainingInStore()).isGreaterThan(PERIOD.minus(LEASE_TTL));
		}
	}

	@Test
	void storeThatFailsForOneTtlPreventsTheCommit() {
		try (Lease lease = this.engine.acquire(PAYMENT)) {
			this.clock.sleep(LEASE_TTL);
			lease.extend(PERIOD.dividedBy(2));
			this.faults.otherwise((_) -> OUTAGE);
			CompletableFuture<?> result = store(lease);
			this.clock.sleep(LEASE_TTL.minus(RETRY));
			assertThat(result).isNotDone();
			this.clock.sleep(RETRY.multipliedBy(2));
			assertThat(result).failsWithin(Duration.ZERO)
				.withThrowableThat()
				.havingCause()
				.isInstanceOf(LockStoreException.class)
				.withMessageEndingWith("and retry.");
			this.faults.heal();
		}
	}

	@Test
	void permanentFailurePreventsTheCommitImmediately() {
		try (Lease lease = this.engine.acquire(PAYMENT)) {
			this.faults.next(CommandKind.RENEW, Fault.failBefore(new StoreException("Denied", false, false, null)));
			assertThat(store(lease)).failsWithin(Duration.ZERO)
				.withThrowableThat()
				.havingRootCause()
				.withMessage("Denied");
		}
	}

	@Test
	void missingRecordIsALoss() {
		Lease lease = this.engine.acquire(PAYMENT);
		this.faults.loseSignals(() -> true);
		this.other.forceRelease(key(), null, lease.fencingToken());
		assertThat(store(lease)).isCompleted();
		assertThat(lease.state()).isEqualTo(LeaseState.LOST);
		lease.release();
	}

	@Test
	void periodRemainsIfTheLeaseExpiresAfterTheCommit() {
		Lease lease = this.engine.acquire(PAYMENT.withRenew(false));
		store(lease).join();
		((EngineLease) lease).beginCommit();
		advanceUntil(() -> !lease.isHeld());
		assertThat(lease.release()).isFalse();
		this.clock.sleep(LEASE_TTL);
		assertThat(this.other.tryAcquire(PAYMENT)).isEmpty();
	}

	@Test
	void periodIsRemovedIfTheLeaseExpiresBeforeTheCommit() {
		Lease lease = this.engine.acquire(PAYMENT.withRenew(false));
		store(lease).join();
		advanceUntil(() -> !lease.isHeld());
		assertThat(lease.release()).isFalse();
		this.clock.sleep(LEASE_TTL);
		assertThat(this.other.acquire(PAYMENT).release()).isTrue();
	}

	@Test
	void recordOfAnExpiredLeaseIsRemovedIfItsPeriodWasNotConfirmed() {
		Lease lease = this.engine.acquire(PAYMENT.withRenew(false));
		this.faults.otherwise((kind) -> (kind == CommandKind.RENEW) ? Fault.dropReply() : Fault.none());
		advanceUntil(store(lease)::isDone);
		((EngineLease) lease).beginCommit();
		assertThat(lease.release()).isFalse();
		this.clock.sleep(LEASE_TTL);
		assertThat(this.other.acquire(PAYMENT).release()).isTrue();
	}

	@Test
	void holderThatEndsTheApplicationAfterACommitKeepsItsKey() {
		store(this.engine.acquire(PAYMENT)).join();
		this.engine.acquire(LockRequest.of("uncommitted").withKeepFor(PERIOD));
		this.engine.finish(Duration.ZERO, LockContext.owner());
		this.engine.close();
		assertThat(this.other.tryAcquire(PAYMENT)).isEmpty();
		assertThat(this.other.find(LockKey.of("uncommitted"), null)).isEmpty();
	}

}
