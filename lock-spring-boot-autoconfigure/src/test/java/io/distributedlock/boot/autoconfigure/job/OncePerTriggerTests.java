package io.distributedlock.boot.autoconfigure.job;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockInspector;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.JobDescriptor;
import io.distributedlock.boot.autoconfigure.job.Instances.Job;
import io.distributedlock.boot.autoconfigure.job.archive.ArchiveApplication;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.job.JobOutcome;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.test.util.ReflectionTestUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/**
 * Tests which instance runs a trigger, in virtual time.
 */
@Tag("gate")
class OncePerTriggerTests {

	private static final Instant NOON = Instant.parse("2030-06-03T12:00:00Z");

	private static final Instant NEXT_NOON = NOON.plus(Duration.ofDays(1));

	private final Instances instances = new Instances();

	private final List<String> runs = this.instances.runs.names();

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@Test
	void lateInstanceSkipsWithoutARejectionAndRunsTheNextTrigger() {
		ApplicationContext first = start(Invoices.class);
		ApplicationContext second = start(Invoices.class);
		runAt(NOON, first);
		this.instances.advanceServerClock(Duration.ofHours(23));
		runAt(NOON.plus(Duration.ofHours(23)), second);
		assertThat(this.runs).containsExactly("[invoices]");
		assertThat(second.getBean(LockInspector.class).statistics()).allMatch((name) -> name.refused() == 0);
		runAt(NEXT_NOON, second, first);
		assertThat(this.runs).hasSize(2);
	}

	@Test
	void markerCoversASlowClockAndThenExpires() {
		ApplicationContext fast = start(Invoices.class, "cron=* * * * * *");
		ApplicationContext slow = start(Invoices.class, "cron=* * * * * *");
		runAt(NOON, fast);
		this.instances.advanceServerClock(Duration.ofSeconds(270));
		runAt(NOON, slow);
		assertThat(this.runs).hasSize(1);
		this.instances.advanceServerClock(Duration.ofSeconds(35));
		runAt(NOON, start(Invoices.class, "cron=* * * * * *"));
		assertThat(this.runs).hasSize(2);
	}

	@Test
	void instanceThatIsLateBySeveralTriggersClaimsOnlyTheLatest() {
		ApplicationContext punctual = start(Invoices.class);
		ApplicationContext late = start(Invoices.class);
		runAt(NOON, punctual);
		this.instances.advanceServerClock(Duration.ofHours(25));
		runAt(NEXT_NOON, punctual, late);
		assertThat(this.runs).hasSize(2);
	}

	@Test
	void runThatStartsEarlyClaimsItsPlannedTrigger() {
		start(Invoices.class).getBean(ManualScheduler.class).runEarly();
		runAt(NOON, start(Invoices.class));
		assertThat(this.runs).hasSize(1);
	}

	@Test
	void failedRunIsReportedAndNotRepeated() {
		ApplicationContext first = start(Failing.class);
		assertThatIllegalStateException().isThrownBy(() -> runAt(NOON, first));
		assertThat(Instances.outcome(first)).isEqualTo(JobOutcome.FAILED);
		runAt(NOON, start(Failing.class));
		assertThat(this.runs).hasSize(1);
	}

	@Test
	void triggerThatFailsInItsKeyIsReported() {
		ApplicationContext instance = start(Prototypes.class);
		instance.getBean(Regional.class, new Object[] { null });
		assertThatRuntimeException().isThrownBy(() -> runAt(NOON, instance))
			.withMessageContaining("#root.target.region");
		assertThat(Instances.outcome(instance)).isEqualTo(JobOutcome.FAILED);
	}

	@Test
	void directCallRunsUnderTheOrdinaryLock() {
		ApplicationContext instance = start(Invoices.class);
		runAt(NOON, instance);
		instance.getBean(Invoices.class).send();
		assertThat(this.runs).containsExactly("[invoices]", "[invoices]");
	}

	@Test
	void busyLockIsReportedAndLeavesTheTriggerToALateInstance() {
		ApplicationContext first = start(Invoices.class, "distributed-lock.wait-time=0s");
		Lease other = first.getBean(LockTemplate.class)
			.acquire(LockRequest.of("invoices").withOwner(LockOwner.create("other")));
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> runAt(NOON, first))
			.withMessageContaining("'invoices'");
		assertThat(Instances.outcome(first)).isEqualTo(JobOutcome.SKIPPED_AS_BUSY);
		other.close();
		runAt(NOON, start(Invoices.class));
		assertThat(this.runs).hasSize(1);
	}

	@Test
	void reorderedLocksDoNotRepeatATrigger() {
		runAt(NOON, start(TwoLocks.class), start(ReorderedLocks.class));
		assertThat(this.runs).hasSize(1);
	}

	@ParameterizedTest
	@CsvSource({ "0 0/10 * * * *, UTC", "0 0 14 * * *, Europe/Berlin" })
	void newExpressionOrZoneDoesNotRepeatACommonTrigger(String cron, String zone) {
		runAt(NOON, start(Invoices.class), start(Invoices.class, "cron=" + cron, "zone=" + zone));
		assertThat(this.runs).hasSize(1);
	}

	@Test
	void classesWithTheSameSimpleNameInTwoApplicationsEachRunOnce() {
		Class<?> archived = io.distributedlock.boot.autoconfigure.job.archive.CleanupJob.class;
		List<ApplicationContext> all = List.of(start(CleanupJob.class, "spring.application.name=orders"),
				start(archived, "spring.application.name=archive"), start(archived, "spring.application.name=archive"));
		all.forEach((instance) -> runAt(NOON, instance));
		assertThat(all).map(Instances::outcome)
			.containsExactly(JobOutcome.RAN_HERE, JobOutcome.RAN_HERE, JobOutcome.RAN_ELSEWHERE);
	}

	@Test
	void renamedBeanAndMethodDoNotRepeatATrigger() {
		runAt(NOON, start(Invoices.class), start(Renamed.class));
		assertThat(this.runs).hasSize(1);
	}

	@Test
	void jobsThatShareALockEachRunOnce() {
		runAt(NOON, start(SharedLock.class), start(SharedLock.class));
		assertThat(this.runs).containsExactlyInAnyOrder("import", "export", "hourly", "[invoices]", "[invoices]");
	}

	@Test
	void jobRunsOnceIfOnlyOneInstanceHasAnotherJobWithItsLockAndSchedule() {
		ApplicationContext both = this.instances.start(List.of(Invoices.class, Renamed.class, ManualScheduler.class));
		ApplicationContext one = start(Invoices.class);
		runAt(NOON, both, one);
		runAt(NEXT_NOON, one, both);
		assertThat(this.runs).containsExactlyInAnyOrder("[invoices]", "renamed", "[invoices]", "renamed");
	}

	@Test
	void differentJobsOfTwoApplicationsBothRunAndTheSameJobRunsOnce() {
		runAt(NOON, start(Invoices.class, "spring.application.name=web"),
				start(Invoices.class, "spring.application.name=worker"),
				start(Renamed.class, "spring.application.name=archive"));
		assertThat(this.runs).containsExactly("[invoices]", "renamed");
	}

	@Test
	void differentJobsOfTwoApplicationsWithoutANameBothRun() {
		ApplicationContext archive = this.instances.start(
				List.of(ArchiveApplication.class, Renamed.class, ManualScheduler.class),
				"spring.boot.enableautoconfiguration=false");
		runAt(NOON, start(Invoices.class), archive);
		assertThat(this.runs).containsExactly("[invoices]", "renamed");
	}

	@Test
	void secondObjectOfABeanFailsUnlessItHasAnotherKey() {
		ApplicationContext shared = start(Prototypes.class);
		List<Regional> objects = List.of(shared.getBean(Regional.class, "eu"), shared.getBean(Regional.class, "us"));
		runAt(NOON, shared);
		assertThat(this.runs).containsExactlyElementsOf(objects.stream().map(Regional::getRegion).toList());
		shared.getBean(Regional.class, "eu");
		assertThatIllegalStateException().isThrownBy(() -> runAt(NEXT_NOON, shared))
			.withMessageContaining("key = \"#root.target.region\"");
	}

	@Test
	void configurerOfTheApplicationRemainsUniqueByType() {
		assertThat(start(Configurer.class).getBean(SchedulingConfigurer.class)).isInstanceOf(Configurer.class);
	}

	@Test
	void instanceThatIsShuttingDownLeavesTheTriggerToAnother() {
		ConfigurableApplicationContext closing = this.instances.start(List.of(Invoices.class, ManualScheduler.class));
		closing.addApplicationListener((ApplicationListener<ContextClosedEvent>) (_) -> runAt(NOON, closing));
		closing.close();
		assertThat(this.runs).isEmpty();
		runAt(NOON, start(Invoices.class));
		assertThat(this.runs).hasSize(1);
	}

	@ParameterizedTest
	@ValueSource(strings = { "distributed-lock.min-hold=10ms", "spring.aop.proxy-target-class=false" })
	void ruleAppliesWithApplicationWideSettings(String property) {
		runAt(NOON, start(WithInterface.class, property), start(WithInterface.class, property));
		assertThat(this.runs).hasSize(1);
	}

	@Test
	void beanThatIsCreatedAfterStartupRunsOnce() {
		List<ApplicationContext> both = List.of(start(LazyJob.class), start(LazyJob.class));
		both.forEach((instance) -> instance.getBean(Invoices.class));
		both.forEach((instance) -> runAt(NOON, instance));
		assertThat(this.runs).hasSize(1);
	}

	@ParameterizedTest
	@CsvSource({ "0 30 2 * * *, 2030-10-26T12:00:00Z", "0 30 * * * *, 2030-10-26T23:00:00Z",
			"0 30 2 * * *, 2030-03-30T12:00:00Z", "0 30 * * * *, 2030-03-30T23:00:00Z" })
	void eachTriggerOfAZoneRunsOnceWhenDaylightSavingTimeChanges(String cron, Instant start) {
		String[] properties = { "cron=" + cron, "zone=Europe/Berlin", "start=" + start };
		ApplicationContext first = start(Invoices.class, properties);
		ApplicationContext second = start(Invoices.class, properties);
		Instant trigger = start;
		for (int count = 1; count <= 4; count++) {
			trigger = Objects
				.requireNonNull(CronExpression.parse(cron).next(trigger.atZone(ZoneId.of("Europe/Berlin"))))
				.toInstant();
			assertThat(first.getBean(ManualScheduler.class).nextTrigger()).isEqualTo(trigger);
			runAt(trigger, first, second);
			assertThat(this.runs).hasSize(count);
		}
	}

	@Test
	void endpointShowsWhichInstanceRanTheLatestTrigger() {
		String exposure = "management.endpoints.web.exposure.include=locks";
		ApplicationContext first = start(Invoices.class, exposure);
		ApplicationContext second = start(Invoices.class, exposure);
		runAt(NOON, first, second);
		runAt(NEXT_NOON, second, first);
		assertThat(job(first).method()).endsWith("Invoices.send()");
		assertThat(job(first).latestTrigger()).isEqualTo(NEXT_NOON);
		assertThat(job(first).latestRun()).isEqualTo(NOON);
		assertThat(job(second).latestRun()).isEqualTo(NEXT_NOON);
		assertThat(job(first).outcome()).isEqualTo(JobOutcome.RAN_ELSEWHERE);
		assertThat(job(second).outcome()).isEqualTo(JobOutcome.RAN_HERE);
		assertThat(locks(second).rejections()).isEmpty();
	}

	private static JobDescriptor job(ApplicationContext instance) {
		return locks(instance).jobs().get(0);
	}

	// The annotation of the endpoint causes a compiler warning on Spring Boot 3.2.
	private static LocksDescriptor locks(ApplicationContext instance) {
		return Objects.requireNonNull(ReflectionTestUtils.invokeMethod(instance.getBean("locksEndpoint"), "locks", 10));
	}

	private ApplicationContext start(Class<?> job, String... properties) {
		return this.instances.start(List.of(job, ManualScheduler.class), properties);
	}

	private static void runAt(Instant time, ApplicationContext... instances) {
		for (ApplicationContext instance : instances) {
			instance.getBean(ManualScheduler.class).runAt(time);
		}
	}

	static class Invoices extends Job {

		@Scheduled(cron = "${cron:" + Instances.AT_NOON + "}", zone = "${zone:UTC}")
		@DistributedLock(name = "invoices")
		public void send() {
			ran(LockContext.leases().stream().map(Lease::key).toList().toString());
		}

	}

	static class Renamed extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "invoices")
		public int deliver() {
			return ran("renamed");
		}

	}

	static class TwoLocks extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "invoices")
		@DistributedLock(name = "payments")
		public void run() {
			ran("settlement");
		}

	}

	static class ReorderedLocks extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "payments")
		@DistributedLock(name = "invoices")
		public void run() {
			ran("settlement");
		}

	}

	static class Failing extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "failing")
		public void run() {
			throw new IllegalStateException("Run " + ran("failing") + " has failed");
		}

	}

	static class SharedLock extends Job {

		@Bean
		static Invoices domestic() {
			return new Invoices();
		}

		@Bean
		static Invoices foreign() {
			return new Invoices();
		}

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "catalog")
		public void importCatalog() {
			ran("import");
		}

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "catalog")
		public void exportCatalog() {
			ran("export");
		}

		@Scheduled(cron = "@hourly", zone = "UTC")
		@DistributedLock(name = "catalog")
		public void hourly() {
			ran("hourly");
		}

	}

	static class Regional extends Job {

		private final String region;

		Regional(String region) {
			this.region = region;
		}

		public String getRegion() {
			return this.region;
		}

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "regional", key = "#root.target.region")
		public void run() {
			ran(this.region);
		}

	}

	static class Prototypes {

		@Bean
		@Scope("prototype")
		static Regional regional(String region) {
			return new Regional(region);
		}

	}

	static class Configurer implements SchedulingConfigurer {

		@Override
		public void configureTasks(ScheduledTaskRegistrar registrar) {
		}

	}

	interface Report {

		void create();

	}

	static class WithInterface extends Job implements Report {

		@Override
		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "report")
		public void create() {
			ran("report");
		}

	}

	static class LazyJob {

		@Bean
		@Lazy
		static Invoices invoices() {
			return new Invoices();
		}

	}

}
