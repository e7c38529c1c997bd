package io.distributedlock.engine.acquire;

import java.time.Duration;
import java.util.concurrent.Executor;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.deadlock.DeadlockDetector;
import io.distributedlock.engine.gate.EngineContext;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.engine.settings.EngineOptions;
import io.distributedlock.engine.stats.HotKeys;
import io.distributedlock.engine.stats.Listeners;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.engine.time.Timers;
import io.distributedlock.hook.OverloadException;
import io.distributedlock.job.Markers;

/**
 * What all callers of one engine have in common on their way to a lock: whether they are
 * admitted, who looks for deadlocks among them, and who is told how they fared.
 */
public final class AcquireContext {

	private final EngineContext engine;

	private final DeadlockDetector deadlocks;

	private final HotKeys hotKeys;

	final RecentTimeouts timeouts = new RecentTimeouts();

	public AcquireContext(EngineContext engine, DeadlockDetector deadlocks, HotKeys hotKeys) {
		this.engine = engine;
		this.deadlocks = deadlocks;
		this.hotKeys = hotKeys;
	}

	Clock clock() {
		return this.engine.clock();
	}

	Timers timers() {
		return this.engine.timers();
	}

	EngineOptions options() {
		return this.engine.options();
	}

	Listeners listeners() {
		return this.engine.listeners();
	}

	Executor callbacks() {
		return this.engine.callbacks();
	}

	public DeadlockDetector deadlocks() {
		return this.deadlocks;
	}

	// ---- Who is admitted

	boolean isRunning() {
		return this.engine.state().isRunning();
	}

	/**
	 * Tells whether a caller is let in. Code that runs under a lock may re-enter it while
	 * this instance shuts down, since it could not finish otherwise.
	 */
	boolean admits(StoreGates gates, LockKey key, LockOwner owner) {
		return isRunning() || reenters(gates, key, owner);
	}

	/** Tells whether an owner has a lock already. */
	boolean reenters(StoreGates gates, LockKey key, LockOwner owner) {
		return gates.openLeases(key, owner).stream().anyMatch(Lease::isHeld);
	}

	// ---- How callers fared

	/** A caller had to wait for somebody else, and does so no longer. */
	void hasWaited(LockKey key, StoreGates gates, long since) {
		this.hotKeys.waited(key, gates.name(), clock().now() - since);
	}

	/** Tells listeners why a caller did not get a lock. */
	void tellOfFailure(LockKey key, String store, Throwable failure, Duration waited) {
		if (failure instanceof LockNotAcquiredException refused) {
			if (refused.reason() == Reason.TIMED_OUT) {
				this.timeouts.add(key, waited.toNanos(), clock().now());
			}
			else if (refused.reason() == Reason.PREDICTED_TIMEOUT) {
				// Such a caller has not waited, but others do.
				this.timeouts.add(key, RecentTimeouts.PERIOD, clock().now());
			}
			if (!Markers.isSkip(key, refused)) {
				listeners().notify((listener) -> listener.onRefused(key, store, refused, waited));
			}
		}
		else if (failure instanceof LockStoreException outage) {
			listeners().notify((listener) -> listener.onFailed(key, store, outage, waited));
		}
		else if (failure instanceof DeadlockDetectedException deadlock) {
			DeadlockDetector.log(deadlock);
			listeners().notify((listener) -> listener.onDeadlock(key, store, deadlock, waited));
		}
	}

	/** Tells whether a caller did not get a lock because others have it. */
	public static boolean isContention(Throwable failure) {
		if (failure instanceof OverloadException) {
			return false;
		}
		return failure instanceof LockNotAcquiredException refused && (refused.reason() == Reason.BUSY
				|| refused.reason() == Reason.TIMED_OUT || refused.reason() == Reason.PREDICTED_TIMEOUT);
	}

}
