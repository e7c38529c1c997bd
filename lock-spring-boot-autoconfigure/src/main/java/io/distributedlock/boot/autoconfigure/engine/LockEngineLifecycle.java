package io.distributedlock.boot.autoconfigure.engine;

import org.springframework.context.SmartLifecycle;

/**
 * Waits for the work under locks after the web server and the task executors have
 * stopped, and before the connections that this work needs are closed. The engine
 * continues to admit callers until {@link LockEngineShutdown} stops it.
 */
public final class LockEngineLifecycle implements SmartLifecycle {

	/** After the web server and the task executors, before connection factories. */
	static final int PHASE = Integer.MAX_VALUE / 2 - 1024;

	private final LockEngineShutdown shutdown;

	private volatile boolean running;

	public LockEngineLifecycle(LockEngineShutdown shutdown) {
		this.shutdown = shutdown;
	}

	@Override
	public void start() {
		this.running = true;
	}

	@Override
	public void stop() {
		this.running = false;
		this.shutdown.awaitCurrentWork();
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
		return PHASE;
	}

}
