package io.distributedlock.application.lifecycle;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

import io.distributedlock.LockTemplate;
import io.distributedlock.application.EnableAutoConfigurationWithoutDatabase;
import io.distributedlock.spring.leader.LeaderElection;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;

/**
 * An application with an idle leader and unrelated work, which runs until it receives a
 * signal. Its first two arguments are the {@link OtherWork} and the {@link Election}.
 */
final class LeadingApplication {

	static final String READY = "ready";

	static final String LOCK = "leader";

	private LeadingApplication() {
	}

	public static void main(String[] arguments) throws InterruptedException {
		OtherWork work = OtherWork.valueOf(arguments[0]);
		Election election = Election.valueOf(arguments[1]);
		SpringApplicationBuilder builder = new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE);
		if (election != Election.NONE) {
			builder.sources(Leader.class)
				.initializers((context) -> context.getBeanFactory().registerSingleton("kind", election));
		}
		if (work == OtherWork.OWN_SCHEDULER) {
			builder.sources(FrequentJobs.class);
		}
		else {
			builder.properties("spring.task.execution.shutdown.await-termination=true",
					"spring.task.execution.shutdown.await-termination-period=2s");
		}
		ConfigurableApplicationContext context = builder.run(arguments);
		if (work == OtherWork.LONG_TASK) {
			context.getBean("applicationTaskExecutor", Executor.class)
				.execute(new Semaphore(0)::acquireUninterruptibly);
		}
		if (election != Election.NONE) {
			context.getBean(Leader.class).elected.await();
		}
		System.out.println(READY);
		Thread.currentThread().join();
	}

	enum OtherWork {

		OWN_SCHEDULER, LONG_TASK

	}

	enum Election {

		NONE, DEFAULT, DECLARED

	}

	@EnableAutoConfigurationWithoutDatabase
	static class Application {

	}

	static class Leader {

		private final CountDownLatch elected = new CountDownLatch(1);

		@Bean
		LeaderElection election(LockTemplate locks, Election kind) {
			LeaderElection election = new LeaderElection(locks, LOCK, (token) -> this.elected.countDown(), () -> {
			});
			return (kind == Election.DECLARED) ? election.releaseAfterStopCallback() : election;
		}

	}

	@EnableScheduling
	static class FrequentJobs implements SchedulingConfigurer {

		@Override
		public void configureTasks(ScheduledTaskRegistrar tasks) {
			ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
			scheduler.initialize();
			tasks.setTaskScheduler(scheduler);
		}

		@Scheduled(fixedRate = 500)
		void runLongerThanThePeriod() {
			LockSupport.parkNanos(900_000_000);
		}

	}

}
