package io.distributedlock.spring.leader;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.spring.method.DurationText;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.util.ObjectUtils;

/**
 * Delays the release of a leader's lock until a stopping application context has finished
 * its work. Spring reports neither the beginning of a stop nor the end of a phase, so
 * three lifecycle beans observe them.
 * <p>
 * Spring calls these beans one after another, and only they change the stage. The thread
 * of the election only reads it.
 */
final class ContextShutdown {

	private static final Logger logger = LoggerFactory.getLogger(LeaderElection.class);

	private static final String PHASE_TIMEOUT = "spring.lifecycle.timeout-per-shutdown-phase";

	/** After the listener containers, and before the web server's graceful shutdown. */
	private static final int AFTER_CONTAINERS = SmartLifecycle.DEFAULT_PHASE - 1023;

	private static final int AFTER_EXECUTORS = SmartLifecycle.DEFAULT_PHASE / 2 - 1;

	private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

	private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(true);

	private volatile Stage stage = Stage.RUNNING;

	private volatile RunningTasks tasks = new RunningTasks(List.of());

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
		ConfigurableListableBeanFactory beans = context.getBeanFactory();
		context.addApplicationListener((event) -> {
			if (event instanceof ContextClosedEvent && event.getSource() == context) {
				this.closing = true;
			}
		});
		String prefix = election + "#" + ObjectUtils.getIdentityHexString(this);
		beans.registerSingleton(prefix + ".begin", new Observer(SmartLifecycle.DEFAULT_PHASE, () -> {
			this.tasks = RunningTasks.of(beans);
			this.beganAt = System.nanoTime();
			this.stage = Stage.CONTAINERS_STOPPING;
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
			// The tasks of a pool that is still busy may end only when it is destroyed.
			return (this.stage == Stage.TIMED_OUT || this.tasks.inThreadPools(!this.closing)) ? DONE : release.get();
		}));
	}

	// Spring continues silently after a timeout or an interrupt.
	private boolean hasTimedOut(ConfigurableApplicationContext context) {
		// Without Spring Boot's bean, the default of Spring Framework applies.
		Duration timeout = DurationText.parse(context.containsBeanDefinition("lifecycleProcessor")
				? context.getEnvironment().getProperty(PHASE_TIMEOUT, "30s").strip() : "10s");
		return Thread.currentThread().isInterrupted()
				|| Duration.ofNanos(System.nanoTime() - this.beganAt).compareTo(timeout) >= 0;
	}

	boolean hasBegun() {
		return this.stage != Stage.RUNNING;
	}

	void destroy() {
		this.destroyed = true;
	}

	/**
	 * Waits for the work of a stopping context, unless the lease is lost or the context
	 * starts again.
	 * @return false if the lease must not be released, because the work may continue
	 */
	boolean awaitWork(Lease lease) {
		// A single check can miss a task that moves from a queue to a thread.
		int idleChecks = 0;
		boolean timedOut = false;
		while (idleChecks < 2 && hasBegun() && lease.isHeld()) {
			if (!timedOut && this.stage == Stage.TIMED_OUT) {
				timedOut = true;
				logger
					.warn("The leader's lock '{}' is not released, because a container, an executor or another bean did"
							+ " not stop in time. Another instance takes over when this context has stopped and the lock"
							+ " has expired. Increase {} if the work needs more time.", lease.key().toDisplayString(),
							PHASE_TIMEOUT);
			}
			if (timedOut && this.destroyed) {
				return false;
			}
			LockSupport.parkNanos(POLL_INTERVAL.toNanos());
			idleChecks = isIdle() ? idleChecks + 1 : 0;
		}
		return true;
	}

	private boolean isIdle() {
		Stage current = this.stage;
		return (current == Stage.CONTAINERS_STOPPED || current == Stage.EXECUTORS_PAUSED)
				&& !this.tasks.inScheduledMethods() && !this.tasks.inThreadPools(current == Stage.EXECUTORS_PAUSED);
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
