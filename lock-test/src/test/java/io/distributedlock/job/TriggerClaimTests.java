package io.distributedlock.job;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Future;

import io.distributedlock.LockContext;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.job.Claim.Result;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Tests for {@link TriggerClaim} and its {@link Markers}. */
class TriggerClaimTests extends VirtualTimeFixture {

	private static final Instant NOON = Instant.parse("2030-06-03T12:00:00Z");

	private static final Duration INTERVAL = Duration.ofSeconds(30);

	private static final JobNames NAMES = new JobNames("shop.Invoices send", "noon send", "noon in shop");

	private static final StoreException BROKEN = StoreFailures.outcomeUnknownRetryable("The connection broke", null);

	private final LockEngine other = otherJvm("jvm-2");

	private List<LockRequest> requests = List.of(LockRequest.of("invoices"));

	private Duration waitTime = Duration.ZERO;

	@Test
	void triggerIsTakenUntilFiveMinutesAfterTheNext() {
		assertThat(run(this.engine, NAMES, NOON)).isEqualTo(Result.CLAIMED);
		this.clock.sleep(Duration.ofSeconds(329));
		long start = this.clock.nanoTime();
		assertThat(run(this.other, NAMES, NOON)).isEqualTo(Result.TAKEN);
		assertThat(since(start)).isLessThan(Duration.ofMillis(10));
		assertThat(this.other.statistics()).allMatch((name) -> name.refused() == 0);
		this.clock.sleep(Duration.ofSeconds(2));
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void rejectionOfAnotherLockIsStillReported() throws Exception {
		heldByAnother(this.other, stock());
		assertThat(this.engine.tryAcquire(stock().withWaitTime(Duration.ZERO))).isEmpty();
		assertThat(this.engine.statistics()).anyMatch((name) -> name.refused() == 1);
	}

	@Test
	void reorderedLocksDoNotRepeatATrigger() {
		this.requests = List.of(LockRequest.of("invoices"), LockRequest.of("payments"));
		run(this.engine, NAMES, NOON);
		this.requests = this.requests.reversed();
		assertThat(run(this.other, NAMES, NOON)).isEqualTo(Result.TAKEN);
	}

	@Test
	void jobWithAnotherKeyHasItsOwnTrigger() {
		run(this.engine, NAMES, NOON);
		this.requests = List.of(LockRequest.of("invoices", "eu"));
		assertThat(run(this.other, NAMES, NOON)).isEqualTo(Result.CLAIMED);
	}

	@ParameterizedTest
	@CsvSource({ "shop.Invoices send, hourly send, hourly in shop, TAKEN",
			"shop.Invoices send, noon send, noon in worker, TAKEN", "shop.Bills mail, noon mail, noon in shop, TAKEN",
			"moved.Invoices send, noon send, noon in shop, TAKEN",
			"billing.Invoices send, noon send, noon in billing, CLAIMED" })
	void jobIsTheSameIfItsClassOrItsApplicationIs(String ofClass, String ofMethod, String ofApplication,
			Result result) {
		run(this.engine, NAMES, NOON);
		assertThat(run(this.other, new JobNames(ofClass, ofMethod, ofApplication), NOON)).isEqualTo(result);
	}

	@ParameterizedTest
	@ValueSource(strings = { "noon send", "noon in shop" })
	void markersOfTheReleaseAreRespectedAndWritten(String name) {
		this.other.acquire(markerOfRelease(name, NOON)).release();
		assertThat(run(this.engine, NAMES, NOON)).isEqualTo(Result.TAKEN);
		assertThat(run(otherJvm("jvm-3"), NAMES, NOON)).isEqualTo(Result.TAKEN);
		run(this.engine, NAMES, NOON.plus(INTERVAL));
		assertThat(this.other.tryAcquire(markerOfRelease(name, NOON.plus(INTERVAL)))).isEmpty();
	}

	@Test
	void instancesAgreeWhileTheJobMovesToAnotherStore() {
		InMemoryLockServer next = InMemoryLockServer.builder().storeName("next").ticker(this.clock).build();
		LockEngine both = engine((builder) -> builder.store(this.server.connect("both"))
			.store(next.connect("both"))
			.defaultStore(this.engine.stores().getFirst()));
		LockEngine moved = engine((builder) -> builder.store(next.connect("moved")));
		run(moved, NAMES, NOON);
		Claim running = claim(moved, NAMES, NOON.plus(INTERVAL));
		running.claim();
		running.start();
		this.requests = List.of(LockRequest.of("invoices"), LockRequest.of("invoices").withStore("next"));
		assertThat(run(both, NAMES, NOON)).isEqualTo(Result.TAKEN);
		assertThat(run(both, NAMES, NOON.plusSeconds(60))).isEqualTo(Result.OVERLAPPING);
	}

	@Test
	void claimThatIsNotStartedLeavesNothing() {
		try (Claim claim = claim(this.engine, NAMES, NOON)) {
			assertThat(claim.claim()).isEqualTo(Result.CLAIMED);
			assertThat(LockContext.leases()).isEmpty();
		}
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void instanceWaitsASecondForTheDecisionOfAnother() {
		claim(this.engine, NAMES, NOON).claim();
		long start = this.clock.nanoTime();
		assertThat(run(this.other, NAMES, NOON)).isEqualTo(Result.PENDING);
		assertThat(since(start)).isBetween(Duration.ofSeconds(1), Duration.ofMillis(1100));
	}

	@ParameterizedTest
	@CsvSource({ "true, TAKEN", "false, CLAIMED" })
	void waitingInstanceRunsTheTriggerIfTheOtherDoesNot(boolean starts, Result result) throws Exception {
		Future<Result> waiting;
		try (Claim first = claim(this.engine, NAMES, NOON)) {
			first.claim();
			waiting = onThread(() -> run(this.other, NAMES, NOON));
			this.clock.sleep(Duration.ofMillis(200));
			if (starts) {
				first.start();
			}
		}
		advanceUntil(waiting::isDone);
		assertThat(waiting.get()).isEqualTo(result);
	}

	@Test
	void runThatOutlastsItsIntervalIsAwaitedOnlyBriefly() {
		Claim running = start(this.engine);
		this.clock.sleep(Duration.ofMinutes(2));
		long start = this.clock.nanoTime();
		assertThat(run(this.other, NAMES, NOON.plus(INTERVAL))).isEqualTo(Result.OVERLAPPING);
		assertThat(since(start)).isLessThan(Duration.ofMillis(600));
		running.close();
		assertThat(run(this.other, NAMES, NOON.plus(INTERVAL))).isEqualTo(Result.CLAIMED);
	}

	@Test
	void shortRunOfAnInstanceWithAFastClockDoesNotDisplaceATrigger() throws Exception {
		Claim running = start(this.engine);
		Future<Result> waiting = onThread(() -> run(this.other, NAMES, NOON.minus(INTERVAL)));
		this.clock.sleep(Duration.ofMillis(400));
		running.close();
		advanceUntil(waiting::isDone);
		assertThat(waiting.get()).isEqualTo(Result.CLAIMED);
	}

	@Test
	void waitTimeAppliesToThePreviousRun() throws Exception {
		Claim running = start(this.engine);
		this.waitTime = Duration.ofSeconds(5);
		Future<Result> waiting = onThread(() -> run(this.other, NAMES, NOON.plus(INTERVAL)));
		this.clock.sleep(Duration.ofSeconds(4));
		running.close();
		advanceUntil(waiting::isDone);
		assertThat(waiting.get()).isEqualTo(Result.CLAIMED);
	}

	@Test
	void runThatHasLostItsLockDoesNotBlockTheNextTrigger() {
		start(this.engine).abandon();
		advanceUntil(() -> this.engine.held().isEmpty());
		assertThat(run(this.other, NAMES, NOON)).isEqualTo(Result.TAKEN);
		assertThat(run(this.other, NAMES, NOON.plus(INTERVAL))).isEqualTo(Result.CLAIMED);
	}

	@ParameterizedTest
	@CsvSource({ "PT5S, PT6S", "PT2H, PT31S" })
	void crashedRunBlocksNoLongerThanItsTtlOrThirtySeconds(Duration ttl, Duration blocked) {
		this.requests = List.of(LockRequest.of("invoices").withTtl(ttl));
		start(this.engine);
		this.faults.otherwise((_) -> Fault.failBefore(BROKEN));
		this.clock.sleep(blocked);
		assertThat(run(this.other, NAMES, NOON.plus(INTERVAL))).isEqualTo(Result.CLAIMED);
		this.faults.heal();
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 1, 2, 3, 4 })
	void outageAtAnyMarkerDoesNotLoseTheTrigger(int marker) throws Exception {
		long end = this.clock.nanoTime() + Duration.ofSeconds(10).toNanos();
		for (int i = 0; i < marker; i++) {
			this.faults.next(CommandKind.ACQUIRE, Fault.none());
		}
		this.faults.next(CommandKind.ACQUIRE, Fault.failAfter(BROKEN));
		this.faults.otherwise((_) -> (this.clock.nanoTime() < end) ? Fault.failBefore(BROKEN) : Fault.none());
		assertThat(run(this.engine, NAMES, NOON)).isEqualTo(Result.CLAIMED);
		assertThat(run(this.other, NAMES, NOON)).isEqualTo(Result.TAKEN);
	}

	@Test
	void longOutageAndShutdownAreNotReportedAsASkip() {
		this.faults.otherwise((_) -> Fault.failBefore(BROKEN));
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> run(this.engine, NAMES, NOON));
		this.faults.heal();
		this.other.close();
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> run(this.other, NAMES, NOON));
	}

	private static LockRequest markerOfRelease(String name, Instant trigger) {
		return LockRequest.of("distributed-lock.trigger", "invoices", name, trigger.getEpochSecond())
			.withWaitTime(Duration.ZERO)
			.withMinHold(Duration.ofMinutes(5));
	}

	private Claim start(LockEngine instance) {
		Claim claim = claim(instance, NAMES, NOON);
		assertThat(claim.claim()).isEqualTo(Result.CLAIMED);
		claim.start();
		return claim;
	}

	private Result run(LockEngine instance, JobNames names, Instant trigger) {
		try (Claim claim = claim(instance, names, trigger)) {
			Result result = claim.claim();
			if (result == Result.CLAIMED) {
				claim.start();
			}
			return result;
		}
	}

	private Claim claim(LockEngine instance, JobNames names, Instant trigger) {
		JobRetry retry = new JobRetry(this.requests, JobRetry.outageLimit(INTERVAL), () -> false, this.clock,
				(nanos) -> this.clock.sleep(Duration.ofNanos(nanos)));
		return new TriggerClaim(instance, this.requests, retry, names, trigger, INTERVAL, this.waitTime);
	}

}
