package io.distributedlock.engine.time;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.locks.LockSupport;

import io.distributedlock.concurrent.ThreadRecovery;
import io.distributedlock.spi.Ticker;
import io.distributedlock.spi.internal.DaemonThreads;

/**
 * Runs the timers and timed waits of an engine in real time. The engine's tests pass a
 * subclass as the ticker to run them in virtual time.
 */
public class Scheduler implements Ticker {

	@Override
	public long nanoTime() {
		return System.nanoTime();
	}

	public ScheduledThreadPoolExecutor newTimer(String name) {
		return ThreadRecovery.scheduler(DaemonThreads.withCurrentValues(() -> name));
	}

	public void park(Object blocker, long nanos) {
		LockSupport.parkNanos(blocker, nanos);
	}

	public void unpark(Thread thread) {
		LockSupport.unpark(thread);
	}

	/** Registers a task for another thread, so that virtual time can wait for it. */
	public Runnable track(Runnable task) {
		return task;
	}

}
