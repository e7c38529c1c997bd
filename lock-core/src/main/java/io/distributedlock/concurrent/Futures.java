package io.distributedlock.concurrent;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * Waits for a future without running other tasks. On a thread of the common pool, the
 * methods of {@link CompletableFuture} run queued tasks while they wait, and those tasks
 * would re-enter the locks of the thread.
 */
public final class Futures {

	/** Shorter waits add no thread to the pool, whose spare threads are limited. */
	private static final long SHORT_WAIT = 100_000_000;

	private Futures() {
	}

	public static <T extends @Nullable Object> T get(CompletableFuture<T> future)
			throws InterruptedException, ExecutionException {
		if (Thread.currentThread() instanceof ForkJoinWorkerThread && !future.isDone()) {
			await(future);
		}
		return future.get();
	}

	public static <T extends @Nullable Object> T join(CompletableFuture<T> future) {
		boolean interrupted = false;
		while (Thread.currentThread() instanceof ForkJoinWorkerThread && !future.isDone()) {
			try {
				await(future);
			}
			catch (InterruptedException ex) {
				interrupted = true;
			}
		}
		if (interrupted) {
			Thread.currentThread().interrupt();
		}
		return future.join();
	}

	/** Returns the failure that a dependent stage has wrapped, or else the argument. */
	public static Throwable cause(Throwable thrown) {
		Throwable cause = thrown.getCause();
		return (thrown instanceof CompletionException && cause != null) ? cause : thrown;
	}

	/** Completes a future with the failure if there is one, or else with the value. */
	public static <T extends @Nullable Object> void complete(CompletableFuture<T> future, T value,
			@Nullable Throwable failure) {
		if (failure != null) {
			future.completeExceptionally(failure);
		}
		else {
			future.complete(value);
		}
	}

	private static void await(CompletableFuture<?> future) throws InterruptedException {
		CountDownLatch done = new CountDownLatch(1);
		future.whenComplete((result, failure) -> done.countDown());
		if (done.await(SHORT_WAIT, TimeUnit.NANOSECONDS)) {
			return;
		}
		try {
			// The task that completes the future may need a thread of the same pool.
			ForkJoinPool.managedBlock(new Blocker(done));
		}
		catch (RejectedExecutionException ex) {
			done.await();
		}
	}

	private record Blocker(CountDownLatch done) implements ForkJoinPool.ManagedBlocker {

		@Override
		public boolean block() throws InterruptedException {
			this.done.await();
			return true;
		}

		@Override
		public boolean isReleasable() {
			return this.done.getCount() == 0;
		}

	}

}
