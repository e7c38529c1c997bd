package io.distributedlock.boot.autoconfigure.job;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.HeldLock;
import io.distributedlock.boot.autoconfigure.job.Instances.Job;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.RunOn;
import io.distributedlock.spring.job.JobOutcome;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests the triggers that fire while another instance still runs the job.
 */
@Tag("gate")
class LongRunTests {

	private static final Instant NOON = Instant.parse("2030-06-03T12:00:00Z");

	private static final Instant NEXT_NOON = NOON.plus(Duration.ofDays(1));

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private static volatile CountDownLatch endOfFirstRun = new CountDownLatch(0);

	private final Instances instances = new Instances();

	private final List<String> runs = this.instances.runs.names();

	private CompletableFuture<?> firstRun = CompletableFuture.completedFuture(null);

	@AfterEach
	void stop() {
		endOfFirstRun.countDown();
		assertThat(this.firstRun.exceptionally((_) -> null)).succeedsWithin(TIMEOUT);
		this.instances.close();
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void triggerIsSkippedWithOneLogLineAndWithoutWaiting(CapturedOutput output) {
		beginLongRun(Once.class);
		// The test would time out if the default wait time applied.
		ApplicationContext second = start(Once.class, "distributed-lock.wait-time=1h");
		assertThat(fire(second, NEXT_NOON)).succeedsWithin(TIMEOUT);
		assertThat(this.runs).hasSize(1);
		assertThat(Instances.outcome(second)).isEqualTo(JobOutcome.SKIPPED_AS_BUSY);
		assertThat(output.getOut()).containsOnlyOnce("the previous run still holds the lock 'job'");
	}

	@Test
	void waitTimeOfTheLockLetsTheTriggerWaitForThePreviousRun() {
		beginLongRun(Once.class);
		ApplicationContext second = start(Once.class, "distributed-lock.locks.job.wait-time=1m");
		CompletableFuture<Void> next = fire(second, NEXT_NOON);
		await().until(() -> !second.getBean(LockInspector.class).waiting().isEmpty());
		endOfFirstRun.countDown();
		assertThat(next).succeedsWithin(TIMEOUT);
		assertThat(this.runs).hasSize(2);
	}

	@Test
	void forcedReleaseOfAHangingRunLetsTheNextTriggerRun() {
		LockInspector inspector = beginLongRun(Once.class, "distributed-lock.ttl=3s").getBean(LockInspector.class);
		HeldLock lock = inspector.held().stream().filter((held) -> held.key().name().equals("job")).findFirst().get();
		inspector.forceRelease(lock.key(), null, lock.fencingToken());
		await().until(() -> inspector.held().isEmpty());
		assertThat(fire(start(Once.class, "distributed-lock.locks.job.wait-time=10s"), NEXT_NOON))
			.succeedsWithin(TIMEOUT);
		assertThat(this.runs).hasSize(2);
	}

	@Test
	void onlyTheLockOfTheJobCanBeReportedAsALeak() {
		ApplicationContext first = beginLongRun(Once.class, "distributed-lock.leak-detection-threshold=1m");
		DistributedLockProperties properties = first.getBean(DistributedLockProperties.class);
		assertThat(first.getBean(LockInspector.class).held()).map((held) -> held.key().name())
			.filteredOn((name) -> properties.leakDetectionThresholdOf(name).toDays() == 0)
			.containsExactly("job");
	}

	@Test
	void everyInstanceWaitsForItsTurnBeyondTheDefaultWaitTime() {
		beginLongRun(InTurn.class);
		ApplicationContext second = start(InTurn.class, "distributed-lock.wait-time=10ms");
		CompletableFuture<Void> turn = fire(second, NOON);
		await().until(
				() -> second.getBean(LockInspector.class).statistics().stream().anyMatch((name) -> name.refused() > 1));
		endOfFirstRun.countDown();
		assertThat(turn).succeedsWithin(TIMEOUT);
		assertThat(this.runs).hasSize(2);
	}

	@Test
	void waitForATurnEndsWithTheWaitTimeOfTheLockOrWithMaxHold() {
		beginLongRun(InTurn.class);
		for (String limit : List.of("wait-time=10ms", "max-hold=100ms")) {
			ApplicationContext second = start(InTurn.class, "distributed-lock.wait-time=10ms",
					"distributed-lock.locks.job." + limit);
			assertThat(fire(second, NOON)).failsWithin(TIMEOUT).withThrowableThat().withMessageContaining("'job'");
			assertThat(Instances.outcome(second)).isEqualTo(JobOutcome.SKIPPED_AS_BUSY);
		}
	}

	private ApplicationContext beginLongRun(Class<?> job, String... properties) {
		endOfFirstRun = new CountDownLatch(1);
		ApplicationContext first = start(job, properties);
		this.firstRun = fire(first, NOON);
		await().until(() -> this.runs.size() == 1);
		return first;
	}

	private ApplicationContext start(Class<?> job, String... properties) {
		return this.instances.start(List.of(job, ManualScheduler.class), properties);
	}

	private static CompletableFuture<Void> fire(ApplicationContext instance, Instant time) {
		return CompletableFuture.runAsync(() -> instance.getBean(ManualScheduler.class).runAt(time),
				Thread::startVirtualThread);
	}

	static class Once extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "job")
		public void run() throws InterruptedException {
			if (ran("job") == 1) {
				endOfFirstRun.await();
			}
		}

	}

	static class InTurn extends Once {

		@Override
		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "job", runOn = RunOn.EVERY_INSTANCE)
		public void run() throws InterruptedException {
			super.run();
		}

	}

}
