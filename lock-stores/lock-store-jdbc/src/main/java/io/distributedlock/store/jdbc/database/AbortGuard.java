package io.distributedlock.store.jdbc.database;

import java.util.concurrent.locks.ReentrantLock;

/**
 * Prevents another thread from aborting a connection that has returned to its pool. Druid
 * still unwraps a closed handle, whose connection may serve the application by then. The
 * lock makes the return wait for an abort that has begun.
 */
public final class AbortGuard {

	private final ReentrantLock lock = new ReentrantLock();

	private final Runnable abort;

	private boolean returned;

	public AbortGuard(Runnable abort) {
		this.abort = abort;
	}

	public void abort() {
		this.lock.lock();
		try {
			if (!this.returned) {
				this.abort.run();
			}
		}
		finally {
			this.lock.unlock();
		}
	}

	/** Must be called before the connection is closed. */
	public void beforeReturn() {
		this.lock.lock();
		this.returned = true;
		this.lock.unlock();
	}

}
