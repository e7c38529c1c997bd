package io.distributedlock.boot.autoconfigure.engine;

import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

import io.distributedlock.LockContext;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spring.reactive.ScheduleHook;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.BeanNameAware;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;

/**
 * Makes the engine the last part of the application to stop, and the first to start
 * again.
 * <ul>
 * <li>When the context is <b>stopped</b>, the engine stops in the last lifecycle phase,
 * and its stores close their connections.</li>
 * <li>When the context is <b>closed</b>, the engine admits callers through all phases and
 * until the other beans are destroyed, since that is when executors drain their queues.
 * If beans must not be reordered, the engine stops in the last phase.</li>
 * <li>When the context is <b>paused</b>, as between test classes, the engine continues to
 * run, so that the locks that are held are renewed and can be released.</li>
 * </ul>
 * <p>
 * The Reactor schedule hook is removed when the last context closes, and a later call
 * installs it again. Reactive calls on an engine outside a context should end before
 * then.
 */
public final class LockEngineShutdown
		implements SmartLifecycle, ApplicationListener<ContextClosedEvent>, Ordered, BeanNameAware, DisposableBean {

	private static final Logger logger = LoggerFactory.getLogger(LockEngineShutdown.class);

	/** Time for the last releases if earlier work has used up the timeout. */
	private static final Duration LAST_RELEASES = Duration.ofSeconds(1);

	private final ConfigurableApplicationContext context;

	private final ConfigurableListableBeanFactory beanFactory;

	private final Duration timeout;

	private final boolean reorderBeans;

	/** The configured timeout if the phase timeout replaces it, until that is logged. */
	private volatile @Nullable Duration ignoredTimeout;

	private String beanName = "";

	/** The part of the timeout that the current shutdown has not used. */
	private volatile Duration remaining;

	private volatile boolean running;

	private volatile boolean closing;

	/**
	 * Creates the shutdown.
	 * @param context contains the engine
	 * @param timeout how long to wait for work under locks
	 * @param phaseTimeout how long the application allows for one lifecycle phase
	 * @param reorderBeans whether the other beans are destroyed before the engine stops
	 */
	public LockEngineShutdown(ConfigurableApplicationContext context, Duration timeout, Duration phaseTimeout,
			boolean reorderBeans) {
		this.context = context;
		this.beanFactory = context.getBeanFactory();
		this.timeout = Collections.min(List.of(timeout, phaseTimeout));
		this.remaining = this.timeout;
		this.ignoredTimeout = (timeout.compareTo(phaseTimeout) >= 0) ? timeout : null;
		this.reorderBeans = reorderBeans;
		ScheduleHook.retain(this);
	}

	@Override
	public void setBeanName(String name) {
		this.beanName = name;
	}

	@Override
	public void start() {
		this.running = true;
		this.remaining = this.timeout;
		for (LockEngine engine : engines()) {
			warnOfIgnoredTimeout();
			engine.start();
		}
	}

	private void warnOfIgnoredTimeout() {
		Duration ignored = this.ignoredTimeout;
		this.ignoredTimeout = null;
		if (ignored != null) {
			logger.warn(
					"distributed-lock.shutdown.timeout ({}ms) is not shorter than"
							+ " spring.lifecycle.timeout-per-shutdown-phase ({}ms), which limits how long the shutdown"
							+ " waits for held locks. Reduce the first property or increase the second.",
					ignored.toMillis(), this.timeout.toMillis());
		}
	}

	/**
	 * Starts the engine of a stopped context, whose beans may need locks when they are
	 * destroyed.
	 */
	@Override
	public void onApplicationEvent(ContextClosedEvent event) {
		if (event.getApplicationContext() == this.context) {
			this.closing = true;
			if (!this.running) {
				start();
			}
		}
	}

	void awaitCurrentWork() {
		for (LockEngine engine : engines()) {
			spend(() -> engine.drain(this.timeout, LockContext.owner()));
		}
	}

	@Override
	public void stop() {
		this.running = false;
		if (this.closing && this.reorderBeans) {
			new DestructionOrder(this.beanFactory).destroyLast(this.beanName, engineNames());
			return;
		}
		for (LockEngine engine : engines()) {
			finish(engine);
			engine.suspend();
		}
	}

	/**
	 * Runs after the application's beans are destroyed and before the engine is closed.
	 */
	@Override
	public void destroy() {
		try {
			// After a failed startup, the engine is closed without waiting.
			if (this.closing) {
				for (LockEngine engine : engines().stream().filter(LockEngine::isRunning).toList()) {
					spend(() -> new DrainingExecutors(this.beanFactory).await(engine, this.remaining));
					finish(engine);
				}
			}
		}
		finally {
			ScheduleHook.release(this);
		}
	}

	private void spend(Runnable wait) {
		long start = System.nanoTime();
		wait.run();
		this.remaining = this.remaining.minusNanos(System.nanoTime() - start);
	}

	private void finish(LockEngine engine) {
		Duration least = Collections.min(List.of(this.timeout, LAST_RELEASES));
		if (!engine.finish(Collections.max(List.of(this.remaining, least)), LockContext.owner())
				&& !engine.isRunning()) {
			logger.warn(
					"Locks were still held {}ms after shutdown began: {}."
							+ " They are not released, because their critical sections may still be running, and"
							+ " they expire after their ttl. Increase distributed-lock.shutdown.timeout (and"
							+ " spring.lifecycle.timeout-per-shutdown-phase) if these methods need more time.",
					this.timeout.toMillis(),
					engine.held().stream().map((held) -> held.key().toDisplayString()).toList());
		}
	}

	// With distributed-lock.enabled=false there may be no engine, and none is created.
	private List<String> engineNames() {
		return Arrays.stream(this.beanFactory.getBeanNamesForType(LockEngine.class, false, false))
			.filter(this.beanFactory::containsSingleton)
			.toList();
	}

	private List<LockEngine> engines() {
		return engineNames().stream().map((name) -> this.beanFactory.getBean(name, LockEngine.class)).toList();
	}

	@Override
	public boolean isRunning() {
		return this.running;
	}

	@Override
	public boolean isPauseable() {
		return false;
	}

	@Override
	public int getPhase() {
		return Integer.MIN_VALUE;
	}

	@Override
	public int getOrder() {
		return HIGHEST_PRECEDENCE;
	}

	@Override
	public boolean supportsAsyncExecution() {
		return false;
	}

}
