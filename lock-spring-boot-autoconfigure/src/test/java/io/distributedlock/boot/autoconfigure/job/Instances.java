package io.distributedlock.boot.autoconfigure.job;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.endpoint.LocksEndpointAutoConfiguration;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.spring.job.JobDetector;
import io.distributedlock.spring.job.JobOutcome;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.InMemoryLockServer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.annotation.EnableScheduling;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Application contexts that share an in-memory lock server.
 */
final class Instances implements AutoCloseable {

	static final String AT_NOON = "0 0 12 * * *";

	final Runs runs = new Runs(new CopyOnWriteArrayList<>());

	private final AtomicLong skippedNanos = new AtomicLong();

	private final InMemoryLockServer server = InMemoryLockServer.builder()
		.storeName("shared")
		.ticker(() -> System.nanoTime() + this.skippedNanos.get())
		.build();

	private final List<AnnotationConfigApplicationContext> contexts = new ArrayList<>();

	AnnotationConfigApplicationContext start(List<Class<?>> beans, String... properties) {
		AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
		TestPropertyValues.of("distributed-lock.store=shared", "distributed-lock.audit.fail-on-warning=true")
			.and(properties)
			.applyTo(context);
		context.getBeanFactory().registerSingleton("runs", this.runs);
		context.registerBean(FaultyLockStore.class,
				() -> FaultyLockStore.around(this.server.connect("instance-" + this.contexts.size())));
		context.registerBean(LockStore.class, () -> context.getBean(FaultyLockStore.class).store());
		beans.forEach(context::register);
		context.register(Application.class);
		context.refresh();
		this.contexts.add(context);
		return context;
	}

	void advanceServerClock(Duration time) {
		this.skippedNanos.addAndGet(time.toNanos());
	}

	static @Nullable JobOutcome outcome(ApplicationContext instance) {
		return instance.getBean(JobDetector.class).jobs().getFirst().activity().outcome();
	}

	static String rejection(ThrowingCallable action) {
		Throwable thrown = catchThrowable(action);
		assertThat(thrown).as("rejection").isNotNull();
		Throwable failure = NestedExceptionUtils.getMostSpecificCause(thrown);
		assertThat(failure).isInstanceOf(InvalidDistributedLockException.class);
		return String.valueOf(failure.getMessage());
	}

	@Override
	public void close() {
		this.contexts.forEach(AnnotationConfigApplicationContext::close);
	}

	record Runs(List<String> names) {
	}

	abstract static class Job {

		private Runs runs = new Runs(List.of());

		private String instance = "";

		@Autowired
		void configure(Runs runs, Environment environment) {
			this.runs = runs;
			this.instance = environment.getProperty("instance", "");
		}

		String instance() {
			return this.instance;
		}

		int ran(String name) {
			this.runs.names().add(name);
			return this.runs.names().size();
		}

	}

	@EnableScheduling
	@ImportAutoConfiguration({ AopAutoConfiguration.class, TaskSchedulingAutoConfiguration.class,
			DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class,
			LocksEndpointAutoConfiguration.class })
	static class Application {

	}

}
