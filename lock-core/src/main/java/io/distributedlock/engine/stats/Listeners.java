package io.distributedlock.engine.stats;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

import io.distributedlock.Lease;
import io.distributedlock.LockListener;
import io.distributedlock.engine.time.EngineLog;

/**
 * Calls all listeners, and goes on when one of them fails. Always called outside locks.
 */
public final class Listeners {

	private final LockListener[] listeners;

	public Listeners(List<LockListener> listeners) {
		this.listeners = listeners.toArray(new LockListener[0]);
	}

	public void notify(Consumer<LockListener> event) {
		for (LockListener listener : this.listeners) {
			try {
				event.accept(listener);
			}
			catch (Throwable ex) {
				warn(listener, ex);
			}
		}
	}

	/** Reports an acquisition. Every call comes here, so it creates no event object. */
	public void acquired(Lease lease, Duration waited) {
		for (LockListener listener : this.listeners) {
			try {
				listener.onAcquired(lease, waited);
			}
			catch (Throwable ex) {
				warn(listener, ex);
			}
		}
	}

	/** Reports a release, also without an event object. */
	public void released(Lease lease, Duration held) {
		for (LockListener listener : this.listeners) {
			try {
				listener.onReleased(lease, held);
			}
			catch (Throwable ex) {
				warn(listener, ex);
			}
		}
	}

	// Also for an Error: what follows a notification releases locks and wakes callers.
	private static void warn(LockListener listener, Throwable failure) {
		EngineLog.logger.atWarn()
			.setCause(failure)
			.addKeyValue("listener", listener.getClass().getName())
			.log("A lock listener failed; the lock is not affected");
	}

}
