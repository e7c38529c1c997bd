package io.distributedlock.spring.leader;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongConsumer;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.concurrent.Futures;
import io.distributedlock.concurrent.ThreadRecovery;
import io.distributedlock.policy.TtlDivisors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.BeanNameAware;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Runs work on the one instance that holds a lock. Declare it as a bean. The leader stops
 * its work on shutdown, when the lock is lost, when the start callback throws, and when
 * only a third of the ttl remains because renewals fail.
 * <p>
 * When the application context stops, the lock is released only after the stop callback
 * has returned, Spring's listener containers have stopped, and the tasks that its
 * schedulers and executors had begun have ended. See {@link #releaseAfterStopCallback()}.
 * <p>
 * The class is not final, so that it can be injected with {@code @Lazy}.
 */
public class LeaderElection implements SmartLifecycle, DisposableBean, BeanNameAware, ApplicationContextAware {

	private static final Logger logger = LoggerFactory.getLogger(LeaderElection.class);

	private static final Duration CHECK_INTERVAL = Duration.ofMillis(50);

	private static final Duration FIRST_REPLY_TIMEOUT = Duration.ofSeconds(2);

	private static final LockSettings SETTINGS = LockSettings.DEFAULTS.withTtl(null)
		.withFair(null)
		.withWaitTime(LockSettings.MAX_DURATION)
		.withMaxHold(LockSettings.MAX_DURATION);

	/** On a thread that calls a callback, the event that this thread delays. */
	private final ThreadLocal<@Nullable CompletableFuture<Boolean>> ownEvent = new ThreadLocal<>();

	private final ContextShutdown shutdown = new ContextShutdown();

	private final LockTemplate locks;

	private final LockRequest request;

	private final String displayName;

	private final LongConsumer onStart;

	private final AutoCloseable onStop;

	private volatile CompletableFuture<Boolean> stopRequest = CompletableFuture.completedFuture(true);

	private CompletableFuture<?> latestRun = this.stopRequest;

	/** Completes when the callbacks of the latest leadership have returned. */
	private volatile CompletableFuture<Boolean> term = this.stopRequest;

	private volatile @Nullable Lease leadership;

	private String beanName = "";

	/**
	 * Creates an election that starts and stops with the application context.
	 * @param locks the template that acquires the lock
	 * @param name the name of the lock, which all tenants share
	 * @param onStart starts the work with the fencing token, and is interrupted if it is
	 * still running when the leadership ends
	 * @param onStop blocks until the work has ended. If {@code onStart} ignores the
	 * interrupt, it is called both before and after {@code onStart} returns
	 */
	public LeaderElection(LockTemplate locks, String name, LongConsumer onStart, AutoCloseable onStop) {
		this.locks = locks;
		this.request = LockRequest.of(LockKey.of(name), SETTINGS).asGlobal();
		this.displayName = this.request.key().toDisplayString();
		this.onStart = Objects.requireNonNull(onStart, "onStart");
		this.onStop = Objects.requireNonNull(onStop, "onStop");
		if (!(locks instanceof Advised)) {
			locks.check(this.request);
		}
	}

	/**
	 * Declares that all of the leader's work has ended when the stop callback returns. A
	 * shutdown then releases the lock without waiting for listener containers or tasks.
	 * @return this election
	 */
	public LeaderElection releaseAfterStopCallback() {
		this.shutdown.ignoreWork();
		return this;
	}

	@Override
	public void setBeanName(String name) {
		this.beanName = name;
	}

	@Override
	public void setApplicationContext(ApplicationContext applicationContext) {
		if (applicationContext instanceof ConfigurableApplicationContext context) {
			// A callback that closes the context must not wait for itself.
			this.shutdown.register(context, this.beanName,
					() -> Optional.ofNullable(this.ownEvent.get()).ifPresent((event) -> event.complete(true)),
					() -> (this.ownEvent.get() != this.term) ? requestStop() : this.term);
			context.addApplicationListener(new StartedWorkCheck(context, this.beanName, this));
		}
	}

	/**
	 * Returns the name of the lock.
	 * @return the name
	 */
	public String name() {
		return this.request.key().name();
	}

	/**
	 * Returns whether this instance leads, without querying the store.
	 * @return false as soon as the lock is lost or the work is being stopped
	 */
	public boolean isLeader() {
		Lease lease = this.leadership;
		return lease != null && isRunning() && lease.isHeld();
	}

	/**
	 * Queries the store for the instance that holds the lock.
	 * @return the id of the instance, or empty if no instance holds the lock
	 * @throws LockStoreException if the store is unavailable
	 */
	public Optional<String> leader() {
		this.locks.check(this.request);
		if (!(target() instanceof LockInspector inspector)) {
			throw new IllegalStateException("The leader of '" + this.displayName
					+ "' cannot be queried. Use a LockTemplate that implements LockInspector, such as LockEngine.");
		}
		return inspector.find(this.request.key(), inspector.settingsInForce().getOrDefault(name(), SETTINGS).store())
			.filter((lock) -> lock.state() == StoredLock.State.HELD)
			.map(StoredLock::instance);
	}

	// The proxy of a @Lazy template implements only LockTemplate.
	private @Nullable Object target() {
		return (this.locks instanceof Advised proxy)
				? ThrowingSupplier.of(() -> Optional.ofNullable(proxy.getTargetSource().getTarget())).get().orElse(null)
				: this.locks;
	}

	/**
	 * Joins the election, and waits for up to two seconds until it is known whether this
	 * instance leads.
	 */
	@Override
	public void start() {
		this.locks.check(this.request);
		Futures.join(join().completeOnTimeout(false, FIRST_REPLY_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS));
	}

	private synchronized CompletableFuture<Boolean> join() {
		CompletableFuture<Boolean> decided = new CompletableFuture<>();
		// An unfinished run may be waiting for the caller.
		if (!this.latestRun.isDone()) {
			decided.complete(false);
		}
		if (!isRunning()) {
			CompletableFuture<Boolean> stop = new CompletableFuture<>();
			this.stopRequest = stop;
			this.latestRun = this.latestRun.whenCompleteAsync(
					(result, failure) -> ThreadRecovery.restarting(() -> run(stop, decided), stop::isDone).run(),
					this::startThread);
		}
		return decided;
	}

	/**
	 * Leaves the election. Waits for the release, unless a callback is the caller or the
	 * context is stopping. The leader's work must call {@link #stop(Runnable)} instead,
	 * because the release waits for that work.
	 */
	@Override
	public void stop() {
		CountDownLatch stopped = new CountDownLatch((this.ownEvent.get() != null) ? 0 : 1);
		stop(stopped::countDown);
		try {
			stopped.await();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	@Override
	public void stop(Runnable callback) {
		boolean wasRunning = isRunning();
		CompletableFuture<?> run = requestStop();
		if (wasRunning) {
			// Only a task that has begun by now can have seen that this instance leads.
			this.shutdown.recordTasks();
		}
		// During a shutdown, the release waits for the end of the current phase.
		(this.shutdown.hasBegun() ? this.term : run).whenComplete((result, failure) -> callback.run());
	}

	/** Ends the election after a failed startup, when Spring may not call stop. */
	@Override
	public void destroy() {
		requestStop();
		this.shutdown.destroy();
	}

	private synchronized CompletableFuture<?> requestStop() {
		this.stopRequest.complete(true);
		return this.latestRun;
	}

	@Override
	public boolean isRunning() {
		return !this.stopRequest.isDone();
	}

	// One thread performs all transitions in order: acquire, start, stop, release. Other
	// threads only complete futures, and a restart waits for the previous run. The start
	// callback has a separate thread, so that it cannot prevent the stop.
	private void run(CompletableFuture<Boolean> stop, CompletableFuture<Boolean> decided) {
		Level level = Level.WARN;
		while (!stop.isDone()) {
			try {
				if (!decided.isDone() && isFollower()) {
					decided.complete(false);
				}
				CompletableFuture<Lease> acquisition = this.locks
					.acquireAsync(this.request.withOwner(LockOwner.create("leader election")));
				CompletableFuture.anyOf(acquisition, stop).join();
				if (!acquisition.cancel(false)) {
					Lease lease = acquisition.join();
					// Set before the check of the stop request, so that stop cannot miss
					// it.
					this.term = new CompletableFuture<>();
					this.ownEvent.set(this.term);
					try {
						lead(lease, stop, decided);
						level = Level.WARN;
					}
					finally {
						this.term.complete(true);
						this.shutdown.releaseAfterWork(lease);
					}
				}
			}
			catch (Throwable ex) {
				logger.atLevel(level)
					.setCause(ex)
					.log("The election of a leader for '{}' failed and is repeated every second. Further failures are logged at DEBUG until this instance has led.",
							this.displayName);
				level = Level.DEBUG;
			}
			decided.complete(false);
			await(stop, Duration.ofSeconds(1));
		}
	}

	// A waiting acquisition does not report that the store has rejected it.
	private boolean isFollower() {
		try {
			return leader().isPresent();
		}
		catch (RuntimeException ex) {
			// The acquisition reports an outage, and also works without inspection.
			return ex instanceof LockStoreException;
		}
	}

	private void lead(Lease lease, CompletableFuture<Boolean> stop, CompletableFuture<Boolean> decided) {
		// Throws for a local lease (on-outage = local), which excludes no other instance.
		long token = lease.fencingToken();
		Duration margin = lease.remaining().dividedBy(TtlDivisors.LEADER_MARGIN);
		if (stop.isDone() || margin.isZero()) {
			return;
		}
		CompletableFuture<Object> failed = new CompletableFuture<>();
		CompletableFuture<Object> ended = CompletableFuture.anyOf(stop, failed);
		CompletableFuture<Boolean> started = new CompletableFuture<>();
		lease.onLost(failed::complete);
		logger.info("This instance is the leader of '{}' with token {}", this.displayName, token);
		this.leadership = lease;
		decided.complete(true);
		Thread starter = startThread(() -> startWork(token, started, failed));
		try {
			while (!await(ended, CHECK_INTERVAL) && lease.remaining().compareTo(margin) > 0) {
				// A slow acquisition understates the ttl until the first renewal.
				margin = Collections.max(List.of(margin, lease.remaining().dividedBy(TtlDivisors.LEADER_MARGIN)));
			}
		}
		finally {
			this.leadership = null;
			if (!started.isDone()) {
				starter.interrupt();
			}
			stepDown(started, margin);
		}
		logger.info("This instance is no longer the leader of '{}'", this.displayName);
		if (failed.complete(true) && !stop.isDone()) {
			logger.warn("This instance stopped leading '{}' because the lock was not renewed in time."
					+ " Check the connection to the store '{}'.", this.displayName, lease.store());
		}
	}

	private void startWork(long token, CompletableFuture<Boolean> started, CompletableFuture<Object> failed) {
		this.ownEvent.set(started);
		try {
			this.onStart.accept(token);
		}
		catch (Throwable ex) {
			// An exception is expected if the election has interrupted the callback.
			if (this.leadership != null) {
				logger.error("The start callback of '{}' failed, so this instance steps down", this.displayName, ex);
				failed.complete(ex);
			}
		}
		finally {
			started.complete(true);
		}
	}

	private void stepDown(CompletableFuture<Boolean> started, Duration margin) {
		CompletableFuture<Boolean> stopped = new CompletableFuture<>();
		long silentWait = Math.min(margin.toNanos(), ContextShutdown.SILENT_WAIT.toNanos());
		stopped.orTimeout(silentWait, TimeUnit.NANOSECONDS).exceptionally((timeout) -> {
			logger.warn("The leader of '{}' is still stopping, and does not release the lock until its callbacks"
					+ " return. Look for the threads 'lock-leader-*' in a thread dump.", this.displayName);
			return false;
		});
		if (!await(started, margin.dividedBy(10))) {
			stopWork();
			started.join();
		}
		stopWork();
		stopped.complete(true);
	}

	private void stopWork() {
		try {
			this.onStop.close();
		}
		catch (Throwable ex) {
			logger.error("The stop callback of '{}' failed, so its work may still be running", this.displayName, ex);
		}
		// An interrupt that the callback has restored concerns only that callback.
		Thread.interrupted();
	}

	private static boolean await(CompletableFuture<?> event, Duration timeout) {
		try {
			event.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
			return true;
		}
		catch (InterruptedException | ExecutionException | TimeoutException ex) {
			// The election owns this thread, and ends it through the stop request only.
			return false;
		}
	}

	private Thread startThread(Runnable task) {
		Thread thread = new Thread(task, "lock-leader-" + this.displayName);
		// Keeps a follower without a web server alive.
		thread.setDaemon(false);
		thread.start();
		return thread;
	}

}
