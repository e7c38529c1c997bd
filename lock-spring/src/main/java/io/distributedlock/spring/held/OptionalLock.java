package io.distributedlock.spring.held;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.hook.Internals;
import org.jspecify.annotations.Nullable;

/**
 * A lock that avoids duplicate work but protects no data, such as the lock of a cache
 * entry. Transactions do not depend on it, and no persistence context is refreshed for
 * it. It must be closed on the thread that acquired it.
 */
public final class OptionalLock implements AutoCloseable {

	private static final ThreadLocal<@Nullable OptionalLock> INNERMOST = new ThreadLocal<>();

	private final @Nullable OptionalLock outer = INNERMOST.get();

	/** Null during the acquisition. */
	private @Nullable Lease lease;

	private OptionalLock() {
	}

	public static OptionalLock acquire(LockTemplate locks, LockRequest request) {
		OptionalLock lock = new OptionalLock();
		INNERMOST.set(lock);
		try {
			lock.lease = locks.acquire(Internals.ACCESS.asManaged(request));
			return lock;
		}
		catch (Throwable ex) {
			lock.close();
			throw ex;
		}
	}

	/**
	 * Returns whether the calling thread is acquiring an optional lock.
	 */
	public static boolean isAcquiring() {
		OptionalLock innermost = INNERMOST.get();
		return innermost != null && innermost.lease == null;
	}

	/**
	 * Returns whether a lease belongs to an optional lock of the calling thread.
	 */
	public static boolean isOptional(Lease lease) {
		OptionalLock lock = INNERMOST.get();
		while (lock != null && lock.lease != lease) {
			lock = lock.outer;
		}
		return lock != null;
	}

	/**
	 * Releases the lock. Its loss is not an error.
	 */
	@Override
	public void close() {
		try {
			if (this.lease != null) {
				this.lease.release();
			}
		}
		finally {
			if (this.outer != null) {
				INNERMOST.set(this.outer);
			}
			else {
				INNERMOST.remove();
			}
		}
	}

}
