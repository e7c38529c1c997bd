package io.distributedlock.boot.autoconfigure.job;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

import io.distributedlock.LockContext;
import io.distributedlock.boot.autoconfigure.job.Instances.Job;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.EventListener;
import org.springframework.messaging.handler.annotation.MessageMapping;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.ScheduledMethodRunnable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

/**
 * Tests jobs in circular references and class hierarchies.
 */
@Tag("gate")
class JobBeanTests {

	private final Instances instances = new Instances();

	private final List<String> runs = this.instances.runs.names();

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@Test
	void jobInACycleIsRejected() {
		assertThat(Instances.rejection(() -> start(Invoices.class, Customers.class))).contains("circular reference",
				"@Lazy");
	}

	@Test
	void jobInACycleIsAcceptedIfLocksAreDisabled() {
		assertThatNoException().isThrownBy(() -> this.instances
			.start(List.of(Invoices.class, Customers.class, ManualScheduler.class), "distributed-lock.enabled=false"));
	}

	@Test
	void jobInACycleRunsOnceWithTheRemedy() {
		assertThat(runOnTwoInstances(Invoices.class, LazyCustomers.class)).containsExactly("locked");
	}

	@Test
	void jobThatIsInjectedIntoTheCycleOnlyWhenCompleteRunsOnce() {
		assertThat(runOnTwoInstances(Customers.class, Invoices.class)).containsExactly("locked");
	}

	@Test
	void lazyJobInACycleIsRejectedBeforeItIsScheduled() {
		ApplicationContext instance = start(LazyCycle.class);
		assertThat(Instances.rejection(() -> instance.getBean(Invoices.class))).contains("circular reference");
		assertThat(instance.getBean(ManualScheduler.class).tasks()).isEmpty();
	}

	@Test
	void otherMethodsInACycleAreAccepted() {
		assertThatNoException().isThrownBy(() -> start(Stock.class));
	}

	@Test
	void jobOfAPackagePrivateSuperclassRunsOnce() {
		assertThat(runOnTwoInstances(CustomerExport.class)).containsExactly("export");
	}

	@Test
	void overrideWithoutAScheduleIsNotAJob() {
		assertThat(runOnTwoInstances(ManualExport.class, CustomerExport.class)).containsExactly("export");
	}

	@ParameterizedTest
	@ValueSource(classes = { OncePerTriggerTests.Failing.class, CustomerExport.class })
	void agentsCanReadTheMethodFromTheTask(Class<?> job) {
		assertThat(start(job).getBean(ManualScheduler.class).tasks()).singleElement()
			.isInstanceOfSatisfying(ScheduledMethodRunnable.class, (task) -> {
				assertThat(task.getMethod().getDeclaringClass()).isEqualTo(job);
				assertThat(task.getMethod().getName()).isEqualTo("run");
			});
	}

	private List<String> runOnTwoInstances(Class<?>... beans) {
		for (int i = 0; i < 2; i++) {
			start(beans).getBean(ManualScheduler.class).runAt(Instant.parse("2030-06-03T12:00:00Z"));
		}
		return this.runs;
	}

	private ApplicationContext start(Class<?>... beans) {
		List<Class<?>> all = new ArrayList<>(List.of(beans));
		all.add(ManualScheduler.class);
		return this.instances.start(all);
	}

	static class Invoices extends Job {

		@Autowired
		void setCustomers(Runnable customers) {
		}

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock(name = "invoices")
		public void send() {
			ran(LockContext.current().isPresent() ? "locked" : "unlocked");
		}

	}

	static class Customers implements Runnable {

		@Autowired
		void setInvoices(Invoices invoices) {
		}

		@Override
		public void run() {
		}

	}

	static class LazyCustomers extends Customers {

		@Override
		@Autowired
		void setInvoices(@Lazy Invoices invoices) {
		}

	}

	static class LazyCycle {

		@Bean
		@Lazy
		static Invoices invoices() {
			return new Invoices();
		}

		@Bean
		@Lazy
		static Customers customers() {
			return new Customers();
		}

	}

	static class Stock {

		@Autowired
		void setSelf(Stock self) {
		}

		@EventListener
		@DistributedLock(name = "stock")
		public void onEvent(String event) {
		}

		@MessageMapping
		@DistributedLock(name = "stock")
		public void onRequest(String request) {
		}

		@Scheduled(cron = "-")
		@DistributedLock(name = "stock")
		public void disabled() {
		}

	}

	abstract static class Export extends Job {

		@Scheduled(cron = Instances.AT_NOON, zone = "UTC")
		@DistributedLock
		public void run() {
			ran("export");
		}

	}

	public static class CustomerExport extends Export {

	}

	static class ManualExport extends Export {

		@Override
		public void run() {
			ran("manual");
		}

	}

}
