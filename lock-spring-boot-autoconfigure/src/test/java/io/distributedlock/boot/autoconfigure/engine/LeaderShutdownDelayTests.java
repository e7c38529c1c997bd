package io.distributedlock.boot.autoconfigure.engine;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockLostException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.engine.LeaderShutdownTests.Event;
import io.distributedlock.boot.autoconfigure.engine.LeaderShutdownTests.SlowBean;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spring.leader.LeaderElection;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.context.LifecycleAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests what a {@link LeaderElection} does not wait for while the context stops. Tasks
 * end only when a test permits it, and Spring's timeouts are longer than those of the
 * tests, so a needless wait fails a test.
 */
@Tag("all")
@Timeout(60)
class LeaderShutdownDelayTests {

	private static final int WEB_SERVER_PHASE = SmartLifecycle.DEFAULT_PHASE - 1024;

	private final InMemoryLockServer server = InMemoryLockServer.create();

	private final LockEngine observer = LockEngine.builder().store(this.server.connect("observer")).build();

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

	private final ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();

	private final ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor();

	private final AtomicInteger runs = new AtomicInteger();

	private final Semaphore mayFinish = new Semaphore(0);

	private final CompletableFuture<Boolean> stopCallback = new CompletableFuture<>();

	private final CompletableFuture<Boolean> endOfTest = new CompletableFuture<>();

	private CompletableFuture<Void> shutdown = CompletableFuture.completedFuture(null);

	@AfterEach
	void close() {
		this.endOfTest.complete(true);
		this.mayFinish.release(1_000_000);
		this.scheduler.shutdown();
		this.shutdown.join();
		this.context.close();
		this.observer.close();
	}

	@ParameterizedTest
	@EnumSource
	void laterRunOnASchedulerThatIsNoBeanDelaysNothing(Event event) {
		this.scheduler.initialize();
		schedule(this.scheduler);
		start(election("leader"));
		awaitRuns(1);
		CompletableFuture<Void> stopped = begin(event);
		assertRemainsHeld("leader");
		this.mayFinish.release();
		awaitRuns(2);
		await().until(stopped::isDone);
		assertThat(isHeld("leader")).isFalse();
	}

	@Tag("gate")
	@ParameterizedTest
	@EnumSource
	void taskThatAnEarlierRunSubmitsDelaysTheRelease(Event event) {
		this.scheduler.initialize();
		this.executor.setAcceptTasksAfterContextClose(true);
		schedule(this.scheduler);
		registerExecutor();
		registerSlowBean(WEB_SERVER_PHASE);
		start(election("leader"));
		awaitRuns(1);
		begin(event);
		CompletableFuture<Boolean> batch = passOnBatch();
		assertRemainsHeld("leader");
		batch.complete(true);
		await().until(() -> !isHeld("leader"));
	}

	@Test
	void taskThatAnEarlierRunSubmitsDoesNotExtendTheTerminationPeriod() {
		this.scheduler.initialize();
		this.executor.setWaitForTasksToCompleteOnShutdown(true);
		this.executor.setAwaitTerminationMillis(100);
		schedule(this.scheduler);
		registerExecutor();
		start(election("leader"));
		awaitRuns(1);
		CompletableFuture<Void> closed = begin(Event.CLOSE);
		passOnBatch();
		await().until(closed::isDone);
		assertThat(isHeld("leader")).isTrue();
	}

	private CompletableFuture<Boolean> passOnBatch() {
		assertRemainsHeld("leader");
		CompletableFuture<Boolean> batch = this.endOfTest.copy();
		this.executor.execute(batch::join);
		this.mayFinish.release();
		return batch;
	}

	@ParameterizedTest
	@EnumSource
	void laterRunOnTheOnlyThreadOfASchedulerDoesNotDelayTheRelease(Event event) {
		this.scheduler.setAcceptTasksAfterContextClose(true);
		this.context.registerBean(ThreadPoolTaskScheduler.class, () -> this.scheduler);
		schedule(this.scheduler);
		registerSlowBean(WEB_SERVER_PHASE);
		start(election("leader"));
		awaitRuns(1);
		begin(event);
		assertRemainsHeld("leader");
		this.mayFinish.release();
		awaitRuns(2);
		await().until(() -> !isHeld("leader"));
	}

	@ParameterizedTest
	@EnumSource
	void taskOfAStoppingListenerDelaysTheReleaseButALaterTaskDoesNot(Event event) {
		this.executor.setAcceptTasksAfterContextClose(true);
		registerExecutor();
		this.context.registerBean("web", SlowBean.class, () -> new SlowBean(WEB_SERVER_PHASE, this.endOfTest::thenRun));
		this.context.registerBean(SlowBean.class, () -> new SlowBean(SmartLifecycle.DEFAULT_PHASE - 100, (stopped) -> {
			this.executor.execute(this::work);
			awaitRuns(1);
			stopped.run();
		}));
		start(election("leader"));
		try (Warnings warnings = new Warnings()) {
			begin(event);
			await().until(() -> warnings.messages().toString().contains("waits for the thread pool 'exports'"));
		}
		assertThat(isHeld("leader")).isTrue();
		this.executor.execute(this::work);
		this.mayFinish.release();
		awaitRuns(2);
		await().until(() -> !isHeld("leader"));
	}

	@Tag("gate")
	@Test
	void laterTaskThatEndsFirstIsNotMistakenForTheEarlierOne() {
		this.executor.setCorePoolSize(2);
		registerExecutor();
		registerSlowBean(WEB_SERVER_PHASE);
		start(election("leader"));
		this.executor.execute(this::work);
		awaitRuns(1);
		begin(Event.STOP);
		assertRemainsHeld("leader");
		this.executor.submitCompletable(Thread::yield).join();
		assertRemainsHeld("leader");
		this.mayFinish.release();
		await().until(() -> !isHeld("leader"));
	}

	@Tag("gate")
	@Test
	void taskThatBeginsWhileADependentBeanStopsDelaysTheRelease() {
		registerExecutor();
		this.context.registerBean("dependent", SlowBean.class, () -> new SlowBean(0, (stopped) -> {
			this.executor.execute(this::work);
			awaitRuns(1);
			stopped.run();
		}));
		start(election("leader"));
		this.context.getBeanFactory().registerDependentBean("leader", "dependent");
		begin(Event.STOP);
		assertRemainsHeld("leader");
	}

	@Test
	void heldLockOfALeaderDoesNotExtendTheTerminationPeriod() {
		closeWithATaskThatOutlastsTheContext();
		assertThat(isHeld("leader")).isTrue();
	}

	@Test
	void waitAfterTheCloseIsLoggedAndDoesNotKeepTheJvmAlive() {
		try (Warnings warnings = new Warnings()) {
			closeWithATaskThatOutlastsTheContext();
			await().until(() -> Thread.getAllStackTraces()
				.keySet()
				.stream()
				.noneMatch((thread) -> thread.getName().equals("lock-leader-leader") && !thread.isDaemon()));
			assertThat(warnings.messages()).filteredOn((message) -> message.contains("LeaderElection"))
				.singleElement()
				.asString()
				.contains("lock 'leader' waits for the thread pool 'exports'", "releaseAfterStopCallback()");
		}
	}

	@Test
	void terminationPeriodOfASchedulerWithoutAPoolIsNotExtended() {
		SimpleAsyncTaskScheduler threadPerTask = new SimpleAsyncTaskScheduler();
		threadPerTask.setTaskTerminationTimeout(100);
		TestPropertyValues
			.of("spring.task.scheduling.shutdown.await-termination=true",
					"spring.task.scheduling.shutdown.await-termination-period=100ms")
			.applyTo(this.context);
		this.context.registerBean(SimpleAsyncTaskScheduler.class, () -> threadPerTask);
		this.context.register(Scheduling.class);
		this.context.registerBean(SchedulingConfigurer.class,
				() -> (tasks) -> tasks.addFixedRateTask(this::work, Duration.ofHours(1)));
		start(election("leader"));
		awaitRuns(1);
		await().until(begin(Event.CLOSE)::isDone);
		assertThat(isHeld("leader")).isTrue();
	}

	@Tag("gate")
	@ParameterizedTest
	@EnumSource
	void declarationReleasesOnlyItsOwnLockAndOnlyAfterTheStopCallback(Event event) {
		CompletableFuture<Boolean> mayReturn = new CompletableFuture<>();
		registerExecutor();
		this.context.registerBean("declared", LeaderElection.class,
				() -> new LeaderElection(this.context.getBean(LockTemplate.class), "declared", (token) -> {
				}, CompletableFuture.anyOf(mayReturn, this.endOfTest)::join).releaseAfterStopCallback());
		start(election("leader"));
		this.executor.execute(this::work);
		awaitRuns(1);
		begin(event);
		assertRemainsHeld("declared");
		mayReturn.complete(true);
		await().until(() -> !isHeld("declared"));
		assertRemainsHeld("leader");
	}

	@ParameterizedTest
	@EnumSource
	void declaredLeaderAndFollowerDoNotWaitForARunThatHadBegun(Event event) {
		this.scheduler.initialize();
		schedule(this.scheduler);
		this.observer.acquire(LockRequest.of("follower"));
		this.context.registerBean("follower", LeaderElection.class, election("follower"));
		start(() -> election("leader").get().releaseAfterStopCallback());
		awaitRuns(1);
		await().until(begin(event)::isDone);
		assertThat(isHeld("leader")).isFalse();
	}

	@Test
	void stopCallbackThatOutlastsItsPhaseIsNotAwaitedAgain() {
		TestPropertyValues
			.of("spring.lifecycle.timeout-per-shutdown-phase=5s", "distributed-lock.ttl=5m",
					"distributed-lock.shutdown.timeout=100ms")
			.applyTo(this.context);
		CompletableFuture<Long> reachedLastPhase = new CompletableFuture<>();
		this.context.registerBean(SlowBean.class, () -> new SlowBean(Integer.MAX_VALUE / 2 - 100, (stopped) -> {
			reachedLastPhase.complete(System.nanoTime());
			stopped.run();
		}));
		startWithoutProperties(() -> new LeaderElection(this.context.getBean(LockTemplate.class), "leader", (token) -> {
		}, this.endOfTest::join).releaseAfterStopCallback());
		long start = System.nanoTime();
		begin(Event.STOP);
		assertThat(Duration.ofNanos(reachedLastPhase.join() - start)).isLessThan(Duration.ofSeconds(10));
	}

	@Test
	void longWaitForAScheduledTaskIsLogged() {
		this.scheduler.initialize();
		schedule(this.scheduler);
		start(election("leader"));
		awaitRuns(1);
		assertStopLogs("lock 'leader' waits for the scheduled task " + getClass().getName());
	}

	@Test
	void longWaitForAContainerIsLogged() {
		registerSlowBean(SmartLifecycle.DEFAULT_PHASE);
		start(election("leader"));
		assertStopLogs("lock 'leader' waits for the listener containers");
	}

	@Test
	void longWaitForTheStopCallbackIsLogged() {
		start(() -> new LeaderElection(this.context.getBean(LockTemplate.class), "leader", (token) -> {
		}, this.endOfTest::join));
		assertStopLogs("'leader' is still stopping");
	}

	@Test
	void expiryAfterAShutdownIsNotAttributedToTheStore() {
		Lease lease = this.observer.acquire(LockRequest.of("report").withTtl(Duration.ofSeconds(3)));
		this.observer.stop(Duration.ZERO);
		await().until(() -> !lease.isHeld());
		assertThatExceptionOfType(LockLostException.class).isThrownBy(lease::assertHeld)
			.withMessageContaining("the lock engine is stopped")
			.withMessageNotContaining("unavailable");
	}

	@ParameterizedTest
	@ValueSource(strings = { "custom", "custom with declaration", "of Spring Boot" })
	void customLifecycleProcessorIsReportedWithoutFailingTheStartup(String processor) {
		TestPropertyValues.of("distributed-lock.audit.fail-on-warning=true").applyTo(this.context);
		if (processor.startsWith("custom")) {
			this.context.register(CustomProcessor.class);
		}
		try (Warnings warnings = new Warnings()) {
			start(processor.endsWith("declaration") ? () -> election("leader").get().releaseAfterStopCallback()
					: election("leader"));
			assertThat(warnings.messages()).filteredOn((message) -> message.contains("bean 'lifecycleProcessor'"))
				.hasSize(processor.equals("custom") ? 1 : 0);
		}
	}

	private void closeWithATaskThatOutlastsTheContext() {
		this.executor.setWaitForTasksToCompleteOnShutdown(true);
		this.executor.setAwaitTerminationMillis(100);
		registerExecutor();
		start(election("leader"));
		this.executor.execute(this::work);
		awaitRuns(1);
		await().atMost(Duration.ofSeconds(30)).until(begin(Event.CLOSE)::isDone);
	}

	private void assertStopLogs(String text) {
		try (Warnings warnings = new Warnings()) {
			begin(Event.STOP);
			await().untilAsserted(() -> assertThat(warnings.messages()).anyMatch((message) -> message.contains(text)));
		}
	}

	private void schedule(Executor taskScheduler) {
		this.context.register(Scheduling.class);
		this.context.registerBean(SchedulingConfigurer.class, () -> (tasks) -> {
			tasks.setScheduler(taskScheduler);
			tasks.addFixedRateTask(this::work, Duration.ofMillis(1));
		});
	}

	private void registerExecutor() {
		this.context.registerBean("exports", ThreadPoolTaskExecutor.class, () -> this.executor);
	}

	private void registerSlowBean(int phase) {
		this.context.registerBean(SlowBean.class, () -> new SlowBean(phase, this.endOfTest::thenRun));
	}

	private void work() {
		this.runs.incrementAndGet();
		this.mayFinish.acquireUninterruptibly();
	}

	private void awaitRuns(int count) {
		await().until(() -> this.runs.get() == count);
	}

	private Supplier<LeaderElection> election(String name) {
		return () -> new LeaderElection(this.context.getBean(LockTemplate.class), name, (token) -> {
		}, () -> this.stopCallback.complete(true));
	}

	private void start(Supplier<LeaderElection> election) {
		TestPropertyValues
			.of("spring.lifecycle.timeout-per-shutdown-phase=5m", "distributed-lock.ttl=5m",
					"distributed-lock.shutdown.timeout=4m")
			.applyTo(this.context);
		startWithoutProperties(election);
	}

	private void startWithoutProperties(Supplier<LeaderElection> election) {
		this.context.register(DistributedLockAutoConfiguration.class, LifecycleAutoConfiguration.class);
		this.context.registerBean(LockStore.class, () -> this.server.connect("leader"));
		this.context.registerBean("leader", LeaderElection.class, election);
		this.context.refresh();
		await().until(this.context.getBean("leader", LeaderElection.class)::isLeader);
	}

	private CompletableFuture<Void> begin(Event event) {
		this.shutdown = CompletableFuture.runAsync(() -> event.applyTo(this.context),
				(task) -> new Thread(task).start());
		return this.shutdown;
	}

	private void assertRemainsHeld(String name) {
		this.stopCallback.join();
		await().during(Duration.ofMillis(200)).until(() -> isHeld(name));
	}

	private boolean isHeld(String name) {
		return this.observer.find(LockKey.of(name), null).isPresent();
	}

	@EnableScheduling
	static class Scheduling {

	}

	static class CustomProcessor {

		@Bean
		DefaultLifecycleProcessor lifecycleProcessor() {
			return new DefaultLifecycleProcessor();
		}

	}

}
