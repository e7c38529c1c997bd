package io.distributedlock.boot.autoconfigure.job;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.job.Instances.Job;
import io.distributedlock.spring.DistributedLock;
import io.micrometer.observation.ObservationRegistry;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.actuate.scheduling.ScheduledTasksEndpoint;
import org.springframework.boot.task.SimpleAsyncTaskSchedulerCustomizer;
import org.springframework.boot.task.ThreadPoolTaskSchedulerCustomizer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

/**
 * Tests the rule with the schedulers of Spring. Their clock stands just before noon, so
 * each instance fires exactly one trigger.
 */
@Tag("gate")
class SchedulerIntegrationTests {

	private static final Clock BEFORE_NOON = Clock.fixed(Instant.parse("2030-06-03T11:59:59.990Z"), ZoneOffset.UTC);

	private final Instances instances = new Instances();

	private final List<String> runs = this.instances.runs.names();

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@Test
	void defaultSchedulerRunsATriggerOnce() throws InterruptedException {
		fireOnTwoInstances(List.of(Plain.class));
		assertThat(this.runs).singleElement().asString().contains("scheduling-");
	}

	@Test
	void virtualThreadsRunATriggerOnce() throws InterruptedException {
		fireOnTwoInstances(List.of(Plain.class), "spring.threads.virtual.enabled=true");
		assertThat(this.runs).singleElement().asString().startsWith("VirtualThread");
	}

	@Test
	void schedulerThatAConfigurerSetsIsUsed() throws InterruptedException {
		fireOnTwoInstances(List.of(Plain.class, TwoSchedulers.class, Configurer.class));
		assertThat(this.runs).singleElement().asString().contains("special-");
	}

	@Test
	void schedulerThatTheJobNamesIsUsed() throws InterruptedException {
		fireOnTwoInstances(List.of(Qualified.class, TwoSchedulers.class));
		assertThat(this.runs).singleElement().asString().contains("special-");
	}

	@Test
	void triggerFollowsTheCallToAnAsyncExecutor() throws InterruptedException {
		fireOnTwoInstances(List.of(Asynchronous.class));
		assertThat(this.runs).hasSize(1);
	}

	@Test
	void retryAdviceRepeatsAFailedRunOnItsInstance() throws InterruptedException {
		fireOnTwoInstances(List.of(FailingOnce.class));
		assertThat(this.runs).containsExactly("attempt", "attempt");
	}

	@Test
	void jobRunsInsideTheObservationOfItsTask() throws InterruptedException {
		fireOnTwoInstances(List.of(Observed.class));
		assertThat(this.runs).singleElement().asString().contains("tasks.scheduled.execution", "code.function='run'");
	}

	@Test
	void scheduledTasksEndpointShowsTheJobAndItsTaskRunsDirectly() throws InterruptedException {
		ScheduledTaskHolder tasks = fireOnTwoInstances(List.of(Plain.class)).getBean(ScheduledTaskHolder.class);
		assertThat(new ScheduledTasksEndpoint(List.of(tasks)).scheduledTasks().getCron())
			.extracting("expression", "runnable.target")
			.containsExactly(tuple(Instances.AT_NOON, Plain.class.getName() + ".run"));
		tasks.getScheduledTasks().forEach((task) -> task.getTask().getRunnable().run());
		assertThat(this.runs).hasSize(2);
	}

	@Test
	void otherTasksReachTheSchedulerUnchanged() {
		ApplicationContext instance = this.instances.start(List.of(Plain.class, Unlocked.class, ManualScheduler.class));
		assertThat(instance.getBean(ScheduledTaskHolder.class).getScheduledTasks()).map(ScheduledTask::getTask)
			.filteredOn((task) -> instance.getBean(ManualScheduler.class).tasks().contains(task.getRunnable()))
			.singleElement()
			.hasToString(Unlocked.class.getName() + ".run");
	}

	@Test
	void schedulerIsNotWrappedWithoutSuchAJob() {
		ApplicationContext instance = this.instances
			.start(List.of(Unlocked.class, TwoSchedulers.class, Configurer.class));
		assertThat(instance.getBean(Configurer.class).registrar.getScheduler()).isSameAs(instance.getBean("special"));
	}

	private ApplicationContext fireOnTwoInstances(List<Class<?>> beans, String... properties)
			throws InterruptedException {
		fire(beans, properties);
		return fire(beans, properties);
	}

	private ApplicationContext fire(List<Class<?>> beans, String... properties) throws InterruptedException {
		ApplicationContext instance = this.instances
			.start(Stream.concat(beans.stream(), Stream.<Class<?>>of(Support.class)).toList(), properties);
		assertThat(instance.getBean(CountDownLatch.class).await(30, TimeUnit.SECONDS)).as("call has returned").isTrue();
		return instance;
	}

	static class Support {

		@Bean
		@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
		static CountDownLatch returned() {
			return new CountDownLatch(1);
		}

		@Bean
		@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
		static NameMatchMethodPointcutAdvisor retryOnce(CountDownLatch returned) {
			NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor((MethodInterceptor) (call) -> {
				try {
					((ProxyMethodInvocation) call).invocableClone().proceed();
				}
				catch (IllegalStateException ex) {
					((ProxyMethodInvocation) call).invocableClone().proceed();
				}
				returned.countDown();
				return null;
			});
			advisor.setMappedName("run");
			advisor.setOrder(0);
			return advisor;
		}

		@Bean
		static ThreadPoolTaskSchedulerCustomizer poolClock() {
			return (scheduler) -> scheduler.setClock(BEFORE_NOON);
		}

		@Bean
		static SimpleAsyncTaskSchedulerCustomizer virtualThreadsClock() {
			return (scheduler) -> scheduler.setClock(BEFORE_NOON);
		}

	}

	static class TwoSchedulers {

		@Bean
		static ThreadPoolTaskScheduler taskScheduler() {
			return new ThreadPoolTaskScheduler();
		}

		@Bean
		static SimpleAsyncTaskScheduler special() {
			SimpleAsyncTaskScheduler scheduler = new SimpleAsyncTaskScheduler();
			scheduler.setThreadNamePrefix("special-");
			scheduler.setClock(BEFORE_NOON);
			return scheduler;
		}

	}

	static class Configurer implements SchedulingConfigurer {

		private final SimpleAsyncTaskScheduler scheduler;

		ScheduledTaskRegistrar registrar = new ScheduledTaskRegistrar();

		Configurer(SimpleAsyncTaskScheduler scheduler) {
			this.scheduler = scheduler;
		}

		@Override
		public void configureTasks(ScheduledTaskRegistrar registrar) {
			registrar.setScheduler(this.scheduler);
			this.registrar = registrar;
		}

	}

	static class Plain extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "job")
		public void run() {
			ran(Thread.currentThread().toString());
		}

	}

	static class Qualified extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC", scheduler = "special")
		@DistributedLock(name = "job")
		public void run() {
			ran(Thread.currentThread().toString());
		}

	}

	@EnableAsync(proxyTargetClass = true)
	static class Asynchronous extends Job {

		@Async
		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "job")
		public void run() {
			ran("async");
		}

	}

	static class FailingOnce extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "job")
		public void run() {
			if (ran("attempt") == 1) {
				throw new IllegalStateException("The first attempt fails");
			}
		}

	}

	static class Observed extends Job implements SchedulingConfigurer {

		private final ObservationRegistry registry = ObservationRegistry.create();

		@Override
		public void configureTasks(ScheduledTaskRegistrar registrar) {
			this.registry.observationConfig().observationHandler((context) -> true);
			registrar.setObservationRegistry(this.registry);
		}

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "job")
		public void run() {
			ran(Objects.requireNonNull(this.registry.getCurrentObservation()).getContext().toString());
		}

	}

	static class Unlocked {

		@Scheduled(cron = Instances.AT_NOON)
		public void run() {
		}

	}

}
