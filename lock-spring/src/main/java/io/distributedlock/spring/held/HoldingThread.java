package io.distributedlock.spring.held;

import java.util.concurrent.locks.ReentrantLock;

/**
 * A thread that holds a lock, and can be interrupted until {@link #end()} is called.
 */
public final class HoldingThread {

	private final ReentrantLock guard = new ReentrantLock();

	private final Thread thread;

	// Guarded.
	private boolean holding = true;

	// Guarded. True only if it was this object that set the flag of the thread.
	private boolean interrupted;

	// Guarded. The lock was lost when the flag was set already.
	private boolean unheard;

	public HoldingThread(Thread thread) {
		this.thread = thread;
	}

	public void interrupt() {
		this.guard.lock();
		try {
			this.unheard = this.holding && this.thread.isInterrupted();
			if (this.holding && !this.unheard) {
				this.interrupted = true;
				this.thread.interrupt();
			}
		}
		finally {
			this.guard.unlock();
		}
	}

	/** The flag of the calling thread was cleared, which may have stood for this. */
	public void interruptAgain() {
		this.guard.lock();
		try {
			if (this.unheard && this.thread == Thread.currentThread()) {
				interrupt();
			}
		}
		finally {
			this.guard.unlock();
		}
	}

	/**
	 * The thread holds the lock no longer.
	 * @return whether its flag was cleared
	 */
	public boolean end() {
		this.guard.lock();
		try {
			this.holding = false;
			boolean clears = this.interrupted && this.thread == Thread.currentThread();
			if (clears) {
				Thread.interrupted();
			}
			return clears;
		}
		finally {
			this.guard.unlock();
		}
	}

}
