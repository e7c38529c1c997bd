package io.distributedlock.boot.autoconfigure.job;

import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.job.Instances.Job;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.OnFailure;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.context.ApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.support.CronTrigger;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the attributes that the migration guide gives for each shape of a ShedLock job.
 */
@Tag("all")
class ShedLockShapesTests {

	private static final Instant NOON = Instant.parse("2030-06-03T12:00:00Z");

	private final Instances instances = new Instances();

	private final List<String> runs = this.instances.runs.names();

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@ParameterizedTest
	@ValueSource(classes = { OtherBean.class, InCode.class })
	void scheduleOutsideTheLockedMethodRunsOnce(Class<?> schedule) {
		for (int i = 0; i < 2; i++) {
			this.instances.start(List.of(Report.class, schedule, ManualScheduler.class))
				.getBean(ManualScheduler.class)
				.runAt(NOON);
		}
		assertThat(this.runs).hasSize(1);
	}

	@Test
	void jobThatAlsoRunsAtStartupStartsDuringAnotherRunAndRunsEachTriggerOnce() {
		ApplicationContext first = this.instances.start(List.of(AlsoAtStartup.class, ManualScheduler.class));
		Lease running = first.getBean(LockTemplate.class)
			.acquire(LockRequest.of("report").withOwner(LockOwner.create("run")));
		ApplicationContext second = this.instances.start(List.of(AlsoAtStartup.class, ManualScheduler.class));
		running.close();
		assertThat(this.runs).hasSize(1);
		first.getBean(ManualScheduler.class).runAt(NOON);
		second.getBean(ManualScheduler.class).runAt(NOON);
		assertThat(this.runs).hasSize(2);
	}

	static class Report extends Job {

		@DistributedLock(name = "report", waitTime = "0s", minHold = "30s", onFailure = OnFailure.SKIP)
		public void create() {
			ran("report");
		}

	}

	record OtherBean(Report report) {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		public void run() {
			this.report.create();
		}

	}

	record InCode(Report report) implements SchedulingConfigurer {

		@Override
		public void configureTasks(ScheduledTaskRegistrar registrar) {
			registrar.addTriggerTask(this.report::create, new CronTrigger(Instances.AT_NOON, ZoneOffset.UTC));
		}

	}

	static class AlsoAtStartup extends Job {

		@EventListener(ContextRefreshedEvent.class)
		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "report", waitTime = "0s", onFailure = OnFailure.SKIP)
		public void create() {
			ran("report");
		}

	}

}
