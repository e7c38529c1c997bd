package io.distributedlock.boot.autoconfigure.job;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import io.distributedlock.LockInspector;
import io.distributedlock.boot.autoconfigure.job.Instances.Job;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.RunOn;
import io.distributedlock.spring.job.JobOutcome;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests jobs with a fixed rate or delay on Spring's schedulers. The exact timing is
 * tested in virtual time, in {@code IntervalClaimTests}.
 */
@Tag("gate")
class IntervalJobTests {

	private static final int INTERVAL_MILLIS = 100;

	private static final List<Run> times = new CopyOnWriteArrayList<>();

	private final Instances instances = new Instances();

	private final List<String> runs = this.instances.runs.names();

	@BeforeEach
	void clear() {
		times.clear();
	}

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void fixedRateRunsOncePerIntervalAndSurvivesAnInstance(boolean virtualThreads) {
		List<ConfigurableApplicationContext> all = startThree(Rate.class, virtualThreads);
		long start = System.nanoTime();
		int before = this.runs.size();
		await().until(() -> this.runs.size() >= before + 12);
		long intervals = Duration.ofNanos(System.nanoTime() - start).toMillis() / INTERVAL_MILLIS;
		assertThat((long) this.runs.size() - before).isLessThanOrEqualTo(intervals * 3 / 2);
		assertTakeover(all);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void fixedDelaySeparatesTheRunsOfAllInstances(boolean virtualThreads) {
		List<ConfigurableApplicationContext> all = startThree(Delay.class, virtualThreads);
		int before = this.runs.size();
		await().until(() -> this.runs.size() >= before + 6);
		assertTakeover(all);
		for (int i = 1; i < times.size(); i++) {
			assertThat(Duration.ofNanos(times.get(i).start() - times.get(i - 1).end()))
				.isGreaterThanOrEqualTo(Duration.ofMillis(INTERVAL_MILLIS - 1));
		}
	}

	@ParameterizedTest
	@ValueSource(classes = { Hourly.class, AsyncHourly.class })
	void instanceThatStartsWithinTheIntervalSkipsWithoutARejection(Class<?> job) {
		ConfigurableApplicationContext first = this.instances.start(List.of(job));
		await().until(() -> this.runs.size() == 1);
		ConfigurableApplicationContext second = this.instances.start(List.of(job));
		await().until(() -> Instances.outcome(second) == JobOutcome.RAN_ELSEWHERE);
		assertThat(Instances.outcome(first)).isEqualTo(JobOutcome.RAN_HERE);
		assertThat(second.getBean(LockInspector.class).statistics()).allMatch((name) -> name.refused() == 0);
		second.getBean(Hourly.class).run();
		await("direct call").until(() -> this.runs.size() == 2);
	}

	@Test
	void shorterIntervalOfANewVersionIsNotBlocked() {
		this.instances.start(List.of(Hourly.class));
		await().until(() -> this.runs.size() == 1);
		this.instances.start(List.of(Hourly.class), "rate=50ms");
		await().until(() -> this.runs.size() >= 3);
	}

	@Test
	void everyInstanceRunsAnIntervalJobThatSaysSo() {
		this.instances.start(List.of(Everywhere.class));
		this.instances.start(List.of(Everywhere.class));
		await().until(() -> this.runs.size() == 2);
	}

	@Test
	void secondObjectOfABeanIsNotSkippedSilently() {
		ConfigurableApplicationContext instance = this.instances.start(List.of(Prototypes.class), "rate=3650d");
		instance.getBean(Hourly.class);
		await().until(() -> this.runs.size() == 1);
		instance.getBean(Hourly.class);
		await().until(() -> Instances.outcome(instance) == JobOutcome.FAILED);
	}

	private List<ConfigurableApplicationContext> startThree(Class<?> job, boolean virtualThreads) {
		return Stream.of("0", "1", "2")
			.<ConfigurableApplicationContext>map((name) -> this.instances.start(List.of(job), "instance=" + name,
					"spring.threads.virtual.enabled=" + virtualThreads))
			.toList();
	}

	private void assertTakeover(List<ConfigurableApplicationContext> all) {
		all.get(Integer.parseInt(this.runs.getLast())).close();
		int before = this.runs.size();
		await().until(() -> this.runs.size() >= before + 3);
	}

	record Run(long start, long end) {
	}

	static class Rate extends Job {

		@Scheduled(fixedRate = INTERVAL_MILLIS)
		@DistributedLock(name = "job", runOn = RunOn.ONE_INSTANCE)
		public void run() {
			ran(instance());
		}

	}

	static class Delay extends Job {

		@Scheduled(fixedDelay = INTERVAL_MILLIS, initialDelay = 10)
		@DistributedLock(name = "job", runOn = RunOn.ONE_INSTANCE)
		public void run() throws InterruptedException {
			long start = System.nanoTime();
			// The run is long enough to distinguish a delay from a rate.
			Thread.sleep(INTERVAL_MILLIS / 2);
			times.add(new Run(start, System.nanoTime()));
			ran(instance());
		}

	}

	static class Hourly extends Job {

		@Scheduled(fixedRateString = "${rate:1h}")
		@DistributedLock(name = "job", runOn = RunOn.ONE_INSTANCE)
		public void run() {
			ran("hourly");
		}

	}

	@EnableAsync(proxyTargetClass = true)
	static class AsyncHourly extends Hourly {

		@Async
		@Override
		@Scheduled(fixedDelay = 1, timeUnit = TimeUnit.HOURS)
		public void run() {
			ran("async");
		}

	}

	static class Everywhere extends Job {

		@Scheduled(fixedRateString = "1h")
		@DistributedLock(name = "job", runOn = RunOn.EVERY_INSTANCE)
		public void run() {
			ran("everywhere");
		}

	}

	static class Prototypes {

		@Bean
		@Scope("prototype")
		static Hourly hourly() {
			return new Hourly();
		}

	}

}
