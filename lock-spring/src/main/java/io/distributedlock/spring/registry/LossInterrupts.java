package io.distributedlock.spring.registry;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

import io.distributedlock.Lease;
import io.distributedlock.spring.held.HoldingThread;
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
	private final Map<Lease, HoldingThread> holders = Collections.synchronizedMap(new WeakHashMap<>());

	/**
	 * The calling thread has taken a lock.
	 */
	void locked(Lease lease) {
		HoldingThread holder = new HoldingThread(Thread.currentThread());
		this.holders.put(lease, holder);
		lease.onLost((loss) -> holder.interrupt());
	}

	/**
	 * The lease was closed. Clears the flag of the calling thread if it was set for this
	 * lease, and sets it again if the thread has lost another lock meanwhile.
	 */
	void unlocked(@Nullable Lease lease) {
		HoldingThread holder = this.holders.remove(lease);
		if (holder != null && holder.end()) {
			List<HoldingThread> others;
			synchronized (this.holders) {
				others = List.copyOf(this.holders.values());
			}
			others.forEach(HoldingThread::interruptAgain);
		}
	}

}
