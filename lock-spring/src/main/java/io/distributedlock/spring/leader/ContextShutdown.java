package io.distributedlock.spring.leader;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.util.ObjectUtils;

/**
 * Delays the release of a leader's lock until a stopping application context has finished
 * the work that had begun before the stop request. Spring reports neither the beginning
 * of a stop nor the end of a phase, so three lifecycle beans observe them.
 * <p>
 * Spring calls these beans one after another, and only they change the stage. The thread
 * of the election only reads it.
 */
final class ContextShutdown {

	/** A release that is delayed for longer is logged. */
	static final Duration SILENT_WAIT = Duration.ofSeconds(3);

	private static final Logger logger = LoggerFactory.getLogger(LeaderElection.class);

	private static final String PHASE_TIMEOUT = "spring.lifecycle.timeout-per-shutdown-phase";

	private static final String AWAIT_TERMINATION = "spring.task.scheduling.shutdown.await-termination";

	private static final String PROCESSOR = "lifecycleProcessor";

	/** After the listener containers, and before the web server's graceful shutdown. */
	private static final int AFTER_CONTAINERS = SmartLifecycle.DEFAULT_PHASE - 1023;

	private static final int AFTER_EXECUTORS = SmartLifecycle.DEFAULT_PHASE / 2 - 1;

	private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

	private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(true);

	private volatile Stage stage = Stage.RUNNING;

	private volatile RunningTasks tasks = new RunningTasks();

	private volatile @Nullable ConfigurableApplicationContext context;

	private volatile boolean waitsForWork = true;

	private volatile long beganAt;

	private volatile boolean closing;

	private volatile boolean destroyed;

	/**
	 * Registers the lifecycle beans.
	 * @param election the bean name of the election
	 * @param onBegin runs on the stopping thread before Spring stops the election
	 * @param release returns the event that the context awaits before it stops the store
	 */
	void register(ConfigurableApplicationContext context, String election, Runnable onBegin,
			Supplier<CompletableFuture<?>> release) {
		this.context = context;
		ConfigurableListableBeanFactory beans = context.getBeanFactory();
		context.addApplicationListener((event) -> {
			if (event instanceof ContextClosedEvent && event.getSource() == context) {
				this.closing = true;
			}
			if (event instanceof ContextRefreshedEvent && event.getSource() == context && this.waitsForWork) {
				warnOfCustomProcessor(beans, election);
			}
		});
		String prefix = election + "#" + ObjectUtils.getIdentityHexString(this);
		beans.registerSingleton(prefix + ".begin", new Observer(SmartLifecycle.DEFAULT_PHASE, () -> {
			this.beganAt = System.nanoTime();
			this.stage = Stage.CONTAINERS_STOPPING;
			recordTasks();
			onBegin.run();
			return DONE;
		}));
		// Spring stops a dependent bean first.
		beans.registerDependentBean(election, prefix + ".begin");
		beans.registerSingleton(prefix + ".containers", new Observer(AFTER_CONTAINERS, () -> {
			this.stage = hasTimedOut(context) ? Stage.TIMED_OUT : Stage.CONTAINERS_STOPPED;
			this.beganAt = System.nanoTime();
			return DONE;
		}));
		beans.registerSingleton(prefix + ".release", new Observer(AFTER_EXECUTORS, () -> {
			// The pools of a closing context are not paused, so they are still polled.
			if (this.stage == Stage.CONTAINERS_STOPPED && !this.closing) {
				this.stage = hasTimedOut(context) ? Stage.TIMED_OUT : Stage.EXECUTORS_PAUSED;
			}
			// The tasks of a second check may also end only when their pool is destroyed.
			CompletableFuture<?> passedOn = this.tasks.passedOn.isDone() ? new CompletableFuture<>()
					: this.tasks.passedOn;
			return mustNotDelay(context) ? DONE : CompletableFuture.anyOf(release.get(), passedOn);
		}));
	}

	private static void warnOfCustomProcessor(ConfigurableListableBeanFactory beans, String election) {
		if (!beans.containsBeanDefinition(PROCESSOR)) {
			return;
		}
		Method factory = (beans.getMergedBeanDefinition(PROCESSOR) instanceof RootBeanDefinition definition)
				? definition.getResolvedFactoryMethod() : null;
		if (factory == null || !factory.getDeclaringClass().getName().startsWith("org.springframework.boot.")) {
			logger.warn("The application defines the bean '{}', whose shutdown timeout the election '{}' cannot read."
					+ " If that timeout is shorter than {} (30s by default), the lock can be released while a listener"
					+ " is still working. Remove the bean and set that property instead, or call"
					+ " releaseAfterStopCallback() on the election if its stop callback waits for all of its work.",
					PROCESSOR, election, PHASE_TIMEOUT);
		}
	}

	// The tasks of a busy pool may end only when it is destroyed. A scheduler with an
	// await-termination period also waits then, and that period must not be extended.
	private boolean mustNotDelay(ConfigurableApplicationContext context) {
		return this.stage == Stage.TIMED_OUT || this.tasks.inThreadPools(!this.closing)
				|| (this.closing && this.tasks.inScheduledMethods()
						&& context.getEnvironment().containsProperty(AWAIT_TERMINATION + "-period")
						&& context.getEnvironment().getProperty(AWAIT_TERMINATION, Boolean.class, false));
	}

	// Spring continues silently after a timeout or an interrupt.
	private boolean hasTimedOut(ConfigurableApplicationContext context) {
		// Without Spring Boot's bean, the default of Spring Framework applies.
		String value = context.containsBeanDefinition(PROCESSOR)
				? context.getEnvironment().getProperty(PHASE_TIMEOUT, "").strip() : "10s";
		Duration timeout = DurationFormatterUtils.detectAndParse(value.isEmpty() ? "30s" : value);
		return Thread.currentThread().isInterrupted()
				|| Duration.ofNanos(System.nanoTime() - this.beganAt).compareTo(timeout) >= 0;
	}

	boolean hasBegun() {
		return this.stage != Stage.RUNNING;
	}

	void destroy() {
		this.destroyed = true;
	}

	void ignoreWork() {
		this.waitsForWork = false;
	}

	/** Records the tasks that can be the leader's work, if the context is stopping. */
	void recordTasks() {
		ConfigurableApplicationContext current = this.context;
		if (current != null && this.waitsForWork && hasBegun()) {
			this.tasks = RunningTasks.of(current.getBeanFactory());
		}
	}

	/**
	 * Releases the lease when the work of a stopping context has ended, the lease is lost
	 * or the context starts again.
	 */
	void releaseAfterWork(Lease lease) {
		ConfigurableApplicationContext current = this.context;
		String name = lease.key().toDisplayString();
		long start = System.nanoTime();
		// The daemon thread continues a wait that has been logged.
		boolean logged = Thread.currentThread().isDaemon();
		boolean timedOut = false;
		while (current != null && this.waitsForWork && hasBegun() && lease.isHeld() && !isIdle()) {
			if (!timedOut && this.stage == Stage.TIMED_OUT) {
				timedOut = true;
				logger
					.warn("The leader's lock '{}' is not released, because a container, an executor or another bean did"
							+ " not stop in time. Another instance takes over when this context has stopped and the lock"
							+ " has expired. Increase {} if the work needs more time.", name, PHASE_TIMEOUT);
			}
			if (timedOut && this.destroyed) {
				return;
			}
			boolean closed = !current.isActive() && !Thread.currentThread().isDaemon();
			if (!logged && !timedOut && (closed || System.nanoTime() - start > SILENT_WAIT.toNanos())) {
				logged = true;
				logger.warn("The release of the leader's lock '{}' waits for {}. If that work outlasts the application"
						+ " context, another instance takes over only when the lock has expired. If the stop callback"
						+ " waits for all of the leader's work, call releaseAfterStopCallback() on the election.", name,
						(this.stage == Stage.CONTAINERS_STOPPING) ? "the listener containers and other beans to stop"
								: String.join(" and ", this.tasks.names()));
			}
			if (closed) {
				// The wait must not keep the JVM alive. It cannot end here, because
				// the engine of a parent context would renew the lease indefinitely.
				Thread daemon = new Thread(() -> releaseAfterWork(lease), Thread.currentThread().getName());
				daemon.setDaemon(true);
				daemon.start();
				return;
			}
			LockSupport.parkNanos(POLL_INTERVAL.toNanos());
		}
		lease.release();
	}

	// Both kinds are checked each time, so that the log names only unfinished tasks.
	private boolean isIdle() {
		Stage current = this.stage;
		return (current == Stage.CONTAINERS_STOPPED || current == Stage.EXECUTORS_PAUSED)
				&& !(this.tasks.inThreadPools(current == Stage.EXECUTORS_PAUSED) | this.tasks.inScheduledMethods())
				&& !this.tasks.addPassedTasks(current == Stage.EXECUTORS_PAUSED);
	}

	private enum Stage {

		RUNNING, CONTAINERS_STOPPING, CONTAINERS_STOPPED, EXECUTORS_PAUSED, TIMED_OUT

	}

	/** Performs a transition when its phase stops, and delays it until an event. */
	private final class Observer implements SmartLifecycle {

		private final int phase;

		private final Supplier<CompletableFuture<?>> onStop;

		private volatile boolean running = true;

		Observer(int phase, Supplier<CompletableFuture<?>> onStop) {
			this.phase = phase;
			this.onStop = onStop;
		}

		@Override
		public void start() {
			this.running = true;
			ContextShutdown.this.stage = Stage.RUNNING;
		}

		@Override
		public void stop() {
			stop(() -> {
			});
		}

		@Override
		public void stop(Runnable callback) {
			this.running = false;
			this.onStop.get().whenComplete((result, failure) -> callback.run());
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
