package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule E22: an overload ends with its cause, and starves no instance. All times are
 * milliseconds since the start of a run.
 */
@Tag("E22")
@Tag("all")
class OverloadRecoveryTests extends VirtualTimeFixture {

	private static final Duration PATIENT = Duration.ofMinutes(1);

	/** A disturbance and its backlog end within ten seconds. Five more are allowed. */
	private static final int RECOVERED = 15_000;

	private static final int END = 25_000;

	private final ScheduledExecutorService timer = this.clock.newTimer("simulation");

	private final List<LockEngine> fleet = new ArrayList<>();

	private final List<CompletableFuture<?>> planned = new ArrayList<>();

	private final Queue<Call> calls = new ConcurrentLinkedQueue<>();

	private volatile long origin = this.clock.nanoTime();

	private volatile int roundTrip;

	static Stream<Load> randomLoads() {
		Random random = new Random(Seeds.fixed(100));
		return IntStream.range(0, 27)
			.mapToObj((i) -> new Load(Kind.values()[i % 3], Disturbance.values()[i / 3 % 3], 2 + random.nextInt(3),
					List.of(1, 10, 40).get(i / 9), 20 + random.nextInt(40), 20 + random.nextInt(30),
					random.nextInt(500), random.nextBoolean()));
	}

	@ParameterizedTest
	@EnumSource(names = { "FAIR", "PERMITS" })
	void requestsRecoverWhileAnotherInstanceRunsWorkers(Kind kind) {
		laterCallsFareAsWithoutTheDisturbance(new Load(kind, Disturbance.LONG_HOLD, 2, 1, 50, 35, 800, false));
	}

	@Test
	void callsForTwoLocksRecoverIfTheRoundTripIsFiveTimesTheHoldTime() {
		laterCallsFareAsWithoutTheDisturbance(new Load(Kind.TWO_LOCKS, Disturbance.LONG_HOLD, 2, 40, 8, 60, 0, false));
	}

	@Test
	void callsForTwoLocksRecoverWhileAnotherInstanceRunsWorkers() {
		laterCallsFareAsWithoutTheDisturbance(
				new Load(Kind.TWO_LOCKS, Disturbance.LONG_HOLD, 4, 10, 45, 84, 445, true));
	}

	@ParameterizedTest
	@MethodSource("randomLoads")
	void laterCallsFareAsWithoutTheDisturbance(Load load) {
		connect(load.instances(), load.roundTrip());
		for (boolean disturbed : List.of(false, true)) {
			plan(load);
			if (disturbed) {
				disturb(load);
			}
			List<Call> checked = finish().stream().filter((call) -> !disturbed || call.arrival() > RECOVERED).toList();
			assertThat(checked).as("disturbed: %s", disturbed).isNotEmpty().allMatch(Call::served);
			if (load.kind() == Kind.FAIR) {
				assertInOrder(checked);
			}
		}
	}

	@ParameterizedTest
	@CsvSource({ "FAIR, 50", "PERMITS, 50", "PERMITS, 500" })
	void identicalInstancesEachReceiveAQuarterOfTheLeases(Kind kind, int threads) {
		connect(2, 1);
		for (int i = 0; i < 2 * threads; i++) {
			int instance = i / threads;
			this.planned.add(after(i * 10).thenCompose((due) -> loop(instance, kind.request(), 50 * kind.permits)));
		}
		assertEachInstanceReceivesAQuarter();
	}

	@Test
	void instanceThatStartsLaterReceivesAQuarterOfTheLeasesIfTheOtherAloneHadNoTimeouts() {
		connect(2, 1);
		LockRequest request = Kind.PERMITS.request().withWaitTime(Duration.ofSeconds(1));
		for (int i = 0; i < 58; i++) {
			int instance = i % 2;
			this.planned.add(after(i * 17 + instance * 5000).thenCompose((due) -> loop(instance, request, 90)));
		}
		assertEachInstanceReceivesAQuarter();
	}

	@Test
	void occasionalImpatientCallersDoNotChangeTheOrder() {
		connect(2, 1);
		LockRequest request = Kind.FAIR.request();
		for (int i = 0; i < 12; i++) {
			this.planned.add(after(i * 10).thenCompose((due) -> loop(1, request, 100)));
		}
		IntStream.range(1, 80).forEach((i) -> plan(250 * i, 0, request, 100));
		IntStream.range(10, 85)
			.forEach((i) -> plan(i / 5 * 1100 + i % 5 * 10, 0, request.withWaitTime(Duration.ofMillis(800)), 100));
		assertInOrder(finish().stream().filter(Call::served).toList());
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 100 })
	void patientCallersKeepTheirOrderOnAStoreThatIsOrBecomesDistant(int firstRoundTrip) {
		connect(2, firstRoundTrip);
		after(100).thenRun(() -> this.roundTrip = 100);
		for (int i = 0; i < 60; i++) {
			plan(40 * i, (i % 5 == 0) ? 1 : 0, Kind.FAIR.request().withWaitTime(PATIENT), 20);
		}
		assertInOrder(finish());
	}

	@Test
	void workersOfASemaphoreAreServedByAStoreThatBecomesDistant() {
		connect(2, 1);
		after(5000).thenRun(() -> this.roundTrip = 150);
		LockRequest request = Kind.PERMITS.request().withWaitTime(Duration.ofSeconds(5));
		for (int i = 0; i < 24; i++) {
			int instance = i / 18;
			this.planned.add(after(i * 10).thenCompose((due) -> loop(instance, request, 300)));
		}
		assertThat(finish()).isNotEmpty().allMatch(Call::served);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void batchesThatFitAreServedAfterOneThatDidNot(boolean onePermitStaysHeld) {
		connect(1, 40);
		LockRequest permit = stock().withPermits(100).withWaitTime(Duration.ofMillis(200));
		plan(0, 0, permit, onePermitStaysHeld ? 10_000 : 1);
		IntStream.range(0, 150).forEach((i) -> plan(0, 0, permit, 500));
		IntStream.range(80, 640).forEach((i) -> plan(i / 80 * 1000, 0, permit, 500));
		assertThat(finish()).filteredOn((call) -> call.arrival() >= 1000).hasSize(560).allMatch(Call::served);
	}

	private void connect(int instances, int roundTrip) {
		this.roundTrip = roundTrip;
		while (this.fleet.size() < instances) {
			this.fleet.add(engine((builder) -> builder.store(this.server.connect("instance-" + this.fleet.size(),
					this.timer, () -> Duration.ofMillis(this.roundTrip).dividedBy(2)))));
		}
	}

	/** Plans the same calls in every run. Most of them arrive at the first instance. */
	private void plan(Load load) {
		Random random = new Random(load.hold());
		LockRequest request = load.kind().request();
		int hold = load.hold() * load.kind().permits;
		int workers = load.backlog() / load.serviceTime();
		for (int i = 0; i < workers; i++) {
			this.planned.add(after(i).thenCompose((due) -> loop(1, request.withWaitTime(PATIENT), hold)));
		}
		// Instances take turns on an ordinary lock, so workers use half of its capacity.
		int capacity = (load.kind() == Kind.TWO_LOCKS && workers > 0) ? 50 : 100;
		double interval = load.serviceTime() * 10_000.0 / capacity / load.percent();
		for (double at = 0; at < END; at += random.nextExponential() * interval) {
			int instance = random.nextBoolean() ? 0 : random.nextInt(load.instances());
			LockRequest hot = request.withWaitTime(Duration.ofSeconds((random.nextInt(5) == 0) ? 5 : 3));
			List<LockRequest> requests = (load.kind() == Kind.TWO_LOCKS)
					? List.of(LockRequest.of("order", random.nextLong()).withWaitTime(PATIENT), hot) : List.of(hot);
			this.planned.add(after((long) at).thenCompose((due) -> call(instance, requests, hold))
				.thenCompose((served) -> (!served && load.retries()) ? call(instance, requests, hold) : after(0)));
		}
	}

	private void plan(int at, int instance, LockRequest request, int hold) {
		this.planned.add(after(at).thenCompose((due) -> call(instance, List.of(request), hold)));
	}

	private void disturb(Load load) {
		LockRequest request = load.kind().request();
		int permits = load.kind().permits;
		switch (load.disturbance()) {
			case LONG_HOLD -> IntStream.range(0, permits).forEach((i) -> plan(500, 1, request, 5000));
			case BURST -> IntStream.range(0, 300).forEach((i) -> plan(1000 + i, 0, request, load.hold() * permits));
			case SLOW_STORE -> {
				after(1000).thenRun(() -> this.roundTrip = 300);
				after(5000).thenRun(() -> this.roundTrip = load.roundTrip());
			}
		}
	}

	private CompletableFuture<Boolean> loop(int instance, LockRequest request, int hold) {
		return call(instance, List.of(request), hold)
			.thenCompose((served) -> (now() < END) ? loop(instance, request, hold) : after(0));
	}

	private CompletableFuture<Boolean> call(int instance, List<LockRequest> requests, int hold) {
		long arrival = now();
		LockEngine target = this.fleet.get(instance);
		CompletableFuture<List<Lease>> acquired = (requests.size() == 1)
				? target.acquireAsync(requests.get(0)).thenApply(List::of)
				: target.acquireAllAsync(requests).thenApply(MultiLease::leases);
		return acquired.thenCompose((leases) -> {
			this.calls.add(new Call(instance, arrival, true));
			return after(hold).whenComplete((due, never) -> leases.forEach(Lease::releaseAsync));
		}).exceptionally((ex) -> {
			assertThat(ex).hasCauseInstanceOf(LockNotAcquiredException.class);
			this.calls.add(new Call(instance, arrival, false));
			return false;
		});
	}

	/** Returns the calls in the order of their outcomes, and begins a new run. */
	private List<Call> finish() {
		CompletableFuture.allOf(this.planned.toArray(CompletableFuture<?>[]::new)).join();
		advanceUntil(() -> storeIsEmpty() && this.fleet.stream().allMatch((each) -> gateCount(each) == 0));
		List<Call> ended = List.copyOf(this.calls);
		this.calls.clear();
		this.origin = this.clock.nanoTime();
		return ended;
	}

	private void assertEachInstanceReceivesAQuarter() {
		List<Call> served = finish().stream().filter((call) -> call.served() && call.arrival() > 10_000).toList();
		assertThat(served).filteredOn((call) -> call.instance() == 0)
			.hasSizeBetween(served.size() / 4, served.size() * 3 / 4);
	}

	/** A caller needs up to two round trips to reach the store's queue. */
	private void assertInOrder(List<Call> served) {
		long latest = 0;
		for (Call call : served) {
			latest = Math.max(latest, call.arrival());
			assertThat(latest - call.arrival()).as("overtaking of %s", call).isLessThanOrEqualTo(2L * this.roundTrip);
		}
	}

	private CompletableFuture<Boolean> after(long millis) {
		CompletableFuture<Boolean> due = new CompletableFuture<>();
		this.timer.schedule(() -> due.complete(true), millis, TimeUnit.MILLISECONDS);
		return due;
	}

	private long now() {
		return since(this.origin).toMillis();
	}

	record Load(Kind kind, Disturbance disturbance, int instances, int roundTrip, int hold, int percent, int backlog,
			boolean retries) {

		/** An ordinary lock usually passes to the next caller without the store. */
		int serviceTime() {
			return this.hold
					+ ((this.kind == Kind.TWO_LOCKS) ? this.roundTrip / 4 : 2 * this.roundTrip / this.kind.permits);
		}

	}

	private record Call(int instance, long arrival, boolean served) {
	}

	enum Disturbance {

		LONG_HOLD, BURST, SLOW_STORE

	}

	enum Kind {

		FAIR(1), PERMITS(3), TWO_LOCKS(1);

		private final int permits;

		Kind(int permits) {
			this.permits = permits;
		}

		LockRequest request() {
			return stock().withFair(this == FAIR).withPermits(this.permits).withWaitTime(Duration.ofSeconds(3));
		}

	}

}
