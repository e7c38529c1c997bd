package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;
import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.policy.OnOutage;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.HeldRequest;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.test.ManualTicker;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Rules E5, E6 and E18: when a lease is renewed, and what follows from the reply.
 */
@Tag("E6")
class RenewalRulesTests extends VirtualTimeFixture {

	private static final Duration TTL = Duration.ofSeconds(9);

	private static final Duration INTERVAL = TTL.dividedBy(3);

	/** The ttl without the allowance for clock drift. */
	private static final Duration VALIDITY = TTL.minusMillis(92);

	private static final Fault NOT_EXECUTED = Fault.failBefore(new StoreException("Unreachable", false, true, null));

	private static final Fault NO_REPLY = Fault.failBefore(new StoreException("No reply", true, true, null));

	/** Records expire only if a test advances this clock. */
	private final ManualTicker storeClock = new ManualTicker();

	private final FaultyLockStore store = this.clock
		.faulty(InMemoryLockServer.builder().ticker(this.storeClock).build().connect("renewing"));

	private final Events events = new Events();

	private final LockEngine locks = engine((builder) -> builder.store(this.store.store())
		.listener(this.events)
		.handoff(64, Duration.ofMinutes(1))
		.policies((name) -> name.equals("local") ? new LockPolicy(null, OnOutage.LOCAL) : LockPolicy.DEFAULT));

	@Test
	@Tag("E5")
	void renewedTtlCountsFromTheRequestAndNotFromTheReply() {
		Lease lease = this.locks.acquire(request());
		HeldRequest renewal = holdBackRenewal();
		Duration delay = Duration.ofMillis(400);
		this.clock.jump(delay);
		renewal.deliver();
		assertThat(lease.remaining()).isEqualTo(VALIDITY.minus(delay));
	}

	@Test
	void slowReplyDoesNotPostponeTheNextRenewal() {
		this.locks.acquire(request());
		HeldRequest renewal = holdBackRenewal();
		Duration delay = Duration.ofMillis(400);
		this.clock.jump(delay);
		renewal.deliver();
		assertRenewalAfter(INTERVAL.minus(delay));
	}

	@Test
	void eachLeaseOfABatchReceivesItsOwnReply() {
		Duration ttl = Duration.ofSeconds(60);
		List<Lease> leases = Stream.of(ttl.plusMillis(2), ttl, ttl.plusMillis(3))
			.map((each) -> this.locks.acquire(LockRequest.of("batch", each.toMillis()).withTtl(each)))
			.toList();
		// Only the second record expires, and the store sends no notification.
		this.storeClock.advance(ttl.plusMillis(1));
		this.clock.jump(ttl.dividedBy(2));
		advanceUntil(() -> !this.events.renewals.isEmpty());
		assertThat(leases).extracting(Lease::isHeld).containsExactly(true, false, true);
		assertThat(this.events.renewals).containsExactly(new Renewals(2, 1, 0));
	}

	@Test
	void eachLeaseOfABatchIsRenewedWithItsOwnTtl() {
		List<Duration> ttls = List.of(Duration.ofSeconds(60), Duration.ofSeconds(90));
		List<Lease> leases = ttls.stream()
			.map((ttl) -> this.locks.acquire(LockRequest.of("batch", ttl.toSeconds()).withTtl(ttl)))
			.toList();
		this.storeClock.advance(Duration.ofSeconds(31));
		this.clock.jump(Duration.ofSeconds(31));
		advanceUntil(() -> !this.events.renewals.isEmpty());
		assertThat(this.events.renewals).containsExactly(new Renewals(2, 0, 0));
		assertThat(leases).extracting(this::storedTtl).isEqualTo(ttls);
	}

	@Test
	void leasesThatExceedOneBatchAreEachRenewedOnce() {
		List<Lease> leases = IntStream.range(0, 1024)
			.mapToObj((id) -> this.locks.acquire(LockRequest.of("batch", id).withTtl(TTL)))
			.toList();
		awaitDueRenewals();
		assertThat(this.events.renewals).containsExactly(new Renewals(512, 0, 0), new Renewals(512, 0, 0));
		assertThat(this.store.count(CommandKind.RENEW)).isEqualTo(2);
		assertThat(leases).extracting(Lease::remaining).containsOnly(VALIDITY);
	}

	@Test
	void rejectedRenewalEndsTheLeaseBeforeItsDeadline() {
		Lease lease = this.locks.acquire(request());
		this.storeClock.advance(TTL);
		awaitDueRenewals();
		assertThat(lease.isHeld()).isFalse();
		assertThat(this.events.renewals).containsExactly(new Renewals(0, 1, 0));
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void failedRenewalKeepsTheDeadlineAndIsRetriedAfterAPause(boolean mayHaveExecuted) {
		Lease lease = this.locks.acquire(request());
		this.store.next(CommandKind.RENEW, mayHaveExecuted ? NO_REPLY : NOT_EXECUTED);
		awaitDueRenewals();
		assertThat(lease.remaining()).isEqualTo(VALIDITY.minus(INTERVAL));
		assertThat(this.events.renewals).containsExactly(new Renewals(0, 0, 1));
		assertRenewalAfter(Duration.ofMillis(500));
	}

	@Test
	void failedRenewalOfAShortLeaseIsRetriedAfterANinthOfItsTtl() {
		this.locks.acquire(request().withTtl(Duration.ofMillis(1800)));
		this.store.next(CommandKind.RENEW, NOT_EXECUTED);
		advanceUntil(() -> !this.events.renewals.isEmpty());
		assertRenewalAfter(Duration.ofMillis(200));
	}

	@Test
	void leaseThatIsReleasedWhileItsRenewalIsDueIsNotRenewed() throws Exception {
		LockRequest expiring = LockRequest.of("expiring").withTtl(SHORT_TTL).withRenew(false);
		heldByAnother(this.locks, expiring);
		waitingThread(this.locks, expiring.withWaitTime(Duration.ofMinutes(1)));
		Lease lease = heldByAnother(this.locks, request());
		// The watchdog handles the expiry first, which sends the waiter's request.
		this.store.otherwise((kind) -> {
			if (kind == CommandKind.ACQUIRE_OR_ENQUEUE) {
				lease.releaseAsync();
			}
			return Fault.none();
		});
		awaitDueRenewals();
		assertThat(lease.isHeld()).isFalse();
		assertThat(this.store.count(CommandKind.RENEW)).isZero();
	}

	@Test
	void replyForAReleasedLeaseIsNotReported() {
		Lease lease = this.locks.acquire(request());
		HeldRequest renewal = holdBackRenewal();
		lease.close();
		renewal.deliver();
		this.clock.sleep(Duration.ZERO);
		assertThat(this.events.renewals).isEmpty();
	}

	@Test
	void replyAfterTheDeadlineDoesNotReviveALeaseThatWasNeverChecked() {
		Lease lease = this.locks.acquire(request());
		HeldRequest renewal = holdBackRenewal();
		this.clock.jump(VALIDITY.minus(INTERVAL));
		renewal.deliver();
		assertThat(lease.isHeld()).isFalse();
	}

	@Test
	void replyDoesNotReviveALeaseThatExpiresWhileTheReplyIsProcessed() {
		LeaseHandle lease = (LeaseHandle) this.locks.acquire(request());
		// The thread that processes the reply reads the clock, and is then paused.
		long repliedAt = lease.gate().now() + INTERVAL.toNanos();
		this.clock.jump(VALIDITY);
		assertThat(lease.isHeld()).isFalse();
		assertThat(lease.hold.grant.confirmed(TTL.toNanos(), repliedAt, repliedAt)).isFalse();
		assertThat(lease.isHeld()).isFalse();
	}

	@Test
	void extensionFailsIfItsReplyArrivesAfterTheDeadline() throws Exception {
		Lease lease = heldByAnother(this.locks, request());
		this.store.next(CommandKind.RENEW, Fault.holdBack());
		Future<?> extension = this.threads.submit(() -> lease.extend(Duration.ofMinutes(1)));
		deliverAfterTheDeadline();
		assertThatExceptionOfType(ExecutionException.class).isThrownBy(extension::get)
			.withCauseInstanceOf(LockLostException.class);
	}

	@Test
	@Tag("E7")
	void waiterReceivesANewRecordIfItsTtlIsConfirmedAfterTheDeadline() throws Exception {
		Lease first = heldByAnother(this.locks, request());
		Future<Lease> next = waitingThread(this.locks, request().withTtl(TTL.multipliedBy(2)));
		this.store.next(CommandKind.RENEW, Fault.holdBack());
		first.close();
		deliverAfterTheDeadline();
		assertThat(next.get().isHeld()).isTrue();
	}

	@Test
	@Tag("E7")
	void renewalFollowsTheTtlOfTheNextHolder() throws Exception {
		Lease first = heldByAnother(this.locks, request());
		Future<Lease> next = waitingThread(this.locks, request().withTtl(TTL.multipliedBy(2)));
		this.clock.sleep(Duration.ofSeconds(1));
		first.close();
		assertThat(next.get().isHeld()).isTrue();
		assertRenewalAfter(INTERVAL.multipliedBy(2));
	}

	@Test
	@Tag("E7")
	void nextHolderDoesNotInheritALongerTtlThatOnlyARenewalHasSet() throws Exception {
		Lease first = heldByAnother(this.locks, request());
		Future<Lease> next = waitingThread(this.locks, request());
		HeldRequest renewal = holdBackRenewal();
		// The extension times out behind the renewal, so the next renewal applies it.
		Future<?> extension = this.threads.submit(() -> first.extend(Duration.ofHours(1)));
		this.clock.sleep(Duration.ZERO);
		this.clock.jump(Duration.ofSeconds(1));
		assertThatExceptionOfType(ExecutionException.class).isThrownBy(extension::get)
			.withCauseInstanceOf(LockStoreException.class);
		renewal.deliver();
		advanceUntil(() -> storedTtl(first).compareTo(TTL) > 0);
		first.close();
		assertThat(storedTtl(next.get())).isEqualTo(TTL);
	}

	@Test
	@Tag("E18")
	void leaseWithoutRenewalCanBeExtendedAfterARenewalWouldHaveBeenDue() {
		Lease lease = this.locks.acquire(request().withRenew(false));
		awaitDueRenewals();
		lease.extend(TTL);
		assertThat(lease.remaining()).isGreaterThanOrEqualTo(TTL);
	}

	@Test
	@Tag("E18")
	void leaseReliesOnNoMoreThanTheTtlOfAPendingRenewal() {
		Lease lease = this.locks.acquire(request());
		lease.extend(TTL.multipliedBy(10));
		// A custom store may shorten the ttl of the record to that of the request.
		((LeaseHandle) lease).hold.grant.sendingTtlCommand(TTL.toNanos(), ((LeaseHandle) lease).gate().now());
		assertThat(lease.remaining()).isEqualTo(VALIDITY);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	@Tag("E18")
	void renewalWithoutAReplyPreventsALongerExtension(boolean afterDowngrade) {
		Lease writer = this.locks.acquire(request());
		Lease reader = this.locks.acquire(request().withMode(LockMode.READ));
		this.store.next(CommandKind.RENEW, NO_REPLY);
		awaitDueRenewals();
		if (afterDowngrade) {
			writer.close();
		}
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> reader.extend(TTL.multipliedBy(10)));
		assertThat(reader.remaining()).isEqualTo(VALIDITY);
	}

	@Test
	@Tag("E18")
	void renewalThatWasNotExecutedPermitsALongerExtension() {
		Lease lease = this.locks.acquire(request());
		this.store.next(CommandKind.RENEW, NOT_EXECUTED);
		awaitDueRenewals();
		lease.extend(TTL.multipliedBy(10));
		assertThat(lease.remaining()).isGreaterThanOrEqualTo(TTL.multipliedBy(10));
	}

	@ParameterizedTest
	@CsvSource({ "stock, false", "local, true" })
	void renewalReturnsToTheTtlOfTheLeaseAfterAnExtension(String name, boolean outage) {
		this.store.otherwise((kind) -> outage ? NOT_EXECUTED : Fault.none());
		Lease lease = this.locks.acquire(LockRequest.of(name).withTtl(SHORT_TTL));
		assertThat(lease.isDegraded()).isEqualTo(outage);
		lease.extend(SHORT_TTL.multipliedBy(3));
		this.clock.sleep(SHORT_TTL.multipliedBy(4));
		assertThat(lease.remaining()).isBetween(SHORT_TTL.dividedBy(2), SHORT_TTL);
	}

	@Test
	void readLockIsRenewedForItsRemainingReader() throws Exception {
		LockRequest reading = request().withMode(LockMode.READ);
		CompletableFuture<Lease> first = this.locks.acquireAsync(reading.withMaxHold(TTL));
		Lease second = heldByAnother(this.locks, reading);
		this.clock.sleep(TTL.multipliedBy(3));
		assertThat(first.get().isHeld()).isFalse();
		assertThat(second.isHeld()).isTrue();
	}

	@Test
	void longHoldIsReportedOnceAfterHalfOfMaxHold() {
		this.clock.sleep(Duration.ofSeconds(1));
		this.locks.acquire(stock().withTtl(SHORT_TTL).withMaxHold(Duration.ofSeconds(4)));
		this.clock.sleep(Duration.ofSeconds(3));
		assertThat(this.events.longHolds).singleElement()
			.satisfies((held) -> assertThat(held).isBetween(Duration.ofSeconds(2), Duration.ofMillis(2400)));
	}

	private static LockRequest request() {
		return stock().withTtl(TTL).withWaitTime(Duration.ofMinutes(1));
	}

	private Duration storedTtl(Lease lease) {
		return this.locks.find(lease.key(), null).orElseThrow().remaining();
	}

	/** Runs the watchdog exactly one interval later, so that tests know the send time. */
	private void awaitDueRenewals() {
		this.clock.sleep(Duration.ZERO);
		this.clock.jump(INTERVAL);
		this.clock.sleep(Duration.ZERO);
	}

	private HeldRequest holdBackRenewal() {
		this.store.next(CommandKind.RENEW, Fault.holdBack());
		awaitDueRenewals();
		assertThat(this.store.heldBack()).hasSize(1);
		return this.store.heldBack().get(0);
	}

	/** The watchdog does not run in between, so only the reply reveals the expiry. */
	private void deliverAfterTheDeadline() {
		advanceUntil(() -> !this.store.heldBack().isEmpty());
		this.clock.jump(VALIDITY);
		this.store.heldBack().forEach(HeldRequest::deliver);
	}

	private void assertRenewalAfter(Duration time) {
		Duration tolerance = Duration.ofMillis(60);
		this.store.resetCounts();
		this.clock.sleep(time.minus(tolerance));
		assertThat(this.store.count(CommandKind.RENEW)).as("early renewals").isZero();
		this.clock.sleep(tolerance.multipliedBy(2));
		assertThat(this.store.count(CommandKind.RENEW)).as("renewals").isOne();
	}

	private record Renewals(int renewed, int rejected, int failed) {
	}

	private static final class Events implements LockListener {

		private final List<Renewals> renewals = new CopyOnWriteArrayList<>();

		private final List<Duration> longHolds = new CopyOnWriteArrayList<>();

		@Override
		public void onRenewals(String store, int renewed, int refused, int failed) {
			this.renewals.add(new Renewals(renewed, refused, failed));
		}

		@Override
		public void onLongHold(Lease lease, Duration held) {
			this.longHolds.add(held);
		}

	}

}
