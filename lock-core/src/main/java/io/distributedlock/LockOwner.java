package io.distributedlock;

import java.lang.ref.WeakReference;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;

import org.jspecify.annotations.Nullable;

/**
 * On whose behalf locks are held: a thread, or an explicit owner that work carries from
 * thread to thread. Locks are re-entrant per owner. An owner is compared by identity and
 * means nothing outside its JVM.
 * <p>
 * Safe for use by many threads.
 */
public final class LockOwner {

	private static final AtomicLong SEQUENCE = new AtomicLong();

	private final String description;

	private final @Nullable WeakReference<Thread> thread;

	/** Null if none is known, and always for the owner of a thread. */
	private volatile @Nullable Thread actingThread;

	private final ReentrantLock mutex = new ReentrantLock();

	// Guarded by mutex, since a lease may be closed on another thread than it was opened
	// on.
	private final OpenLeases open = new OpenLeases();

	private LockOwner(String description, @Nullable Thread thread) {
		this.description = description;
		this.thread = (thread != null) ? new WeakReference<>(thread) : null;
	}

	/**
	 * Makes an owner that is tied to no thread.
	 * @param description for logs and the endpoint
	 * @return a new owner
	 */
	public static LockOwner create(String description) {
		return new LockOwner(description + "#" + SEQUENCE.incrementAndGet(), null);
	}

	static LockOwner ofThread(Thread thread) {
		String name = thread.getName();
		return new LockOwner(name.isEmpty() ? "thread-" + SEQUENCE.incrementAndGet() : name, thread);
	}

	/** Tells whether this is a thread's own owner. */
	boolean isThread(Thread candidate) {
		return this.thread != null && this.thread.get() == candidate;
	}

	/**
	 * Says which thread acts for this owner from now on. Of several that do at once, the
	 * last one is known, or none.
	 * @param acting the thread, or null if it does so no more
	 */
	void actingThread(@Nullable Thread acting) {
		if (this.thread == null) {
			this.actingThread = acting;
		}
	}

	/**
	 * Returns the thread that runs on behalf of this owner. For implementations of
	 * {@link LockTemplate}, not for applications.
	 * @return the thread that this is the owner of, or that is
	 * {@linkplain LockContext#bind bound} to this owner; null if none is known
	 */
	public @Nullable Thread thread() {
		return (this.thread != null) ? this.thread.get() : this.actingThread;
	}

	/**
	 * Returns the leases that this owner has opened and not closed yet, outermost first.
	 * A lost lease stays until it is closed, or until no code has it any more that could
	 * close it.
	 * @return a snapshot
	 */
	public List<Lease> leases() {
		this.mutex.lock();
		try {
			return this.open.all();
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Returns the leases of one key among the {@link #leases()} of this owner, outermost
	 * first. They may be of several stores.
	 * @param key what is locked
	 * @return a snapshot
	 */
	public List<Lease> leases(LockKey key) {
		this.mutex.lock();
		try {
			return this.open.of(key);
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Tells whether this owner can no longer release anything itself: it was a thread,
	 * and that thread has ended.
	 * @return true if the owning thread has ended; always false for an owner that is tied
	 * to no thread
	 */
	public boolean isGone() {
		if (this.thread == null) {
			return false;
		}
		Thread owningThread = this.thread.get();
		return owningThread == null || !owningThread.isAlive();
	}

	/**
	 * Puts a lease among those that this owner holds. For implementations of
	 * {@link LockTemplate}, not for applications.
	 * @param lease the lease that was just granted
	 */
	public void opened(Lease lease) {
		this.mutex.lock();
		try {
			this.open.add(lease);
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Says that leases, opened before, were taken together, so that none of them is the
	 * innermost. For implementations of {@link LockTemplate}, not for applications.
	 * @param together leases of this owner
	 */
	public void grouped(List<? extends Lease> together) {
		if (together.size() < 2) {
			return;
		}
		this.mutex.lock();
		try {
			this.open.group(together);
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Returns the innermost lease of a name, and before it those that were taken together
	 * with it and have that name too.
	 */
	List<Lease> innermost(String name) {
		this.mutex.lock();
		try {
			return this.open.innermost(name);
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Says that a lease was lost, and that it is closed, if ever, by code that has it in
	 * hand. When there is no such code any more, this owner forgets the lease. For
	 * implementations of {@link LockTemplate}, not for applications.
	 * @param lease a lease of this owner
	 */
	public void lost(Lease lease) {
		this.mutex.lock();
		try {
			this.open.lost(lease);
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Says that a lease is closed through this owner, if ever, since no code keeps it in
	 * hand. So it is never forgotten, also if it is lost already. For implementations of
	 * {@link LockTemplate}, not for applications.
	 * @param lease a lease of this owner
	 */
	public void kept(Lease lease) {
		this.mutex.lock();
		try {
			this.open.keep(lease);
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Takes a lease away from those that this owner holds. For implementations of
	 * {@link LockTemplate}, not for applications.
	 * @param lease the lease that was just closed
	 */
	public void closed(Lease lease) {
		this.mutex.lock();
		try {
			this.open.remove(lease);
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Returns a text for logs.
	 */
	@Override
	public String toString() {
		return this.description;
	}

}
