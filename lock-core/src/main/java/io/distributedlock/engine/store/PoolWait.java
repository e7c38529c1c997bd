package io.distributedlock.engine.store;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import io.distributedlock.call.SharedPool;
import org.jspecify.annotations.Nullable;

/**
 * One wait of a thread for a store, during which the thread gives up its idle connection
 * if the store needs it. Confined to that thread.
 */
public final class PoolWait implements AutoCloseable {

	private static final long CHECK_INTERVAL = 2_000_000;

	private final @Nullable SharedPool pool;

	private SharedPool.@Nullable IdleConnection idle;

	private @Nullable Runnable afterWait;

	public PoolWait(@Nullable SharedPool pool) {
		this.pool = pool;
		this.idle = (pool != null) ? pool.idleConnection() : null;
	}

	/** Returns the nanoseconds after which the thread must call this method again. */
	public long check() {
		if (this.pool != null && this.idle != null && this.pool.needsConnection()) {
			this.afterWait = this.idle.giveUp();
			this.idle = null;
		}
		return (this.idle != null) ? CHECK_INTERVAL : Long.MAX_VALUE;
	}

	/**
	 * Blocks until the reply has arrived or the thread has no idle connection. The
	 * command timeout limits this wait, and an interrupt remains set.
	 */
	public void checkUntil(CompletableFuture<?> reply) {
		if (this.idle == null) {
			return;
		}
		// A wait on the future could run other tasks of the common pool.
		CountDownLatch done = new CountDownLatch(1);
		reply.whenComplete((result, failure) -> done.countDown());
		boolean interrupted = false;
		while (!reply.isDone() && check() != Long.MAX_VALUE) {
			try {
				done.await(CHECK_INTERVAL, TimeUnit.NANOSECONDS);
			}
			catch (InterruptedException ex) {
				interrupted = true;
			}
		}
		if (interrupted) {
			Thread.currentThread().interrupt();
		}
	}

	@Override
	public void close() {
		if (this.afterWait != null) {
			// A pool rejects an interrupted thread.
			boolean interrupted = Thread.interrupted();
			this.afterWait.run();
			if (interrupted) {
				Thread.currentThread().interrupt();
			}
		}
	}

}
