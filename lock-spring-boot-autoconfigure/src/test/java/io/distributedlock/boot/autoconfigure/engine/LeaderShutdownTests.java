package io.distributedlock.boot.autoconfigure.engine;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spring.leader.LeaderElection;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.boot.autoconfigure.context.LifecycleAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests when a {@link LeaderElection} releases its lock while the context stops. Spring's
 * timeouts are longer than those of the tests, so a needless wait fails a test.
 */
@Tag("gate")
@Timeout(60)
class LeaderShutdownTests {

	private static final Executor NEW_THREAD = (task) -> new Thread(task).start();

	private final InMemoryLockServer server = InMemoryLockServer.create();

	private final LockEngine observer = LockEngine.builder().store(this.server.connect("observer")).build();

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

	private final CompletableFuture<Boolean> working = new CompletableFuture<>();

	private final CompletableFuture<Boolean> mayFinish = new CompletableFuture<>();

	private final CompletableFuture<Boolean> stopCallback = new CompletableFuture<>();

	private String phaseTimeout = "5m";

	@AfterEach
	void close() {
		this.mayFinish.complete(true);
		this.context.close();
		this.observer.close();
	}

	static Stream<Arguments> worksAndEvents() {
		return Stream.of(Work.values())
			.flatMap((work) -> Stream.of(Event.values()).map((event) -> Arguments.of(work, event)));
	}

	@ParameterizedTest
	@MethodSource("worksAndEvents")
	void lockIsReleasedWhenTheWorkHasFinished(Work work, Event event) throws Exception {
		startWith(work);
		this.working.get();
		CompletableFuture<Void> stopped = begin(event);
		this.stopCallback.get();
		await().during(Duration.ofMillis(200)).until(this::isHeld);
		this.mayFinish.complete(true);
		stopped.get();
		assertThat(isHeld()).isFalse();
	}

	@ParameterizedTest
	@EnumSource
	void releaseDoesNotWaitForTheWebServer(Event event) throws Exception {
		registerSlowBean(SmartLifecycle.DEFAULT_PHASE - 1024);
		this.context.registerBean(ThreadPoolTaskExecutor.class);
		this.context.registerBean(ThreadPoolTaskScheduler.class);
		start();
		CompletableFuture<Void> stopped = begin(event);
		await().until(() -> !isHeld());
		assertThat(stopped).isNotDone();
		this.mayFinish.complete(true);
		stopped.get();
	}

	@Test
	void emptyPhaseTimeoutHasItsDefault() throws Exception {
		this.phaseTimeout = "";
		start();
		begin(Event.CLOSE).get();
		assertThat(isHeld()).isFalse();
	}

	@Test
	void lockIsHeldWhileAnExecutorFinishesDuringItsDestruction() throws Exception {
		ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor();
		executor.setWaitForTasksToCompleteOnShutdown(true);
		executor.setAwaitTerminationSeconds(300);
		this.context.registerBean(ThreadPoolTaskExecutor.class, () -> executor);
		start();
		executor.execute(this::work);
		CompletableFuture<Void> closed = begin(Event.CLOSE);
		await().until(executor.getThreadPoolExecutor()::isShutdown);
		await().during(Duration.ofMillis(200)).until(this::isHeld);
		this.mayFinish.complete(true);
		closed.get();
	}

	@Test
	void lockIsHeldWhileAClosingExecutorRunsAQueuedTask() throws Exception {
		CompletableFuture<Boolean> firstMayFinish = new CompletableFuture<>();
		this.context.registerBean(ThreadPoolTaskExecutor.class);
		registerSlowBean(0);
		start();
		ThreadPoolTaskExecutor executor = this.context.getBean(ThreadPoolTaskExecutor.class);
		executor.execute(firstMayFinish::join);
		executor.execute(this::work);
		CompletableFuture<Void> closed = begin(Event.CLOSE);
		try {
			await().until(() -> !executor.isRunning());
		}
		finally {
			firstMayFinish.complete(true);
		}
		this.working.get();
		await().during(Duration.ofMillis(200)).until(this::isHeld);
		this.mayFinish.complete(true);
		closed.get();
	}

	@ParameterizedTest
	@EnumSource
	void lockIsNotReleasedIfSpringStopsWaitingForAnExecutor(Event event) throws Exception {
		this.phaseTimeout = "200ms";
		startWith(Work.EXECUTOR_TASK);
		this.working.get();
		begin(event).get();
		await().during(Duration.ofMillis(200)).until(this::isHeld);
	}

	@Test
	void lockIsNotReleasedIfSpringStopsWaitingForAContainer() {
		this.phaseTimeout = "200ms";
		startWith(Work.CONTAINER);
		try (Warnings warnings = new Warnings()) {
			this.context.close();
			await().untilAsserted(() -> assertThat(warnings.messages())
				.anyMatch((message) -> message.contains("lock 'leader' is not released")));
		}
		assertThat(isHeld()).isTrue();
	}

	@Test
	void restartAfterATimeoutResumesTheElection() {
		this.phaseTimeout = "200ms";
		startWith(Work.CONTAINER);
		this.context.pause();
		assertThat(isHeld()).isTrue();
		this.context.restart();
		await().until(this.context.getBean(LeaderElection.class)::isLeader);
	}

	@Test
	void anotherBeanCanStopTheElectionDuringTheShutdown() {
		this.context.registerBean("other", SlowBean.class,
				() -> new SlowBean(SmartLifecycle.DEFAULT_PHASE, (callback) -> {
					this.context.getBean(LeaderElection.class).stop();
					callback.run();
				}));
		start();
		this.context.close();
		assertThat(isHeld()).isFalse();
	}

	@Test
	void startCallbackCanCloseTheContext() throws Exception {
		CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
		start((token) -> {
			this.mayFinish.join();
			this.context.close();
			interrupted.complete(Thread.currentThread().isInterrupted());
		}, () -> this.stopCallback.complete(true));
		this.mayFinish.complete(true);
		assertThat(interrupted.get()).isFalse();
		assertThat(this.stopCallback).isDone();
		assertThat(isHeld()).isFalse();
	}

	@Test
	void stopCallbackCanCloseTheContextAfterALoss() throws Exception {
		CompletableFuture<Long> token = new CompletableFuture<>();
		start(token::complete, () -> {
			this.context.close();
			this.stopCallback.complete(true);
		});
		this.context.getBean(LockEngine.class).forceRelease(LockKey.of("leader"), null, token.get());
		this.stopCallback.get();
		assertThat(this.context.isActive()).isFalse();
	}

	private void startWith(Work work) {
		switch (work) {
			case CONTAINER -> {
				registerSlowBean(SmartLifecycle.DEFAULT_PHASE);
				this.working.complete(true);
			}
			case KAFKA_PHASE -> {
				registerSlowBean(SmartLifecycle.DEFAULT_PHASE - 100);
				this.working.complete(true);
			}
			case SCHEDULED_METHOD, SCHEDULER_TASK -> this.context.registerBean(ThreadPoolTaskScheduler.class);
			case SCHEDULED_METHOD_WITHOUT_POOL -> this.context.registerBean(SimpleAsyncTaskScheduler.class);
			case EXECUTOR_TASK -> this.context.registerBean(ThreadPoolTaskExecutor.class);
		}
		if (work == Work.SCHEDULED_METHOD || work == Work.SCHEDULED_METHOD_WITHOUT_POOL) {
			this.context.registerBean(Job.class, () -> new Job(this::work));
		}
		start();
		if (work == Work.SCHEDULER_TASK) {
			// The second thread becomes active while the scheduler is paused.
			ThreadPoolTaskScheduler scheduler = this.context.getBean(ThreadPoolTaskScheduler.class);
			scheduler.setPoolSize(2);
			scheduler.scheduleAtFixedRate(Thread::yield, Duration.ofMillis(5));
		}
		if (work == Work.SCHEDULER_TASK || work == Work.EXECUTOR_TASK) {
			this.context.getBean(Executor.class).execute(this::work);
		}
	}

	private void registerSlowBean(int phase) {
		this.context.registerBean(SlowBean.class, () -> new SlowBean(phase, this.mayFinish::thenRun));
	}

	private void work() {
		this.working.complete(true);
		this.mayFinish.join();
	}

	private void start() {
		start((token) -> {
		}, () -> this.stopCallback.complete(true));
	}

	private void start(LongConsumer onStart, AutoCloseable onStop) {
		TestPropertyValues
			.of("spring.lifecycle.timeout-per-shutdown-phase=" + this.phaseTimeout, "distributed-lock.ttl=5m",
					"distributed-lock.shutdown.timeout=4m")
			.applyTo(this.context);
		this.context.register(DistributedLockAutoConfiguration.class, LifecycleAutoConfiguration.class);
		this.context.registerBean(LockStore.class, () -> this.server.connect("leader"));
		this.context.registerBean(LeaderElection.class,
				() -> new LeaderElection(this.context.getBean(LockTemplate.class), "leader", onStart, onStop));
		this.context.refresh();
		await().until(this.context.getBean(LeaderElection.class)::isLeader);
	}

	private CompletableFuture<Void> begin(Event event) {
		return CompletableFuture.runAsync(() -> event.applyTo(this.context), NEW_THREAD);
	}

	private boolean isHeld() {
		return this.observer.find(LockKey.of("leader"), null).isPresent();
	}

	enum Work {

		CONTAINER, KAFKA_PHASE, SCHEDULED_METHOD, SCHEDULED_METHOD_WITHOUT_POOL, SCHEDULER_TASK, EXECUTOR_TASK

	}

	enum Event {

		CLOSE(ConfigurableApplicationContext::close), STOP(ConfigurableApplicationContext::stop),
		PAUSE(ConfigurableApplicationContext::pause);

		private final Consumer<ConfigurableApplicationContext> action;

		Event(Consumer<ConfigurableApplicationContext> action) {
			this.action = action;
		}

		void applyTo(ConfigurableApplicationContext context) {
			this.action.accept(context);
		}

	}

	@EnableScheduling
	static class Job {

		private final Runnable work;

		Job(Runnable work) {
			this.work = work;
		}

		@Scheduled(fixedRate = 3_600_000)
		void run() {
			this.work.run();
		}

	}

	/** Like a listener container, it is not running while it finishes its work. */
	static class SlowBean implements SmartLifecycle {

		private final int phase;

		private final Consumer<Runnable> onStop;

		private volatile boolean running;

		SlowBean(int phase, Consumer<Runnable> onStop) {
			this.phase = phase;
			this.onStop = onStop;
		}

		@Override
		public void start() {
			this.running = true;
		}

		@Override
		public void stop() {
			this.running = false;
		}

		@Override
		public void stop(Runnable callback) {
			stop();
			this.onStop.accept(callback);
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
