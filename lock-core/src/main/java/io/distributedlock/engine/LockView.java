package io.distributedlock.engine;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.engine.acquire.AcquireContext;
import io.distributedlock.engine.gate.HeldOtherwiseException;
import io.distributedlock.engine.gate.LeaseHandle;
import io.distributedlock.hook.Internals;
import org.jspecify.annotations.Nullable;

/**
 * A lock as {@link Lock}. The leases of a caller are found through its owner, so that the
 * view keeps no state.
 */
final class LockView implements Lock {

	private final LockEngine engine;

	private final LockRequest request;

	LockView(LockEngine engine, LockRequest request) {
		this.engine = engine;
		this.request = request;
	}

	@Override
	public void lock() {
		acquireUninterruptibly(LockSettings.MAX_DURATION);
	}

	private void acquireUninterruptibly(Duration wait) {
		boolean interrupted = Thread.interrupted();
		try {
			while (true) {
				try {
					kept(this.engine.acquire(this.request.withWaitTime(wait)));
					return;
				}
				catch (LockNotAcquiredException ex) {
					// The caller sees the interrupt flag later.
					if (ex.reason() != Reason.INTERRUPTED) {
						throw ex;
					}
					interrupted |= Thread.interrupted();
				}
			}
		}
		finally {
			if (interrupted) {
				Thread.currentThread().interrupt();
			}
		}
	}

	@Override
	public void lockInterruptibly() throws InterruptedException {
		acquireInterruptibly(LockSettings.MAX_DURATION);
	}

	@Override
	public boolean tryLock() {
		try {
			acquireUninterruptibly(Duration.ZERO);
			return true;
		}
		catch (LockNotAcquiredException ex) {
			if (AcquireContext.isContention(ex)) {
				return false;
			}
			throw ex;
		}
		catch (HeldOtherwiseException ex) {
			return false;
		}
	}

	@Override
	public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
		Duration wait = Duration.ofNanos(Math.max(0, unit.toNanos(time)));
		try {
			acquireInterruptibly((wait.compareTo(LockSettings.MAX_DURATION) > 0) ? LockSettings.MAX_DURATION : wait);
			return true;
		}
		catch (LockNotAcquiredException ex) {
			if (AcquireContext.isContention(ex)) {
				return false;
			}
			throw ex;
		}
		catch (HeldOtherwiseException ex) {
			// In vain, but who asks in a loop must not do it without a pause.
			unit.sleep(time);
			return false;
		}
	}

	private void acquireInterruptibly(Duration wait) throws InterruptedException {
		try {
			kept(this.engine.acquire(this.request.withWaitTime(wait)));
		}
		catch (LockNotAcquiredException ex) {
			if (ex.reason() == Reason.INTERRUPTED) {
				Thread.interrupted();
				InterruptedException interruption = new InterruptedException(ex.getMessage());
				interruption.initCause(ex);
				throw interruption;
			}
			throw ex;
		}
	}

	/**
	 * Only the owner of the lease knows it from now on. It may have been lost already, by
	 * a pause or while listeners were told.
	 */
	private static void kept(Lease lease) {
		Internals.ACCESS.kept(lease.owner(), lease);
	}

	@Override
	public void unlock() {
		LockOwner owner = (this.request.owner() != null) ? this.request.owner() : LockContext.owner();
		LockRequest scoped = Internals.ACCESS.scopeLookup(this.engine.tenantResolver(), this.request);
		if (scoped == null || !(unlock(scoped, owner) || unlockInCall(scoped, owner))) {
			throw new IllegalMonitorStateException(
					"Lock '" + ((scoped != null) ? scoped : this.request).key().toDisplayString() + "' is not held by "
							+ owner + ((this.request.mode() == LockMode.READ) ? " in read mode" : ""));
		}
	}

	/**
	 * The operators of one reactive call may lock and unlock as different owners. The
	 * newest lease is closed, because a concurrent unlock() may see only older leases.
	 */
	private boolean unlockInCall(LockRequest scoped, LockOwner owner) {
		List<Lease> kept = Internals.ACCESS.keptInCall(owner);
		for (int i = kept.size() - 1; i >= 0; i--) {
			Lease locked = kept.get(i);
			if (locked.key().equals(scoped.key()) && unlock(scoped.withOwner(locked.owner()), locked.owner())) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Closes the innermost lease of an owner, but never one that only encloses it. A
	 * lease that another thread is closing is still listed, and is skipped.
	 */
	private boolean unlock(LockRequest owned, LockOwner owner) {
		List<LeaseHandle> leases = this.engine.openLeases(owned);
		for (int i = leases.size() - 1; i >= 0; i--) {
			LeaseHandle lease = leases.get(i);
			if (lease.mode() == owned.mode() && lease.owner() == owner && lease.closeIfOpen()) {
				return true;
			}
		}
		return false;
	}

	@Override
	public Condition newCondition() {
		throw new UnsupportedOperationException("A distributed lock does not support conditions, because a"
				+ " waiting thread on another instance cannot be signaled"
				+ " reliably. Use a message queue, or poll while holding the lock.");
	}

	/** Two views of one request are the same lock. */
	@Override
	public boolean equals(@Nullable Object other) {
		return other instanceof LockView that && this.engine == that.engine && this.request.equals(that.request);
	}

	@Override
	public int hashCode() {
		return this.request.key().hashCode();
	}

	@Override
	public String toString() {
		return ((this.request.mode() == LockMode.READ) ? "ReadLock[" : "Lock[") + this.request.key().toDisplayString()
				+ "]";
	}

}
