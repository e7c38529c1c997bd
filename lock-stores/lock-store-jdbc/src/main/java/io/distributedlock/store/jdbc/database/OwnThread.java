package io.distributedlock.store.jdbc.database;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import io.distributedlock.spi.internal.DaemonThreads;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs what is asked of a database on behalf of a caller without what is bound to the
 * caller's thread: a {@code DataSource} may give each thread the connection of its own
 * transaction, which is not ours to commit, or choose the database by thread.
 */
public final class OwnThread {

	private static final Logger logger = LoggerFactory.getLogger(OwnThread.class);

	private OwnThread() {
	}

	/**
	 * Runs a task and waits for it. An interrupt of the caller interrupts the task.
	 */
	public static <T> T call(String name, Supplier<T> task) {
		FutureTask<T> future = new FutureTask<>(task::get);
		Thread thread = start(name, future);
		boolean interrupted = false;
		try {
			while (true) {
				try {
					return future.get();
				}
				catch (InterruptedException ex) {
					interrupted = true;
					thread.interrupt();
				}
				catch (ExecutionException ex) {
					throw unchecked(ex.getCause());
				}
			}
		}
		finally {
			if (interrupted) {
				Thread.currentThread().interrupt();
			}
		}
	}

	/**
	 * Runs a task whose result is good to have, but not worth a long wait.
	 * @return null if there is none in time; the task is interrupted then, since it may
	 * wait for a connection that others need
	 */
	public static <T> @Nullable T callWithin(Duration patience, String name, Supplier<T> task) {
		FutureTask<T> future = new FutureTask<>(task::get);
		start(name, future);
		try {
			return future.get(patience.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (ExecutionException | TimeoutException ex) {
			logger.debug("{} returned no result", name, ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		finally {
			future.cancel(true);
		}
		return null;
	}

	/**
	 * Goes on in a new thread. Pools give a thread the connection that it had before,
	 * which after a pause may be dead.
	 * @return the new thread; null if the system has none to give, and the old one has to
	 * go on
	 */
	public static @Nullable Thread relieve(String name, Runnable task) {
		try {
			return start(name, task);
		}
		catch (OutOfMemoryError ex) {
			logger.debug("Could not start a thread for {}", name, ex);
			return null;
		}
	}

	/** Waits up to half a second for a thread of the store to meet a condition. */
	public static boolean awaitBriefly(BooleanSupplier condition) {
		long end = System.nanoTime() + 500_000_000;
		while (!condition.getAsBoolean() && end - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
			LockSupport.parkNanos(1_000_000);
		}
		return condition.getAsBoolean();
	}

	public static Thread start(String name, Runnable task) {
		Thread thread = DaemonThreads.create(task, name);
		thread.start();
		return thread;
	}

	private static RuntimeException unchecked(Throwable thrown) {
		if (thrown instanceof Error error) {
			throw error;
		}
		return (RuntimeException) thrown;
	}

}
