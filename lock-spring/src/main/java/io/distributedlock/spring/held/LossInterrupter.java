package io.distributedlock.spring.held;

import java.util.concurrent.locks.ReentrantLock;

import org.jspecify.annotations.Nullable;

/**
 * Interrupts the thread that runs a method when its lock is lost. Delivery and the end of
 * the method exclude each other, so that an interrupt never reaches code that runs on the
 * thread later (rule E14).
 */
public final class LossInterrupter implements AutoCloseable {

	/** The watches of a thread are nested as its methods are. */
	private static final ThreadLocal<@Nullable LossInterrupter> INNERMOST = new ThreadLocal<>();

	private final @Nullable LossInterrupter outer = INNERMOST.get();

	private final ReentrantLock guard = new ReentrantLock();

	private final Thread thread = Thread.currentThread();

	// Guarded.
	private boolean running = true;

	// Guarded. True only if it was this object that set the flag of the thread.
	private boolean delivered;

	// Guarded. The lock was lost when the flag was set already.
	private boolean unheard;

	/**
	 * Watches locks for the calling thread, until it is closed there.
	 */
	public static LossInterrupter watch(HeldLocks held) {
		LossInterrupter interrupter = new LossInterrupter();
		INNERMOST.set(interrupter);
		held.onLost((loss) -> interrupter.deliver());
		return interrupter;
	}

	private void deliver() {
		this.guard.lock();
		try {
			this.unheard = this.running && this.thread.isInterrupted();
			if (this.running && !this.unheard) {
				this.delivered = true;
				this.thread.interrupt();
			}
		}
		finally {
			this.guard.unlock();
		}
	}

	/** The flag was cleared, which may have stood for this as well. */
	private void deliverAgain() {
		this.guard.lock();
		try {
			if (this.unheard) {
				deliver();
			}
		}
		finally {
			this.guard.unlock();
		}
	}

	/**
	 * Ends the watch, and clears the flag if it was set here. It is set again if a method
	 * around this one has lost its lock meanwhile.
	 */
	@Override
	public void close() {
		if (this.outer == null) {
			INNERMOST.remove();
		}
		else {
			INNERMOST.set(this.outer);
		}
		boolean cleared;
		this.guard.lock();
		try {
			this.running = false;
			cleared = this.delivered;
			if (cleared) {
				Thread.interrupted();
			}
		}
		finally {
			this.guard.unlock();
		}
		for (LossInterrupter each = this.outer; cleared && each != null; each = each.outer) {
			each.deliverAgain();
		}
	}

}
