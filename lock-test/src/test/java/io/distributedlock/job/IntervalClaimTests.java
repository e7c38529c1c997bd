package io.distributedlock.job;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;

import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.job.Claim.Result;
import io.distributedlock.job.Intervals.Tick;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link IntervalClaim} and {@link Intervals}. The interval is ten seconds, and
 * times are seconds since the start of the test.
 */
class IntervalClaimTests extends VirtualTimeFixture {

	private static final Duration INTERVAL = Duration.ofSeconds(10);

	private static final List<LockRequest> REQUESTS = List.of(LockRequest.of("outbox"));

	private static final JobNames NAMES = new JobNames("shop.Outbox publish", "10s publish", "10s in shop");

	private final long start = this.clock.nanoTime();

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void oneInstanceRunsEachIntervalAndAnotherTakesOver(boolean fixedRate) {
		Instance first = new Instance(this.engine, fixedRate, 0);
		Instance second = new Instance(otherJvm("jvm-2"), fixedRate, 9.9);
		for (int time = 0; time < 300; time += 10) {
			assertThat(first.runAt(time)).isEqualTo(Result.CLAIMED);
			assertThat(second.runAt(time + 9.9)).isEqualTo(Result.TAKEN);
			assertThat(now()).as("the other instance does not wait").isLessThan(time + 9.95);
		}
		assertThat(second.runAt(309.9)).isEqualTo(Result.CLAIMED);
		assertThat(second.engine.statistics()).allMatch((name) -> name.refused() == 0);
		advanceUntil(this::storeIsEmpty, INTERVAL.plusSeconds(1));
	}

	@Test
	void lateTicksOfASingleInstanceDoNotDisplaceTheNext() {
		Instance only = new Instance(this.engine, true, 5);
		for (double time : new double[] { 14, 15, 34.5, 35, 45 }) {
			assertThat(only.runAt(time)).as("tick at %s", time).isEqualTo(Result.CLAIMED);
			assertThat(now()).isLessThan(time + 0.1);
		}
	}

	@Test
	void ticksCorrectAStartThatWasRecordedLate() {
		Instance only = new Instance(this.engine, true, 1);
		for (double time : new double[] { 2, 10, 20, 30 }) {
			assertThat(only.runAt(time)).as("tick at %s", time).isEqualTo(Result.CLAIMED);
		}
		assertThat(now()).isLessThan(30.1);
		assertThat(new Instance(otherJvm("jvm-2"), true, 9).runAt(39)).isEqualTo(Result.TAKEN);
	}

	@Test
	void singleInstanceWaitsForItsMarkerInASlowStore() {
		Instance only = new Instance(this.engine, true, 0);
		this.faults
			.otherwise((kind) -> (kind == CommandKind.RELEASE) ? Fault.delay(Duration.ofMillis(300)) : Fault.none());
		for (int time = 0; time < 300; time += 10) {
			assertThat(only.runAt(time)).isEqualTo(Result.CLAIMED);
			assertThat(now()).as("the delay does not accumulate").isLessThan(time + 2);
		}
	}

	@Test
	void replacedInstanceWaitsOnlyOnceAndBriefly() {
		Instance first = new Instance(this.engine, true, 0);
		first.runAt(0);
		Instance second = new Instance(otherJvm("jvm-2"), true, 10.1);
		assertThat(second.runAt(10.1)).isEqualTo(Result.CLAIMED);
		assertThat(first.runAt(10.2)).isEqualTo(Result.TAKEN);
		assertThat(now()).isLessThan(13.1);
		assertThat(first.runAt(20)).isEqualTo(Result.TAKEN);
		assertThat(now()).isLessThan(20.05);
	}

	@Test
	void missedTicksRunOnlyOnce() {
		Instance stalled = new Instance(this.engine, true, 0);
		stalled.runAt(0);
		assertThat(stalled.runAt(1005)).isEqualTo(Result.CLAIMED);
		this.faults.resetCounts();
		for (int tick = 2; tick <= 100; tick++) {
			assertThat(stalled.runAt(1005)).isEqualTo(Result.COVERED);
		}
		assertThat(this.faults.count()).isZero();
		assertThat(stalled.runAt(1010)).isEqualTo(Result.CLAIMED);
	}

	@Test
	void oneTickCanRunWithSeveralKeys() {
		Instance only = new Instance(this.engine, true, 0);
		Tick tick = only.intervals.tick();
		assertThat(run(only.claim(tick, NAMES))).isEqualTo(Result.CLAIMED);
		sleepUntil(15);
		assertThat(run(only.claim(tick, new JobNames("tenant", "tenant", "tenant in shop")))).isEqualTo(Result.CLAIMED);
		assertThat(only.runAt(15)).isEqualTo(Result.CLAIMED);
	}

	@ParameterizedTest
	@CsvSource({ "true, 4, 10", "false, 4, 14", "true, 65, 65", "false, 65, 75" })
	void rateCountsFromTheStartAndDelayFromTheEnd(boolean fixedRate, int end, int free) {
		Claim running = new Instance(this.engine, fixedRate, 0).start();
		Instance other = new Instance(otherJvm("jvm-2"), fixedRate, 0);
		assertThat(other.runAt(end - 0.2)).isEqualTo(Result.TAKEN);
		sleepUntil(end);
		running.close();
		if (free > end) {
			assertThat(other.runAt(free - 0.1)).isEqualTo(Result.TAKEN);
		}
		assertThat(other.runAt(free + 0.1)).isEqualTo(Result.CLAIMED);
	}

	@Test
	void delayOfAnAsyncMethodCountsFromItsTick() throws Exception {
		Instance only = new Instance(this.engine, false, 2);
		sleepUntil(2);
		Tick tick = only.intervals.tick();
		sleepUntil(8);
		Future<Result> first = onThread(() -> run(only.claim(tick, NAMES)));
		advanceUntil(first::isDone);
		assertThat(first.get()).isEqualTo(Result.CLAIMED);
		assertThat(new Instance(otherJvm("jvm-2"), false, 0).runAt(11.9)).isEqualTo(Result.TAKEN);
		assertThat(only.runAt(12)).isEqualTo(Result.CLAIMED);
	}

	@Test
	void tickDuringARunOfTheSameInstanceOverlaps() {
		Instance only = new Instance(this.engine, true, 0);
		Claim running = only.start();
		assertThat(only.runAt(10)).isEqualTo(Result.OVERLAPPING);
		running.close();
		new Instance(otherJvm("jvm-2"), true, 9).runAt(19);
		assertThat(only.runAt(20)).isEqualTo(Result.TAKEN);
	}

	@Test
	void waitTimeAppliesToARunOfTheSameInstance() throws Exception {
		Instance only = new Instance(this.engine, true, 0);
		Claim running = only.start();
		only.waitTime = Duration.ofSeconds(5);
		Future<Result> next = onThread(() -> only.runAt(10));
		sleepUntil(14);
		running.close();
		advanceUntil(next::isDone);
		assertThat(next.get()).isEqualTo(Result.CLAIMED);
	}

	@Test
	void claimThatIsNotStartedLeavesNothing() {
		Instance only = new Instance(this.engine, true, 0);
		try (Claim claim = only.claim(only.intervals.tick(), NAMES)) {
			assertThat(claim.claim()).isEqualTo(Result.CLAIMED);
		}
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void runThatHasLostItsLockKeepsOnlyItsInterval() {
		Claim hanging = new Instance(this.engine, false, 0).start();
		hanging.abandon();
		Instance other = new Instance(otherJvm("jvm-2"), false, 0);
		assertThat(other.runAt(9.9)).isEqualTo(Result.TAKEN);
		sleepUntil(10.1);
		hanging.close();
		assertThat(other.runAt(10.2)).isEqualTo(Result.CLAIMED);
	}

	@Test
	void interruptedRunKeepsItsInterval() {
		Claim running = new Instance(this.engine, true, 0).start();
		Thread.currentThread().interrupt();
		running.close();
		assertThat(Thread.interrupted()).isTrue();
		Instance other = new Instance(otherJvm("jvm-2"), true, 0);
		assertThat(other.runAt(9.9)).isEqualTo(Result.TAKEN);
		assertThat(other.runAt(10.1)).isEqualTo(Result.CLAIMED);
	}

	@Test
	void crashedRunIsReplacedAfterTheTtl() {
		new Instance(this.engine, true, 0).start();
		this.faults.otherwise((_) -> Fault.failBefore(StoreFailures.notExecutedRetryable("Unreachable", null)));
		assertThat(new Instance(otherJvm("jvm-2"), true, 0).runAt(31)).isEqualTo(Result.CLAIMED);
		this.faults.heal();
	}

	@ParameterizedTest
	@CsvSource({ "shop.Renamed send, 10s in shop, TAKEN", "shop.Outbox publish, 10s in worker, TAKEN",
			"billing.Outbox publish, 10s in billing, CLAIMED" })
	void jobIsTheSameIfItsClassOrItsApplicationIs(String ofClass, String ofApplication, Result result) {
		new Instance(this.engine, true, 0).runAt(0);
		Instance other = new Instance(otherJvm("jvm-2"), true, 0);
		assertThat(run(other.claim(other.intervals.tick(), new JobNames(ofClass, "", ofApplication))))
			.isEqualTo(result);
	}

	private static Result run(Claim claim) {
		try (claim) {
			Result result = claim.claim();
			if (result == Result.CLAIMED) {
				claim.start();
			}
			return result;
		}
	}

	private double now() {
		return since(this.start).toNanos() / 1e9;
	}

	private void sleepUntil(double time) {
		this.clock.sleep(Duration.ofNanos(Math.max(0, Math.round(time * 1e9) - since(this.start).toNanos())));
	}

	private final class Instance {

		private final LockEngine engine;

		private final Intervals intervals;

		private Duration waitTime = Duration.ZERO;

		Instance(LockEngine engine, boolean fixedRate, double initialDelay) {
			this.engine = engine;
			this.intervals = new Intervals(INTERVAL, fixedRate, IntervalClaimTests.this.clock);
			this.intervals.scheduled(Duration.ofMillis(Math.round(initialDelay * 1000)));
		}

		Result runAt(double time) {
			sleepUntil(time);
			return run(claim(this.intervals.tick(), NAMES));
		}

		Claim start() {
			Claim claim = claim(this.intervals.tick(), NAMES);
			assertThat(claim.claim()).isEqualTo(Result.CLAIMED);
			claim.start();
			return claim;
		}

		Claim claim(Tick tick, JobNames names) {
			JobRetry retry = new JobRetry(REQUESTS, Duration.ZERO, () -> false, IntervalClaimTests.this.clock,
					(nanos) -> IntervalClaimTests.this.clock.sleep(Duration.ofNanos(nanos)));
			return new IntervalClaim(this.engine, REQUESTS, retry, names, tick, this.waitTime);
		}

	}

}
