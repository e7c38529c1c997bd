package io.distributedlock.engine.gate;

import java.util.concurrent.atomic.AtomicReference;

/**
 * Whether an engine admits callers and renews leases.
 *
 * <pre>
 * state     entered by  from               admits callers  renews leases
 * running   start       all but closed     yes             yes
 * stopping  beginStop   running            no              yes
 * stopped   endStop     the same stopping  no              no
 * closed    close       all                no              no
 * </pre>
 *
 * Both answers come from one value, and each transition is one atomic operation. An
 * engine that admits callers therefore renews their leases, however transitions overlap.
 */
public final class EngineState {

	private static final Phase RUNNING = new Phase(true);

	private static final Phase STOPPED = new Phase(false);

	private static final Phase CLOSED = new Phase(false);

	private final AtomicReference<Phase> phase = new AtomicReference<>(RUNNING);

	public boolean isRunning() {
		return this.phase.get() == RUNNING;
	}

	public boolean isClosed() {
		return this.phase.get() == CLOSED;
	}

	boolean renews() {
		return this.phase.get().renews;
	}

	/**
	 * Admits callers, unless the engine is closed.
	 */
	public void start() {
		this.phase.updateAndGet((current) -> (current != CLOSED) ? RUNNING : current);
	}

	/**
	 * Stops admitting callers.
	 * @return the argument for {@link #endStop}
	 */
	public Phase beginStop() {
		return this.phase.updateAndGet((current) -> (current == RUNNING) ? new Phase(true) : current);
	}

	/**
	 * Stops renewing leases, unless the engine was started or closed in the meantime.
	 */
	public void endStop(Phase stopping) {
		if (stopping.renews) {
			this.phase.compareAndSet(stopping, STOPPED);
		}
	}

	public void close() {
		this.phase.set(CLOSED);
	}

	/**
	 * A state, compared by identity. Each shutdown has a separate instance for
	 * "stopping", so that the end of an earlier shutdown cannot affect a later one.
	 */
	public static final class Phase {

		private final boolean renews;

		private Phase(boolean renews) {
			this.renews = renews;
		}

	}

}
