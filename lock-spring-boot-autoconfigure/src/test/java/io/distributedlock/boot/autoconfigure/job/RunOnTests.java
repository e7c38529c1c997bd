package io.distributedlock.boot.autoconfigure.job;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Instant;
import java.util.List;

import io.distributedlock.LockMode;
import io.distributedlock.boot.autoconfigure.job.Instances.Job;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.OnFailure;
import io.distributedlock.spring.RunOn;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

import org.springframework.context.ApplicationContext;
import org.springframework.core.annotation.AliasFor;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

/**
 * Tests the rule that decides which instances run a job.
 */
@Tag("gate")
class RunOnTests {

	private static final String NOON = "cron=" + Instances.AT_NOON;

	private final Instances instances = new Instances();

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "wait=", "wait=0s", "distributed-lock.locks.job.wait-time=20s",
			"distributed-lock.locks.job.wait-time=0s" })
	void cronJobRunsOnceUnlessItsAnnotationWaits(String waitTime) {
		assertThat(runsOnTwoInstances(Undecided.class, NOON, waitTime)).isOne();
	}

	@ParameterizedTest
	@ValueSource(classes = { WaitsAndRunsOnce.class, ReadsOnce.class, Composed.class, OnTheClass.class })
	void oneInstanceRunsATriggerOnce(Class<?> job) {
		assertThat(runsOnTwoInstances(job)).isOne();
	}

	@Test
	void everyInstanceRunsEachTrigger() {
		assertThat(runsOnTwoInstances(Everywhere.class)).isEqualTo(2);
	}

	@ParameterizedTest
	@CsvSource({ NOON + ", wait=30s", "rate=1h, wait=", "delay=PT1H, wait=0s", "rate=3600000, wait=30s" })
	void ambiguousJobIsRejectedWithBothValues(String schedule, String waitTime) {
		assertThat(rejection(Undecided.class, schedule, waitTime)).contains("ambiguous", "runOn = RunOn.ONE_INSTANCE",
				"runOn = RunOn.EVERY_INSTANCE");
	}

	@Test
	void intervalBesideACronExpressionIsAmbiguous() {
		assertThat(rejection(TwoSchedules.class)).contains("ambiguous");
	}

	@ParameterizedTest
	@CsvSource({ "rate=1h, minHold=50m", "delay=1h, keepFor=50m", "rate=1h, distributed-lock.locks.job.min-hold=50m",
			"rate=1h, distributed-lock.locks.job.permits=2", "cron=-, wait=30s",
			"delay=" + Long.MAX_VALUE + ", wait=" })
	void jobWithAPeriodOrSeveralPermitsOrWithoutRepetitionStarts(String schedule, String setting) {
		assertThatNoException().isThrownBy(() -> this.instances.start(List.of(Undecided.class), schedule, setting));
	}

	@Test
	void oneTimeTaskStartsOnlyWithoutOneInstance() {
		assertThatNoException().isThrownBy(() -> this.instances.start(List.of(OneTime.class)));
		assertThat(rejection(OneTimeOnOneInstance.class)).contains("fires only once", "keepFor");
	}

	@ParameterizedTest
	@ValueSource(classes = { Unscheduled.class, UnscheduledClass.class })
	void runOnWithoutAScheduleIsRejected(Class<?> bean) {
		assertThat(rejection(bean)).contains("has no @Scheduled", "minHold");
	}

	@Test
	void differentValuesAreRejected() {
		assertThat(rejection(Contradictory.class)).contains("different values of runOn");
	}

	@Test
	void periodThatExcludesTheOtherInstancesContradictsEveryInstance() {
		assertThat(rejection(Everywhere.class, "wait=0s", "minHold=1m")).contains("not every instance");
		assertThatNoException().isThrownBy(() -> start(Everywhere.class, "wait=30s", "minHold=1s"));
	}

	@Test
	void zeroWaitContradictsEveryInstance() {
		assertThat(rejection(Everywhere.class, "wait=0s")).contains("would not run the job", "Remove the waitTime");
		assertThat(rejection(Undecided.class, "rate=1h", "wait=0s")).contains("EVERY_INSTANCE and remove the waitTime");
		assertThatNoException()
			.isThrownBy(() -> start(Everywhere.class, "wait=0s", "distributed-lock.locks.job.permits=9"));
	}

	@Test
	void secondScheduleThatOneInstanceCannotRunOnceIsRejected() {
		assertThat(rejection(RateAndAnother.class, "rate=1h")).contains("same interval");
		assertThat(rejection(RateAndAnother.class, "rate=")).contains("fires only once", "separate method");
		assertThatNoException().isThrownBy(() -> this.instances.start(List.of(RateAndAnother.class), "rate=2h"));
	}

	@Test
	void reactiveIntervalIsRejectedWithItsPeriod() {
		assertThat(rejection(Reactive.class)).contains("only a synchronous method", "minHold = \"9m\"");
		assertThatNoException().isThrownBy(() -> start(ReactiveEverywhere.class));
	}

	private int runsOnTwoInstances(Class<?> job, String... properties) {
		for (int i = 0; i < 2; i++) {
			start(job, properties).getBean(ManualScheduler.class).runAt(Instant.parse("2030-06-03T12:00:00Z"));
		}
		return this.instances.runs.names().size();
	}

	private String rejection(Class<?> job, String... properties) {
		return Instances.rejection(() -> start(job, properties));
	}

	private ApplicationContext start(Class<?> job, String... properties) {
		return this.instances.start(List.of(job, ManualScheduler.class), properties);
	}

	static class Undecided extends Job {

		@Scheduled(cron = "${cron:}", zone = "UTC", fixedRateString = "${rate:}", fixedDelayString = "${delay:}")
		@DistributedLock(name = "job", waitTime = "${wait:}", minHold = "${minHold:}", keepFor = "${keepFor:}",
				onFailure = OnFailure.SKIP)
		public void run() {
			ran("job");
		}

	}

	static class WaitsAndRunsOnce extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "job", waitTime = "30s", runOn = RunOn.ONE_INSTANCE)
		public void run() {
			ran("job");
		}

	}

	static class ReadsOnce extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "job", mode = LockMode.READ, runOn = RunOn.ONE_INSTANCE)
		public void run() {
			ran("job");
		}

	}

	@Retention(RetentionPolicy.RUNTIME)
	@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
	@DistributedLock(name = "job", waitTime = "30s")
	@interface Daily {

		@AliasFor(annotation = DistributedLock.class)
		RunOn runOn();

	}

	static class Composed extends Job {

		@Daily(runOn = RunOn.ONE_INSTANCE)
		public void run() {
			ran("job");
		}

	}

	@DistributedLock(name = "job", waitTime = "30s", runOn = RunOn.ONE_INSTANCE)
	static class OnTheClass extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		public void run() {
			ran("job");
		}

		public void repair() {
		}

	}

	static class Everywhere extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "job", waitTime = "${wait:}", minHold = "${minHold:}", runOn = RunOn.EVERY_INSTANCE)
		public void run() {
			ran("job");
		}

	}

	static class TwoSchedules {

		@Scheduled(cron = Instances.AT_NOON)
		@Scheduled(fixedDelay = 3_600_000)
		@DistributedLock(name = "job")
		public void run() {
		}

	}

	static class RateAndAnother {

		@Scheduled(fixedRateString = "1h", initialDelayString = "1h")
		@Scheduled(fixedRateString = "${rate}", initialDelayString = "90m")
		@DistributedLock(name = "job", runOn = RunOn.ONE_INSTANCE)
		public void run() {
		}

	}

	static class OneTime {

		@Scheduled(initialDelayString = "1h")
		@DistributedLock(name = "job", waitTime = "30s")
		public void run() {
		}

	}

	static class OneTimeOnOneInstance {

		@Scheduled(initialDelayString = "1h")
		@DistributedLock(name = "job", runOn = RunOn.ONE_INSTANCE)
		public void run() {
		}

	}

	static class Unscheduled {

		@DistributedLock(name = "job", runOn = RunOn.EVERY_INSTANCE)
		public void run() {
		}

	}

	@DistributedLock(name = "job", runOn = RunOn.ONE_INSTANCE)
	static class UnscheduledClass {

		public void run() {
		}

	}

	static class Contradictory {

		@Scheduled(cron = Instances.AT_NOON)
		@DistributedLock(name = "one", runOn = RunOn.ONE_INSTANCE)
		@DistributedLock(name = "other", runOn = RunOn.EVERY_INSTANCE)
		public void run() {
		}

	}

	static class Reactive {

		@Scheduled(fixedRateString = "10m")
		@DistributedLock(name = "job", runOn = RunOn.ONE_INSTANCE)
		public Mono<Void> run() {
			return Mono.empty();
		}

	}

	static class ReactiveEverywhere {

		@Scheduled(cron = Instances.AT_NOON)
		@DistributedLock(name = "job", runOn = RunOn.EVERY_INSTANCE)
		public Mono<Void> run() {
			return Mono.empty();
		}

	}

}
