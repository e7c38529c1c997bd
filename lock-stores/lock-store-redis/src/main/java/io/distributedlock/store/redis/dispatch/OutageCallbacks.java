package io.distributedlock.store.redis.dispatch;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import io.distributedlock.spi.internal.DaemonThreads;

/**
 * Runs the engine's reactions to failures and reconnections on a separate thread (rule
 * R18). After a restart of Redis, there is one reaction for each caller, and each can
 * wait for a mutex behind a virtual thread that has no carrier. On the threads that
 * reconnect and restore the held locks, they could outlast the pause.
 * <p>
 * No callback is lost. The thread finishes its queue after closing. A callback runs on
 * the calling thread if it arrives later, or if the JVM cannot start a thread. It may
 * then also have been queued, so it must tolerate a second run. The commands in flight
 * limit the size of the queue.
 */
public final class OutageCallbacks implements Executor, AutoCloseable {

	private final ThreadPoolExecutor executor;

	public OutageCallbacks() {
		this((task) -> DaemonThreads.withoutValues(task, "distributed-lock-redis-outage"));
	}

	OutageCallbacks(ThreadFactory threads) {
		// Unlike other blocking queues, this one accepts a task without a mutex.
		this.executor = new ThreadPoolExecutor(1, 1, 1, TimeUnit.SECONDS, new LinkedTransferQueue<>(), threads);
		this.executor.allowCoreThreadTimeOut(true);
	}

	/**
	 * Returns the result of an operation. A reply completes it on the thread that has
	 * received the reply, and a failure on the thread of this executor.
	 */
	public <R> CompletionStage<R> resultOf(CompletableFuture<R> operation) {
		if (operation.isDone()) {
			return operation;
		}
		CompletableFuture<R> result = new CompletableFuture<>();
		operation.handle((reply, failure) -> {
			if (failure == null) {
				result.complete(reply);
			}
			else {
				execute(() -> result.completeExceptionally(failure));
			}
			return null;
		});
		return result;
	}

	@Override
	public void execute(Runnable callback) {
		try {
			this.executor.execute(callback);
		}
		catch (RejectedExecutionException | OutOfMemoryError ex) {
			callback.run();
		}
	}

	@Override
	public void close() {
		this.executor.shutdown();
	}

}
