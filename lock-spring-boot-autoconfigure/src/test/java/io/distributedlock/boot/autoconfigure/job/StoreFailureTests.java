package io.distributedlock.boot.autoconfigure.job;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockInspector;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.job.OncePerTriggerTests.Invoices;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.spring.job.JobOutcome;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests a trigger during failures of the store.
 */
@Tag("gate")
class StoreFailureTests {

	private static final StoreException FAILURE = StoreFailures.outcomeUnknownRetryable("The connection broke", null);

	private static final String NO_WAIT = "distributed-lock.wait-time=0s";

	private final Instances instances = new Instances();

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@Test
	void lostReplyToTheClaimIsRetriedAndDoesNotSkipTheTrigger() {
		ApplicationContext instance = start("distributed-lock.wait-time=20s");
		instance.getBean(FaultyLockStore.class).next(CommandKind.ACQUIRE, Fault.failAfter(FAILURE));
		fire(instance);
		assertThat(this.instances.runs.names()).hasSize(1);
	}

	@Test
	void markerSurvivesAnInstanceThatCannotReleaseIt() {
		ApplicationContext instance = start(NO_WAIT, "distributed-lock.shutdown.timeout=0s");
		instance.getBean(FaultyLockStore.class)
			.otherwise((kind) -> (kind == CommandKind.ACQUIRE) ? Fault.none() : Fault.failBefore(FAILURE));
		fire(instance);
		this.instances.advanceServerClock(Duration.ofMinutes(2));
		fire(start());
		instance.getBean(FaultyLockStore.class).heal();
		assertThat(this.instances.runs.names()).hasSize(1);
	}

	@Test
	void outageBeyondHalfTheIntervalIsReportedAndTheJobDoesNotRun() {
		ApplicationContext instance = startDuringOutage("cron=* * * * * *");
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> fire(instance));
		assertThat(this.instances.runs.names()).isEmpty();
		assertThat(Instances.outcome(instance)).isEqualTo(JobOutcome.FAILED);
	}

	@Test
	void dailyJobRunsAfterAnOutageThatOutlastsItsWaitTime() {
		ApplicationContext instance = startDuringOutage(NO_WAIT);
		CompletableFuture<Void> trigger = fireUntilRetried(instance);
		instance.getBean(FaultyLockStore.class).heal();
		assertThat(trigger).succeedsWithin(Duration.ofSeconds(20));
		assertThat(this.instances.runs.names()).hasSize(1);
	}

	@Test
	void outageBetweenTheClaimAndTheLockDoesNotLoseTheTrigger() {
		ApplicationContext instance = start(NO_WAIT);
		instance.getBean(FaultyLockStore.class)
			.otherwise((kind) -> (kind == CommandKind.ACQUIRE && hasClaimed(instance)) ? Fault.failBefore(FAILURE)
					: Fault.none());
		CompletableFuture<Void> trigger = fireUntilRetried(instance);
		instance.getBean(FaultyLockStore.class).heal();
		assertThat(trigger).succeedsWithin(Duration.ofSeconds(20));
		assertThat(this.instances.runs.names()).hasSize(1);
	}

	@Test
	void shutdownEndsTheRetries() {
		ApplicationContext instance = startDuringOutage(NO_WAIT, "distributed-lock.shutdown.timeout=0s");
		CompletableFuture<Void> trigger = fireUntilRetried(instance);
		((ConfigurableApplicationContext) instance).close();
		assertThat(trigger).failsWithin(Duration.ofSeconds(20));
		assertThat(this.instances.runs.names()).isEmpty();
	}

	@Test
	void jobWithLocalLocksRunsDuringAnOutage() {
		fire(startDuringOutage(NO_WAIT, "distributed-lock.locks.invoices.on-outage=local"));
		assertThat(this.instances.runs.names()).hasSize(1);
	}

	private static boolean hasClaimed(ApplicationContext instance) {
		return instance.getBean(LockInspector.class)
			.held()
			.stream()
			.anyMatch((held) -> held.key().id().endsWith(":run"));
	}

	private static CompletableFuture<Void> fireUntilRetried(ApplicationContext instance) {
		CompletableFuture<Void> trigger = CompletableFuture.runAsync(() -> fire(instance), Thread::startVirtualThread);
		LockInspector inspector = instance.getBean(LockInspector.class);
		await().until(() -> inspector.statistics().stream().anyMatch((name) -> name.failed() >= 3));
		return trigger;
	}

	private ApplicationContext startDuringOutage(String... properties) {
		ApplicationContext instance = start(properties);
		instance.getBean(FaultyLockStore.class)
			.otherwise((kind) -> (kind == CommandKind.ACQUIRE) ? Fault.failBefore(FAILURE) : Fault.none());
		return instance;
	}

	private ApplicationContext start(String... properties) {
		return this.instances.start(List.of(Invoices.class, ManualScheduler.class), properties);
	}

	private static void fire(ApplicationContext instance) {
		instance.getBean(ManualScheduler.class).runAt(Instant.parse("2030-06-03T12:00:00Z"));
	}

}
