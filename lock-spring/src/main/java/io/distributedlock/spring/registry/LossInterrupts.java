package io.distributedlock.spring.registry;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.locks.ReentrantLock;

import io.distributedlock.Lease;
import org.jspecify.annotations.Nullable;

/**
 * Interrupts the threads whose locks are lost, from the moment in which a thread takes a
 * lock until it unlocks it. Who only has a {@link java.util.concurrent.locks.Lock} has no
 * other way to hear of a loss in time: a leader sleeps between two looks at its lock, or
 * works and does not look at all.
 * <p>
 * The interrupt and the unlocking exclude each other, so that no interrupt reaches what
 * the thread does later. Safe for use by many threads.
 */
final class LossInterrupts {

	// A lease that is never closed must not stay here for ever.
	private final Map<Lease, Holder> holders = Collections.synchronizedMap(new WeakHashMap<>());

	/**
	 * The calling thread has taken a lock.
	 */
	void locked(Lease lease) {
		Holder holder = new Holder(Thread.currentThread());
		this.holders.put(lease, holder);
		lease.onLost((loss) -> holder.interrupt());
	}

	/**
	 * The lease was closed. Clears the flag of the calling thread if it was set for this
	 * lease, and sets it again if the thread has lost another lock meanwhile.
	 */
	void unlocked(@Nullable Lease lease) {
		Holder holder = this.holders.remove(lease);
		if (holder != null && holder.end()) {
			List<Holder> others;
			synchronized (this.holders) {
				others = List.copyOf(this.holders.values());
			}
			others.forEach(Holder::interruptAgain);
		}
	}

	/**
	 * A thread that holds a lock.
	 */
	private static final class Holder {

		private final ReentrantLock guard = new ReentrantLock();

		private final Thread thread;

		// Guarded.
		private boolean holding = true;

		// Guarded. True only if it was this object that set the flag of the thread.
		private boolean interrupted;

		// Guarded. The lock was lost when the flag was set already.
		private boolean unheard;

		Holder(Thread thread) {
			this.thread = thread;
		}

		void interrupt() {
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
		void interruptAgain() {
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
		boolean end() {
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

}
