package io.distributedlock.concurrent;

import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps long-lived threads running after an error. The heap may be full, so everything
 * that the recovery needs is allocated in advance.
 */
public final class ThreadRecovery {

	private static final Logger logger = LoggerFactory.getLogger(ThreadRecovery.class);

	/** Limits the cost of a permanent failure, and is short compared with a usual ttl. */
	private static final long PAUSE = 200_000_000;

	private ThreadRecovery() {
	}

	/** Returns a task that restarts a loop after each failure, until it is closed. */
	public static Runnable restarting(Runnable loop, BooleanSupplier closed) {
		return () -> {
			while (needsRestart(loop, closed)) {
				LockSupport.parkNanos(PAUSE);
			}
		};
	}

	/** Returns a scheduler whose single thread and periodic tasks survive failures. */
	public static ScheduledThreadPoolExecutor scheduler(ThreadFactory threads) {
		return new RecoveringScheduler(threads);
	}

	private static boolean needsRestart(Runnable task, BooleanSupplier closed) {
		try {
			task.run();
			return false;
		}
		catch (Throwable ex) {
			if (closed.getAsBoolean()) {
				return false;
			}
			try {
				logger.error(
						"Thread '{}' failed and continues to run. After an OutOfMemoryError, restart the"
								+ " application, because some locks may remain unusable.",
						Thread.currentThread().getName(), ex);
			}
			catch (Throwable ignored) {
				// Logging also needs memory.
			}
			return true;
		}
	}

	private static final class RecoveringScheduler extends ScheduledThreadPoolExecutor {

		private final BooleanSupplier closed = this::isShutdown;

		RecoveringScheduler(ThreadFactory threads) {
			super(1);
			// Waiting for a task can fail too, and the JDK tries only once to replace the
			// thread.
			Runnable replace = restarting(this::prestartCoreThread, this.closed);
			setThreadFactory((worker) -> threads.newThread(() -> {
				if (needsRestart(worker, this.closed)) {
					replace.run();
				}
			}));
		}

		@Override
		public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long first, long delay, TimeUnit unit) {
			return super.scheduleWithFixedDelay(() -> needsRestart(task, this.closed), first, delay, unit);
		}

		@Override
		public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long first, long period, TimeUnit unit) {
			return super.scheduleAtFixedRate(() -> needsRestart(task, this.closed), first, period, unit);
		}

	}

}
