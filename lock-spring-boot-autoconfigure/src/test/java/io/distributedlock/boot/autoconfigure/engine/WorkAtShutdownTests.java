package io.distributedlock.boot.autoconfigure.engine;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.engine.Servers.Store;
import io.distributedlock.spring.DistributedLock;
import jakarta.annotation.PreDestroy;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.task.TaskExecutionAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.task.TaskDecorator;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Work that the application lets finish when it is closed acquires its locks: each kind
 * of work on each store.
 */
@Timeout(60)
@Tag("all")
class WorkAtShutdownTests {

	private static final Servers servers = new Servers();

	private static final int CALLS = 3;

	@AfterAll
	static void stopServers() {
		servers.close();
	}

	static Stream<Arguments> cells() {
		return cellsOf(Store.LETTUCE, Store.JEDIS, Store.JDBC);
	}

	static Stream<Arguments> slowCells() {
		return cellsOf(Store.REDLOCK, Store.ZOOKEEPER, Store.ETCD);
	}

	private static Stream<Arguments> cellsOf(Store... stores) {
		return Stream.of(stores)
			.flatMap((store) -> Arrays.stream(Kind.values()).map((kind) -> Arguments.of(store, kind)));
	}

	@ParameterizedTest
	@MethodSource("cells")
	void workRunsUnderItsLocksAndLeavesNoLockAndNoWarning(Store store, Kind kind) {
		Job job = new Job(store + "-" + kind);
		ApplicationContextRunner application = servers.application(store)
			.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> task)
			.withBean(Mails.class);
		kind.setup.apply(application, job).run((context) -> {
			job.mails = context.getBean(Mails.class);
			kind.beforeClose(context, job);
			try (Warnings warnings = new Warnings()) {
				context.close();
				assertThat(job.results).containsExactly("sent", "sent", "sent");
				assertThat(warnings.messages()).isEmpty();
			}
		});
		servers.application(store)
			.run((other) -> assertThat(other.getBean(LockInspector.class).find(LockKey.of("mail", job.key), null))
				.isEmpty());
	}

	@ParameterizedTest
	@MethodSource("slowCells")
	@Tag("long")
	void workRunsUnderItsLocksOnTheOtherStores(Store store, Kind kind) {
		workRunsUnderItsLocksAndLeavesNoLockAndNoWarning(store, kind);
	}

	@Test
	@Tag("long")
	void configurationClassThatDeclaresTheConnectionFactoryAcquiresLocksWhenDestroyed() {
		Job job = new Job("configuration");
		servers.application(Store.LETTUCE)
			.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> task)
			.withBean(Mails.class)
			.withBean(Job.class, () -> job)
			.withUserConfiguration(OwnConnectionFactory.class)
			.run((context) -> job.mails = context.getBean(Mails.class));
		assertThat(job.results).containsExactly("sent", "sent", "sent");
	}

	@ParameterizedTest
	@EnumSource(names = { "LETTUCE", "JDBC" })
	@Tag("long")
	void withoutReorderingLockingStopsBeforeBeansAreDestroyed(Store store) {
		CompletableFuture<Void> destroyed = new CompletableFuture<>();
		servers.application(store)
			.withPropertyValues("distributed-lock.shutdown.reorder-beans=false")
			.withBean(DisposableBean.class, () -> () -> destroyed.complete(null))
			.run((context) -> {
				LockTemplate locks = context.getBean(LockTemplate.class);
				locks.acquire(LockRequest.of("unordered"));
				CompletableFuture<Lease> late = destroyed.thenApply((none) -> locks.acquire(LockRequest.of("late")));
				try (Warnings warnings = new Warnings()) {
					context.close();
					assertThat(warnings.messages()).isEmpty();
				}
				assertShuttingDown(late);
			});
		servers.application(store)
			.run((other) -> assertThat(other.getBean(LockInspector.class).find(LockKey.of("unordered"), null))
				.isEmpty());
	}

	@Test
	void lockedWorkOfAnUnmanagedThreadEndsBeforeBeansAreDestroyed() {
		AtomicBoolean ended = new AtomicBoolean();
		AtomicBoolean endedFirst = new AtomicBoolean();
		servers.application(Store.JDBC)
			.withBean(DisposableBean.class, () -> () -> endedFirst.set(ended.get()))
			.run((context) -> {
				LockTemplate locks = context.getBean(LockTemplate.class);
				LockEngineLifecycle lifecycle = context.getBean(LockEngineLifecycle.class);
				CountDownLatch inside = new CountDownLatch(1);
				new Thread(() -> locks.execute(LockRequest.of("report"), (lease) -> {
					inside.countDown();
					await().until(() -> !lifecycle.isRunning());
					return ended.getAndSet(true);
				})).start();
				inside.await();
				context.close();
				assertThat(endedFirst).isTrue();
			});
	}

	@Test
	void threadThatLocksInAnEndlessLoopDoesNotDelayTheShutdown() {
		servers.application(Store.LETTUCE)
			.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> task)
			.withBean(Mails.class)
			.run((context) -> {
				Mails mails = context.getBean(Mails.class);
				CountDownLatch looping = new CountDownLatch(1);
				CompletableFuture<Void> loop = CompletableFuture.runAsync(() -> {
					while (mails.send("loop") != null) {
						looping.countDown();
					}
				}, (task) -> new Thread(task).start());
				looping.await();
				long start = System.nanoTime();
				context.close();
				assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(5));
				assertShuttingDown(loop);
			});
	}

	@Test
	@Tag("timing")
	void callerThatWaitsForAnotherInstanceIsRejectedAfterTheShutdownTimeout() {
		ApplicationContextRunner application = servers.application(Store.LETTUCE)
			.withPropertyValues("distributed-lock.shutdown.timeout=200ms", "distributed-lock.command-timeout=1s");
		CountDownLatch ended = new CountDownLatch(1);
		application.run((other) -> {
			Lease held = other.getBean(LockTemplate.class).acquire(LockRequest.of("leader"));
			application.withBean(DisposableBean.class, () -> ended::await).run((context) -> {
				CompletableFuture<Lease> standby = context.getBean(LockTemplate.class)
					.acquireAsync(LockRequest.of("leader").withWaitTime(Duration.ofHours(1)));
				standby.whenComplete((lease, failure) -> ended.countDown());
				context.close();
				assertShuttingDown(standby);
			});
			held.close();
		});
	}

	private static void assertShuttingDown(CompletableFuture<?> call) {
		assertThat(call).failsWithin(Duration.ofSeconds(10))
			.withThrowableThat()
			.havingCause()
			.isInstanceOfSatisfying(LockNotAcquiredException.class,
					(ex) -> assertThat(ex.reason()).isEqualTo(LockNotAcquiredException.Reason.SHUTTING_DOWN));
	}

	private static ApplicationContextRunner bootExecutor(ApplicationContextRunner application, String... properties) {
		return application.withConfiguration(AutoConfigurations.of(TaskExecutionAutoConfiguration.class))
			.withPropertyValues("spring.task.execution.pool.core-size=1",
					"spring.task.execution.shutdown.await-termination=true")
			.withPropertyValues(properties);
	}

	private static ThreadPoolTaskScheduler scheduler() {
		ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
		scheduler.setWaitForTasksToCompleteOnShutdown(true);
		scheduler.setAwaitTerminationSeconds(30);
		return scheduler;
	}

	private static <T> BiFunction<ApplicationContextRunner, Job, ApplicationContextRunner> bean(Class<T> type,
			Function<Job, T> bean) {
		return (application, job) -> application.withBean("worker", type, (Supplier<T>) () -> bean.apply(job));
	}

	enum Kind {

		BOOT_EXECUTOR((application, job) -> bootExecutor(application,
				"spring.task.execution.shutdown.await-termination-period=30s")),

		BOOT_EXECUTOR_WITHOUT_PERIOD((application, job) -> bootExecutor(application)),

		SCHEDULER(bean(ThreadPoolTaskScheduler.class, (job) -> scheduler())),

		EXECUTOR_SERVICE((application, job) -> application.withBean("worker", ExecutorService.class,
				Executors::newSingleThreadExecutor, (definition) -> definition.setDestroyMethodName("shutdown"))),

		POOL_DRAINED_IN_PRE_DESTROY(bean(Pool.class, Pool::new)),

		CALL_IN_DESTROY(bean(DisposableBean.class, (job) -> job::run)),

		CALL_IN_DESTROY_AFTER_STOP(bean(DisposableBean.class, (job) -> job::run)),

		FIRST_FUTURE_IN_DESTROY_WITH_LAZY_BEANS((application, job) -> application
			.withInitializer(
					(context) -> context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
			.withBean("worker", DisposableBean.class, () -> job::runAsFutures,
					(definition) -> definition.setLazyInit(false))),

		LIFECYCLE_IN_LAST_PHASE(bean(Phase.class, (job) -> new Phase(Integer.MIN_VALUE, job))),

		LIFECYCLE_AFTER_CONNECTION_FACTORY(bean(Phase.class, (job) -> new Phase(-1, job))),

		LIFECYCLE_IN_FIRST_PHASE(bean(Phase.class, (job) -> new Phase(Integer.MAX_VALUE, job))),

		CLOSED_EVENT_LISTENER(bean(ClosedListener.class, ClosedListener::new));

		private final BiFunction<ApplicationContextRunner, Job, ApplicationContextRunner> setup;

		Kind(BiFunction<ApplicationContextRunner, Job, ApplicationContextRunner> setup) {
			this.setup = setup;
		}

		void beforeClose(ConfigurableApplicationContext context, Job job) {
			switch (this) {
				case BOOT_EXECUTOR, BOOT_EXECUTOR_WITHOUT_PERIOD ->
					job.queueOn(context.getBean(ThreadPoolTaskExecutor.class).getThreadPoolExecutor());
				case SCHEDULER -> job.queueOn(context.getBean(ThreadPoolTaskScheduler.class).getScheduledExecutor());
				case EXECUTOR_SERVICE -> job.queueOn(context.getBean(ExecutorService.class));
				case CALL_IN_DESTROY_AFTER_STOP -> context.stop();
				default -> {
				}
			}
		}

	}

	static class Mails {

		@DistributedLock(name = "mail", key = "#key")
		public String send(String key) {
			// Takes longer than the rest of the shutdown.
			LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
			return "sent";
		}

		@DistributedLock(name = "mail", key = "#key")
		public CompletableFuture<String> sendLater(String key) {
			return CompletableFuture.completedFuture("sent");
		}

	}

	static final class Job {

		private final String key;

		private final List<String> results = new CopyOnWriteArrayList<>();

		private volatile Mails mails = new Mails();

		Job(String key) {
			this.key = key;
		}

		void run() {
			repeat(() -> this.mails.send(this.key));
		}

		void runAsFutures() {
			repeat(() -> this.mails.sendLater(this.key).join());
		}

		private void repeat(Supplier<String> call) {
			for (int i = 0; i < CALLS; i++) {
				try {
					this.results.add(call.get());
				}
				catch (RuntimeException ex) {
					this.results.add(ex.toString());
				}
			}
		}

		/** The job stays in the queue until the executor is shut down. */
		void queueOn(ExecutorService executor) {
			executor.execute(() -> await().pollInterval(Duration.ofMillis(5))
				.atMost(Duration.ofSeconds(30))
				.until(executor::isShutdown));
			executor.execute(this::run);
		}

	}

	static final class Pool {

		private final ExecutorService executor = Executors.newSingleThreadExecutor();

		Pool(Job job) {
			job.queueOn(this.executor);
		}

		@PreDestroy
		void drain() throws InterruptedException {
			this.executor.shutdown();
			this.executor.awaitTermination(30, TimeUnit.SECONDS);
		}

	}

	record OwnConnectionFactory(Job job) implements DisposableBean {

		@Bean
		LettuceConnectionFactory connectionFactory() {
			return new LettuceConnectionFactory("127.0.0.1", servers.redis(0).port());
		}

		@Override
		public void destroy() {
			this.job.run();
		}

	}

	record ClosedListener(Job job) implements ApplicationListener<ContextClosedEvent> {

		@Override
		public void onApplicationEvent(ContextClosedEvent event) {
			this.job.run();
		}

	}

	static final class Phase implements SmartLifecycle {

		private final int phase;

		private final Job job;

		private boolean running;

		Phase(int phase, Job job) {
			this.phase = phase;
			this.job = job;
		}

		@Override
		public void start() {
			this.running = true;
		}

		@Override
		public void stop() {
			this.running = false;
			this.job.run();
		}

		@Override
		public boolean isRunning() {
			return this.running;
		}

		@Override
		public int getPhase() {
			return this.phase;
		}

	}

}
