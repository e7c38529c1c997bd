package io.distributedlock.engine;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;

import io.distributedlock.LockOwner;
import io.distributedlock.engine.acquire.AcquireContext;
import io.distributedlock.engine.gate.EngineContext;
import io.distributedlock.engine.gate.KeyGate;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.engine.store.Waits;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.engine.time.EngineLog;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.SuspendableLockStore;
import org.jspecify.annotations.Nullable;

/**
 * The state machine that starts, stops and closes an engine. The methods of
 * {@link LockEngine} with the same names document the transitions for applications.
 *
 * <pre>
 * state     entered by    from               admits callers  renews leases
 * running   start         all but closed     yes             yes
 * draining  drain         running            yes             yes
 * stopping  stop, finish  running, draining  no              yes
 * stopped   end of stop   stopping           no              no
 * closed    close         all                no              no
 * </pre>
 *
 * A new engine is running. After {@link #finish}, it remains in "stopping" so that leases
 * are renewed until it is closed. {@link #suspend} affects only the connections of the
 * stores.
 * <p>
 * The state consists of volatile flags that only this class changes. Each flag is stored
 * in the part that reads it, so that acquiring a lock takes no mutex of the lifecycle:
 * admission in {@link AcquireContext}, renewal in the watchdog, and "closed" in the
 * timers. Transitions take no mutex either, because {@link #start} and {@link #close}
 * must be able to proceed while another thread waits in {@link #drain} or {@link #stop}.
 * <p>
 * Concurrent transitions are therefore not atomic. That is safe because mutual exclusion
 * depends on none of the flags. A lease that is not renewed counts as lost at its local
 * deadline, before the store expires it (rule E6). No transition releases a lock under
 * work that can still continue: {@link #close} releases only the leases of the owner that
 * ends the application and of threads in {@link System#exit}, and all others expire. Each
 * wait for holders has a timeout, and also ends when {@link #start} is called or the
 * thread is interrupted.
 */
final class EngineLifecycle {

	private static final long DRAIN_PAUSE = 5_000_000;

	private final EngineContext context;

	private final AcquireContext callers;

	private final Collection<StoreGates> stores;

	private final List<ExecutorService> executors;

	private final Duration commandTimeout;

	/** The owner that has called {@link #finish}, or null if there is none. */
	private volatile @Nullable LockOwner ending;

	/** The shutdown that {@link #drain} has begun, or null if there is none. */
	private volatile @Nullable LastWork draining;

	EngineLifecycle(EngineParts parts) {
		this.context = parts.context();
		this.callers = parts.callers();
		this.stores = parts.stores().values();
		this.executors = parts.executors();
		this.commandTimeout = parts.commandTimeout();
	}

	boolean isRunning() {
		return this.callers.isRunning();
	}

	void start() {
		if (this.context.timers().isClosed()) {
			throw new IllegalStateException("This lock engine is closed. Create a new engine.");
		}
		AttemptId.discardUnusedBits();
		suspendableStores().forEach(SuspendableLockStore::resume);
		this.context.watchdog().renewing(true);
		this.ending = null;
		this.draining = null;
		this.stores.forEach((gates) -> gates.backgroundReleases().setEnabled(true));
		this.callers.running(true);
	}

	void suspend() {
		suspendableStores().forEach(SuspendableLockStore::suspend);
	}

	void drain(Duration timeout, LockOwner ending) {
		LastWork work = new LastWork(this.stores, ending, this.context.clock().now());
		this.draining = work;
		// Even a free lock takes one command to acquire.
		limitWaits(work, (timeout.compareTo(this.commandTimeout) > 0) ? timeout : this.commandTimeout);
		await(timeout, work.currentWorkHasEnded(), () -> this.draining == work);
	}

	boolean stop(Duration timeout) {
		boolean idle = rejectCallersAndAwait(timeout, (now) -> isIdle());
		// Another thread may have started the engine again during the wait.
		if (!isRunning()) {
			this.context.watchdog().renewing(false);
		}
		return idle;
	}

	boolean finish(Duration timeout, LockOwner ending) {
		this.ending = ending;
		return rejectCallersAndAwait(timeout, new LastWork(this.stores, ending, this.context.clock().now())::hasEnded);
	}

	void close() {
		LockOwner ending = this.ending;
		if (ending != null) {
			Waits.get(LastWork.giveBack(ending, this.stores));
		}
		stop(Duration.ZERO);
		this.context.watchdog().close();
		this.context.timers().close();
		this.executors.forEach(ExecutorService::shutdown);
		for (StoreGates gates : this.stores) {
			try {
				gates.calls().store().close();
			}
			catch (RuntimeException ex) {
				EngineLog.logger.warn("The store '{}' could not be closed", gates.name(), ex);
			}
		}
	}

	private List<SuspendableLockStore> suspendableStores() {
		return this.stores.stream()
			.map((gates) -> gates.calls().store())
			.filter(SuspendableLockStore.class::isInstance)
			.map(SuspendableLockStore.class::cast)
			.toList();
	}

	private void limitWaits(LastWork work, Duration limit) {
		if (this.draining == work) {
			work.rejectWaitsLongerThan(limit);
			this.context.timers().schedule(() -> limitWaits(work, limit), LastWork.LOOKING_PAUSE);
		}
	}

	private boolean rejectCallersAndAwait(Duration timeout, LongPredicate over) {
		this.callers.running(false);
		for (StoreGates gates : this.stores) {
			gates.backgroundReleases().setEnabled(false);
			gates.all().forEach(KeyGate::shutDown);
		}
		// Regardless of the timeout, because their callers rely on these releases.
		await(this.commandTimeout.multipliedBy(2),
				(now) -> this.stores.stream().allMatch((gates) -> gates.backgroundReleases().isIdle()),
				() -> !isRunning());
		return await(timeout, over, () -> !isRunning());
	}

	private boolean await(Duration timeout, LongPredicate over, BooleanSupplier stopping) {
		// The conversion and the sum saturate if the timeout is practically unlimited.
		long end = Clock.plus(this.context.clock().now(), TimeUnit.NANOSECONDS.convert(timeout));
		boolean done = over.test(this.context.clock().now());
		while (!done && stopping.getAsBoolean() && this.context.clock().now() < end
				&& !Thread.currentThread().isInterrupted()) {
			LockSupport.parkNanos(this.context.clock().park(DRAIN_PAUSE));
			done = over.test(this.context.clock().now());
		}
		return done;
	}

	private boolean isIdle() {
		return this.stores.stream().flatMap((gates) -> gates.all().stream()).noneMatch(KeyGate::isBusy);
	}

}
