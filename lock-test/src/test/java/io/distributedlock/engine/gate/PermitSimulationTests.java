package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule E23 in a fleet whose callers repeat their calls. The store executes one command at
 * a time. A fair semaphore shows the behavior without local handoffs.
 */
@Tag("E23")
@Tag("all")
class PermitSimulationTests extends VirtualTimeFixture {

	private static final long MILLIS = 1_000_000;

	private static final Duration PATIENT = Duration.ofSeconds(20);

	private final Random random = new Random(Seeds.fixed(23));

	private final ScheduledExecutorService timer = this.clock.newTimer("simulation");

	private final AtomicLong storeBusyUntil = new AtomicLong(this.clock.nanoTime());

	private final List<LockEngine> fleet = new ArrayList<>();

	private final Set<Lease> holders = ConcurrentHashMap.newKeySet();

	private final Queue<String> violations = new ConcurrentLinkedQueue<>();

	private final List<CompletableFuture<?>> callers = new ArrayList<>();

	private volatile long commandTime = MILLIS / 10;

	private volatile int lostPercent;

	private volatile long measuredFrom;

	private volatile long end;

	static LongStream seeds() {
		return new Random(Seeds.fixed(147)).longs(6);
	}

	@ParameterizedTest
	@CsvSource({ "4, 25, 50, 50, 3000", "1, 30, 3, 5, 100", "4, 10, 3, 5, 1000", "8, 8, 10, 20, 100",
			"2, 20, 10, 60, 100", "2, 6, 3, 400, 100" })
	void loneCallerWaitsNoLongerThanWithoutHandoffs(int instances, int threads, int permits, int holdMillis,
			int commandMicros) {
		this.commandTime = commandMicros * 1000L;
		List<LockEngine> crowd = Stream.generate(this::connect).limit(instances).toList();
		LockEngine lone = connect();
		List<Result> crowds = new ArrayList<>();
		List<Result> lones = new ArrayList<>();
		for (boolean fair : List.of(true, false)) {
			LockRequest request = stock().withPermits(permits).withFair(fair).withWaitTime(PATIENT);
			begin(Math.max(2000, 20 * holdMillis));
			crowds.add(call(crowd, threads, () -> request, holdMillis, 0));
			lones.add(call(List.of(lone), 1, () -> request, holdMillis, 37));
			finish();
		}
		assertThat(lones.getLast().longestWait()).isLessThanOrEqualTo(lones.getFirst().longestWait() * 5 / 4);
		assertThat(crowds.getLast().calls()).isGreaterThanOrEqualTo(crowds.getFirst().calls() * 95 / 100);
	}

	@Test
	void slowStoreDoesNotLimitALargeSemaphore() {
		this.commandTime = 5 * MILLIS;
		begin(2000);
		Result result = call(Stream.generate(this::connect).limit(4).toList(), 25,
				() -> stock().withPermits(50).withWaitTime(Duration.ofSeconds(3)), 50, 0);
		finish();
		// Without handoffs, the store allows 133 calls in this time.
		assertThat(result.calls()).isGreaterThan(1000);
	}

	@ParameterizedTest
	@CsvSource({ "25, 25, 20, 20", "5, 60, 3, 5", "60, 5, 3, 5", "20, 20, 3, 100" })
	void instancesWithAndWithoutHandoffsBothProgress(int passing, int fair, int permits, int holdMillis) {
		LockRequest request = stock().withPermits(permits).withWaitTime(PATIENT);
		begin(3000);
		Result with = call(List.of(connect()), passing, () -> request, holdMillis, 0);
		Result without = call(List.of(connect()), fair, () -> request.withFair(true), holdMillis, 0);
		finish();
		assertThat(((double) with.calls() / passing) / ((double) without.calls() / fair)).isBetween(0.4, 1.5);
	}

	@ParameterizedTest
	@MethodSource("seeds")
	void permitsAndTokensAreNotSharedWithRandomSettingsAndLostReplies(long seed) {
		this.random.setSeed(seed);
		this.lostPercent = 1;
		LockRequest usual = stock().withPermits(2 + this.random.nextInt(6)).withTtl(SHORT_TTL);
		List<LockRequest> unusual = List.of(usual.withFair(true), usual.withRenew(false),
				usual.withTtl(SHORT_TTL.multipliedBy(2)), usual.withMinHold(Duration.ofMillis(20)),
				usual.withWaitTime(Duration.ZERO), usual.withWaitTime(Duration.ofMillis(20)));
		begin(1000);
		Result result = call(List.of(connect(), connect()), 8 + this.random.nextInt(20),
				() -> (this.random.nextInt(10) > 0) ? usual : unusual.get(this.random.nextInt(unusual.size())), 8, 1);
		finish();
		assertThat(result.calls()).isPositive();
	}

	private LockEngine connect() {
		FaultyLockStore store = this.clock.faulty(
				this.server.connect("instance-" + this.fleet.size(), this.timer, () -> Duration.ofNanos(MILLIS / 2)));
		store.otherwise((_) -> {
			long now = this.clock.nanoTime();
			long done = this.storeBusyUntil.updateAndGet((until) -> now + Math.max(0, until - now) + this.commandTime);
			return (this.random.nextInt(100) < this.lostPercent) ? Fault.dropReply()
					: Fault.delay(Duration.ofNanos(done - now));
		});
		this.fleet.add(engine((builder) -> builder.store(store.store())));
		return this.fleet.getLast();
	}

	/** Begins a run that is measured after a warm-up of the same length. */
	private void begin(int millis) {
		this.measuredFrom = this.clock.nanoTime() + millis * MILLIS;
		this.end = this.measuredFrom + millis * MILLIS;
	}

	private Result call(List<LockEngine> instances, int threads, Supplier<LockRequest> requests, int holdMillis,
			int pauseMillis) {
		Result result = new Result(new ConcurrentLinkedQueue<>());
		for (int i = 0; i < instances.size() * threads; i++) {
			Caller caller = new Caller(instances.get(i % instances.size()), requests, holdMillis, pauseMillis, result);
			this.callers.add(repeat(caller));
		}
		return result;
	}

	private CompletableFuture<?> repeat(Caller caller) {
		long start = this.clock.nanoTime();
		if (start - this.end >= 0) {
			return CompletableFuture.completedFuture(true);
		}
		LockRequest request = caller.requests().get();
		return caller.instance().acquireAsync(request).thenCompose((lease) -> {
			long now = this.clock.nanoTime();
			if (now - this.measuredFrom >= 0 && now - this.end < 0) {
				caller.result().waits().add(now - start);
			}
			return hold(lease, request, caller.holdMillis());
		}).exceptionally((ex) -> {
			if (this.lostPercent == 0) {
				this.violations.add(ex.toString());
			}
			return false;
		}).thenCompose((_) -> after(caller.pauseMillis() * MILLIS)).thenCompose((_) -> repeat(caller));
	}

	private synchronized CompletableFuture<Boolean> hold(Lease lease, LockRequest request, int millis) {
		List<Long> others = this.holders.stream().filter(Lease::isHeld).map(Lease::fencingToken).toList();
		if (others.contains(lease.fencingToken()) || others.size() >= request.settings().permits()) {
			this.violations.add(lease + " began beside " + others);
		}
		this.holders.add(lease);
		return after((long) (millis * MILLIS * this.random.nextDouble(0.5, 1.5))).thenCompose((_) -> {
			this.holders.remove(lease);
			return lease.releaseAsync();
		});
	}

	private CompletableFuture<Boolean> after(long nanos) {
		CompletableFuture<Boolean> elapsed = new CompletableFuture<>();
		this.timer.schedule(() -> elapsed.complete(true), nanos, TimeUnit.NANOSECONDS);
		return elapsed;
	}

	private void finish() {
		this.callers.forEach(CompletableFuture::join);
		assertThat(this.violations).isEmpty();
		advanceUntil(() -> storeIsEmpty() && this.fleet.stream().allMatch((each) -> gateCount(each) == 0));
	}

	private record Caller(LockEngine instance, Supplier<LockRequest> requests, int holdMillis, int pauseMillis,
			Result result) {
	}

	private record Result(Queue<Long> waits) {

		int calls() {
			return this.waits.size();
		}

		long longestWait() {
			return this.waits.stream().max(Long::compare).orElseThrow();
		}

		@Override
		public String toString() {
			return calls() + " calls, longest wait " + longestWait() / MILLIS + " ms";
		}

	}

}
