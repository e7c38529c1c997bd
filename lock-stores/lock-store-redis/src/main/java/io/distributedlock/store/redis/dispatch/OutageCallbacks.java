package io.distributedlock.store.redis.dispatch;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import io.distributedlock.spi.internal.DaemonThreads;

/**
 * Runs the engine's reactions to failures and reconnections on a separate thread (rule
 * R18). After a restart of Redis, there is one reaction for each caller, and each can
 * wait for a mutex behind a virtual thread that has no carrier. On the threads that
 * reconnect and restore the held locks, they could outlast the pause.
 * <p>
 * No callback is lost, because a closed executor finishes its queue, and runs later
 * callbacks on the calling thread. The commands in flight limit the size of the queue.
 */
public final class OutageCallbacks implements Executor, AutoCloseable {

	/** Unlike other blocking queues, this one accepts a task without a mutex. */
	private final ThreadPoolExecutor executor = new ThreadPoolExecutor(1, 1, 1, TimeUnit.SECONDS,
			new LinkedTransferQueue<>(), (task) -> DaemonThreads.withoutValues(task, "distributed-lock-redis-outage"),
			(task, closed) -> task.run());

	public OutageCallbacks() {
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
		this.executor.execute(callback);
	}

	@Override
	public void close() {
		this.executor.shutdown();
	}

}
