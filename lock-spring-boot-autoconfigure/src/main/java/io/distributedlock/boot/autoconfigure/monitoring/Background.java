package io.distributedlock.boot.autoconfigure.monitoring;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import io.distributedlock.concurrent.ThreadRecovery;
import io.distributedlock.spi.internal.DaemonThreads;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One daemon thread for work that no caller waits for. It begins with the first task. A
 * task that fails is logged and repeated as planned; one that comes after the end is
 * dropped.
 */
public final class Background implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(Background.class);

	private final ScheduledThreadPoolExecutor executor;

	public Background(String name) {
		ThreadFactory threads = DaemonThreads.withCurrentValues(() -> "distributed-lock-" + name + "-1");
		this.executor = ThreadRecovery.scheduler(threads);
		this.executor.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
		this.executor.setRemoveOnCancelPolicy(true);
	}

	public Future<?> after(Duration delay, Runnable task) {
		return this.executor.schedule(() -> run(task), delay.toNanos(), TimeUnit.NANOSECONDS);
	}

	/** Runs a task now, and again after each pause. */
	public void every(Duration pause, Runnable task) {
		this.executor.scheduleWithFixedDelay(() -> run(task), 0, pause.toNanos(), TimeUnit.NANOSECONDS);
	}

	private void run(Runnable task) {
		try {
			task.run();
		}
		catch (RuntimeException ex) {
			if (!this.executor.isShutdown()) {
				logger.warn("A background task for lock monitoring failed. No lock is affected.", ex);
			}
		}
	}

	@Override
	public void close() {
		this.executor.shutdownNow();
	}

}
