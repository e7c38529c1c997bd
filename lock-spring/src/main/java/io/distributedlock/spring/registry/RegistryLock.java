package io.distributedlock.spring.registry;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import org.jspecify.annotations.Nullable;

/**
 * A lock of a registry. Keeps no state of its own.
 */
public class RegistryLock implements Lock {

	private final LockTemplate locks;

	private final LockRequest request;

	private final Lock lock;

	private final @Nullable LossInterrupts interrupts;

	/**
	 * Makes a lock.
	 * @param locks the locks that it is one of
	 * @param lockKey Spring Integration's key
	 */
	public RegistryLock(RegistryLocks locks, Object lockKey) {
		this.locks = locks.template();
		this.request = locks.request(lockKey);
		this.lock = this.locks.asLock(this.request);
		this.interrupts = locks.interrupts();
	}

	private Lock withTtl(Duration ttl) {
		return this.locks.asLock(this.request.withTtl(RegistryLocks.supportedTtl(ttl)));
	}

	/**
	 * Takes the lock.
	 * @param ttl for how long the store keeps it without a renewal
	 */
	public void lock(Duration ttl) {
		lock(withTtl(ttl));
	}

	/**
	 * Takes the lock if it becomes free in time.
	 * @param waitTime how long to wait for it
	 * @param ttl for how long the store keeps it without a renewal
	 * @return whether the caller has it
	 * @throws InterruptedException if the thread was interrupted while it waited
	 */
	public boolean tryLock(Duration waitTime, Duration ttl) throws InterruptedException {
		long nanos = TimeUnit.NANOSECONDS.convert(waitTime);
		boolean outermost = isOutermost();
		return taken(withTtl(ttl).tryLock(nanos, TimeUnit.NANOSECONDS), outermost);
	}

	@Override
	public void lock() {
		lock(this.lock);
	}

	private void lock(Lock taken) {
		boolean outermost = isOutermost();
		taken.lock();
		taken(true, outermost);
	}

	@Override
	public void lockInterruptibly() throws InterruptedException {
		boolean outermost = isOutermost();
		this.lock.lockInterruptibly();
		taken(true, outermost);
	}

	@Override
	public boolean tryLock() {
		boolean outermost = isOutermost();
		return taken(this.lock.tryLock(), outermost);
	}

	@Override
	public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
		boolean outermost = isOutermost();
		return taken(this.lock.tryLock(time, unit), outermost);
	}

	/**
	 * Tells whether a thread is about to take the lock for itself and for the first time.
	 */
	private boolean isOutermost() {
		return this.interrupts != null && this.request.owner() == null && LockContext.boundOwner() == null
				&& this.locks.current(this.request).isEmpty();
	}

	private boolean taken(boolean taken, boolean outermost) {
		if (taken && outermost && this.interrupts != null) {
			this.locks.current(this.request).ifPresent(this.interrupts::locked);
		}
		return taken;
	}

	@Override
	public void unlock() {
		if (this.interrupts == null) {
			this.lock.unlock();
			return;
		}
		Lease lease = this.locks.current(this.request).orElse(null);
		try {
			this.lock.unlock();
		}
		finally {
			this.interrupts.unlocked(lease);
		}
	}

	@Override
	public Condition newCondition() {
		return this.lock.newCondition();
	}

	@Override
	public boolean equals(@Nullable Object other) {
		return other instanceof RegistryLock that && this.lock.equals(that.lock) && this.interrupts == that.interrupts;
	}

	@Override
	public int hashCode() {
		return this.lock.hashCode();
	}

	@Override
	public String toString() {
		return this.lock.toString();
	}

}
