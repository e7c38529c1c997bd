package io.distributedlock.boot.autoconfigure.job;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;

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
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.IntervalTask;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.support.CronTrigger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

/**
 * Tests the cron jobs that fail startup, and the remedies in the messages.
 */
@Tag("all")
class RejectedJobTests {

	private final Instances instances = new Instances();

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@Test
	void asynchronousJobIsRejectedWithItsAttributes() {
		assertThat(Instances.rejection(() -> start(Reactive.class))).contains("only a synchronous method",
				"waitTime = \"0s\", minHold = \"54m\", onFailure = OnFailure.SKIP", "RunOn.EVERY_INSTANCE");
	}

	@Test
	void attributesForAnAsynchronousJobRunItOnce() {
		start(CorrectedReactive.class).getBean(CorrectedReactive.class).run().block();
		start(CorrectedReactive.class).getBean(CorrectedReactive.class).run().block();
		assertThat(this.instances.runs.names()).hasSize(1);
	}

	@Test
	void laterBeanIsRejectedBeforeItIsScheduled() {
		ApplicationContext instance = start(HiddenJob.class);
		assertThat(Instances.rejection(() -> instance.getBean("job"))).contains("only a synchronous method");
		assertThat(instance.getBean(ManualScheduler.class).tasks()).isEmpty();
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			0 0 2 * * *      | keepFor | 36h | 12h  | zone=UTC
			0 0 2 * * *      | keepFor | 24h | 12h  | key=#root.methodName + 'x'
			0 0 2 * * *      | minHold | 25h | 12h  | zone=UTC
			0 0,5,10 2 * * * | keepFor | 36h | 12h  | zone=UTC
			0 0 2 * * MON    | keepFor | 8d  | 84h  | zone=UTC
			0 0 6 * * *      | keepFor | 23h | 690m | zone=Europe/Berlin
			""")
	void periodThatSkipsTheNextDayIsRejected(String cron, String attribute, String period, String remedy, String more) {
		assertThat(Instances
			.rejection(() -> start(Configurable.class, "cron=" + cron, "wait=0s", attribute + "=" + period, more)))
			.contains("would skip the run", "Set " + attribute + " = \"" + remedy + "\"");
		assertThatNoException()
			.isThrownBy(() -> start(Configurable.class, "cron=" + cron, "wait=0s", attribute + "=" + remedy, more));
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			0 0,5,10 2 * * * | 20h | zone=UTC
			0 0 2,14 * * *   | 20h | zone=UTC
			0 * * * * *      | 24h | zone=UTC
			0 0 2 * * MON    | 36h | zone=UTC
			0 0 2 * * *      | 36h | key=T(java.time.LocalDate).now()
			-                | 36h | zone=UTC
			""")
	void retryScheduleOrChangingKeyStarts(String cron, String keepFor, String more) {
		assertThatNoException()
			.isThrownBy(() -> start(Configurable.class, "cron=" + cron, "wait=0s", "keepFor=" + keepFor, more));
	}

	@ParameterizedTest
	@ValueSource(strings = { "minHold=2s", "keepFor=3s", "distributed-lock.locks.job.min-hold=2s" })
	void inheritedWaitTimeThatOutlastsThePeriodIsRejected(String period) {
		assertThat(Instances.rejection(() -> start(Configurable.class, period))).contains("inherits a waitTime of 3s",
				"Set waitTime = \"0s\"");
		assertThatNoException().isThrownBy(() -> start(Configurable.class, period, "wait=0s"));
	}

	@ParameterizedTest
	@CsvSource({ "minHold=4m, wait=", "minHold=2s, wait=30s" })
	void shorterOrExplicitWaitTimeStarts(String period, String waitTime) {
		assertThatNoException().isThrownBy(() -> start(Configurable.class, period, waitTime));
	}

	@Test
	void missingParameterIsNotReplacedByAConstantKey() {
		assertThat(Instances.rejection(() -> start(Configurable.class, "key=#day", "wait=0s", "keepFor=36h")))
			.contains("remove the expression", "once per trigger")
			.doesNotContain("#root");
	}

	@Test
	void wrappedTaskMustKeepItsDescription() {
		assertThat(Instances.rejection(() -> start(WrappingConfigurer.class)))
			.contains("has replaced or removed its task", "toString()");
		for (int i = 0; i < 2; i++) {
			start(WrappingConfigurer.class, "described=true").getBean(ManualScheduler.class)
				.runAt(Instant.parse("2030-06-03T12:00:00Z"));
		}
		assertThat(this.instances.runs.names()).hasSize(1);
	}

	@Test
	void wrappedIntervalTaskMustKeepItsDescription() {
		assertThat(Instances.rejection(() -> start(WrappedInterval.class)))
			.contains("has replaced or removed its task");
	}

	@Test
	void replacedTriggerMustBeACronTrigger() {
		assertThat(Instances.rejection(() -> start(ReschedulingConfigurer.class))).contains("Use a CronTrigger");
		for (int i = 0; i < 2; i++) {
			start(ReschedulingConfigurer.class, "plain=true").getBean(ManualScheduler.class)
				.runAt(Instant.parse("2030-06-03T12:00:00Z"));
		}
		assertThat(this.instances.runs.names()).hasSize(1);
	}

	private ApplicationContext start(Class<?> job, String... properties) {
		return this.instances.start(List.of(job, ManualScheduler.class), properties);
	}

	static class ReschedulingConfigurer extends Job implements SchedulingConfigurer {

		private final boolean plain;

		ReschedulingConfigurer(Environment environment) {
			this.plain = environment.containsProperty("plain");
		}

		@Scheduled(cron = "0 0 3 * * *")
		@DistributedLock(name = "job")
		public void run() {
			ran("job");
		}

		@Override
		public void configureTasks(ScheduledTaskRegistrar registrar) {
			CronTrigger noon = new CronTrigger(Instances.AT_NOON, ZoneOffset.UTC);
			registrar.addTriggerTask(registrar.getCronTaskList().get(0).getRunnable(),
					this.plain ? noon : noon::nextExecution);
			registrar.setCronTasksList(new ArrayList<>());
		}

	}

	static class Reactive {

		@Scheduled(cron = Instances.AT_NOON)
		@DistributedLock(name = "job")
		public Mono<Void> run() {
			return Mono.empty();
		}

	}

	static class CorrectedReactive extends Job {

		@Scheduled(cron = Instances.AT_NOON)
		@DistributedLock(name = "job", waitTime = "0s", minHold = "54m", onFailure = OnFailure.SKIP)
		public Mono<Integer> run() {
			return Mono.fromSupplier(() -> ran("reactive"));
		}

	}

	static class HiddenJob {

		@Bean
		@Lazy
		static Object job() {
			return new Reactive();
		}

	}

	static class Configurable {

		@Scheduled(cron = "${cron:" + Instances.AT_NOON + "}", zone = "${zone:UTC}")
		@DistributedLock(name = "job", key = "${key:all}", waitTime = "${wait:}", minHold = "${minHold:}",
				maxHold = "2d", keepFor = "${keepFor:}", onFailure = OnFailure.SKIP)
		public void run() {
		}

	}

	static class WrappingConfigurer extends Job implements SchedulingConfigurer {

		private final boolean described;

		WrappingConfigurer(Environment environment) {
			this.described = environment.containsProperty("described");
		}

		@Override
		public void configureTasks(ScheduledTaskRegistrar registrar) {
			CronTask task = registrar.getCronTaskList().get(0);
			Runnable wrapper = new Wrapper(task.getRunnable(), this.described ? task.toString() : "wrapper");
			registrar.setCronTasksList(List.of(new CronTask(wrapper, (CronTrigger) task.getTrigger())));
		}

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "job")
		public void run() {
			ran("wrapped");
		}

	}

	static class WrappedInterval implements SchedulingConfigurer {

		@Override
		public void configureTasks(ScheduledTaskRegistrar registrar) {
			Runnable wrapper = new Wrapper(registrar.getFixedRateTaskList().getFirst().getRunnable(), "wrapper");
			registrar.setFixedRateTasksList(List.of(new IntervalTask(wrapper, Duration.ofHours(1))));
		}

		@Scheduled(fixedRateString = "1h")
		@DistributedLock(name = "job", runOn = RunOn.ONE_INSTANCE)
		public void run() {
		}

	}

	record Wrapper(Runnable task, String description) implements Runnable {

		@Override
		public void run() {
			this.task.run();
		}

		@Override
		public String toString() {
			return this.description;
		}

	}

}
