package io.distributedlock.engine.gate;

import java.time.Duration;

import io.distributedlock.LockException;
import io.distributedlock.LockKey;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockStoreException;
import io.distributedlock.LossReason;
import io.distributedlock.engine.store.StoreCalls;
import io.distributedlock.hook.OverloadException;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.BacklogException;
import io.distributedlock.spi.internal.SharedPool;
import io.distributedlock.spi.internal.StoreFailures;
import org.jspecify.annotations.Nullable;

/**
 * Writes what callers read that do not get a lock: who is in their way, what the store
 * said, or why they can never get it in this way. It also explains a loss.
 */
public final class Refusals {

	private Refusals() {
	}

	// ---- Others have the lock, or this caller gave up

	static LockNotAcquiredException refused(LockKey key, Reason reason, Duration waited, Obstacle obstacle) {
		return new LockNotAcquiredException(key, reason, waited, obstacle.text(), obstacle.holder(), obstacle.kept());
	}

	/** Rejects a caller that does not wait, with the reason that the store gave. */
	public static LockNotAcquiredException busy(LockKey key, AcquireReply.Refused reply) {
		return refused(key, Reason.BUSY, Duration.ZERO,
				reply.kept() ? kept(reply.freeIn().toNanos()) : heldBy(reply.holder()));
	}

	/** Refuses a caller that has ended its wait by itself, or was not let in. */
	public static LockNotAcquiredException refused(LockKey key, Reason reason, Duration waited) {
		return new LockNotAcquiredException(key, reason, waited, "");
	}

	/**
	 * Refuses a caller that would probably wait in vain.
	 * @param ahead how many callers are in line
	 * @param wait how long it would wait
	 * @param waitTime how long it is willing to
	 */
	static LockNotAcquiredException crowded(LockKey key, int ahead, long wait, long waitTime) {
		return new LockNotAcquiredException(key, Reason.PREDICTED_TIMEOUT, Duration.ZERO,
				ahead + " callers of this instance are already waiting, predicted wait " + millis(wait)
						+ "ms, wait time " + millis(waitTime) + "ms");
	}

	/** Rejects a caller that would exceed the limit of waiting callers. */
	static LockNotAcquiredException tooManyWaiters(StoreCalls store, LockKey key, int limit) {
		return new LockNotAcquiredException(key, Reason.PREDICTED_TIMEOUT, Duration.ZERO,
				"this instance has reached its limit of " + limit + " waiting callers for the store '" + store.name()
						+ "'. Retry later, decrease waitTime, or increase distributed-lock.max-waiters");
	}

	/** Rejects a caller whose request was delayed by those of other waiting callers. */
	static LockNotAcquiredException backlogged(StoreCalls store, LockKey key, long waitTime) {
		return new OverloadException(key,
				"the store '" + store.name()
						+ "' was busy with the requests of other callers of this instance for the whole wait time of "
						+ millis(waitTime) + "ms. Retry later, or increase waitTime",
				false);
	}

	/** Who is in the way: somebody that the store has named, null for nobody. */
	static Obstacle heldBy(@Nullable String holder) {
		return (holder != null) ? new Obstacle("held by " + holder, holder, false) : Obstacle.UNKNOWN;
	}

	/**
	 * Who is in the way: an owner of this JVM.
	 * @param others how many more of this JVM have the lock
	 */
	static Obstacle heldHere(LockOwner owner, int others) {
		return heldBy(owner + " of this instance" + ((others > 0) ? " and " + others + " more" : ""));
	}

	/** Describes a call that has re-entered the same enclosing lock as the caller. */
	static Obstacle reenteredBy(LockOwner owner) {
		String holder = owner + " of this instance";
		return new Obstacle("re-entered by " + holder + ", and parallel calls re-enter a lock one at a time", holder,
				false);
	}

	/** What is in the way: nobody, but the key is kept. */
	static Obstacle kept(long left) {
		return new Obstacle(
				"kept after its release for another " + millis(Math.max(0, left)) + "ms because of minHold or keepFor",
				null, true);
	}

	/** Describes a period that rejects callers without a command to the store. */
	static Obstacle keptHere(long left) {
		return new Obstacle(
				kept(left).text()
						+ ". This instance remembers the period, so emptying the store does not end it immediately",
				null, true);
	}

	private static long millis(long nanos) {
		return nanos / 1_000_000;
	}

	// ---- The store is out

	/** Reports a failed acquisition as an overload or as an outage (rule E13). */
	public static LockException acquisitionFailed(StoreCalls store, LockKey key, StoreException cause) {
		return (cause instanceof BacklogException)
				? new OverloadException(key, String.valueOf(cause.getMessage()), cause.mayHaveExecuted())
				: storeFailed(store, key, cause);
	}

	public static LockStoreException storeFailed(StoreCalls store, LockKey key, StoreException cause) {
		return store.outage(key, "the acquisition failed, and the lock is not held", cause);
	}

	/** The store has not answered in all the time that the caller had. */
	static LockException neverAnswered(StoreCalls store, LockKey key) {
		if (store.hasBacklog()) {
			return new OverloadException(key,
					"the store '" + store.name()
							+ "' was busy with earlier commands of this instance. Retry later, or increase waitTime",
					true);
		}
		return storeFailed(store, key, StoreFailures.outcomeUnknownRetryable("The store '" + store.name()
				+ "' did not respond in time. Check that it is reachable and not overloaded.", null));
	}

	// ---- The owner is in its own way

	static HeldOtherwiseException readsAndWantsToWrite(LockKey key, LockOwner owner) {
		return new HeldOtherwiseException(key, owner,
				" holds the read lock and requests the write lock. A read lock cannot be"
						+ " upgraded, because the owner would wait for its own read lock, and two"
						+ " upgrading owners would deadlock. Acquire the lock with mode = WRITE first."
						+ " The holder of the write lock can also acquire the read lock. Inside a"
						+ " transaction, the lock of an earlier call is held until that transaction completes.");
	}

	static HeldOtherwiseException hasPermitAndWantsAll(LockKey key, LockOwner owner) {
		return new HeldOtherwiseException(key, owner,
				" holds a permit of this semaphore and requests the exclusive lock. The exclusive"
						+ " lock is available only after all permits are released, including the permit of"
						+ " this owner. Request the lock with the same number of permits, or use another key.");
	}

	/**
	 * The owner has lost the lock, and has not closed this lease of it (rule E11).
	 * @param ago how long ago that was noticed
	 */
	static LockLostException stillOpen(LeaseHandle lost, LossReason reason, long ago) {
		return new LockLostException(lost.key(), reason, lost.hold.token,
				advice(lost, reason) + " The lock was lost " + millis(ago) + "ms ago, and " + lost.owner()
						+ " has not closed its lease yet. Close the lease first with close() or"
						+ " unlock(). Until then, this owner cannot acquire the lock again, because"
						+ " code that started under the lost lock would continue under a new one.");
	}

	/** The owner has held the lock for longer than its max-hold (rule E11). */
	static LockLostException pastMaxHold(LeaseHandle held) {
		return new LockLostException(held.key(), LossReason.MAX_HOLD, held.hold.token,
				"The lease is no longer renewed and expires within " + held.remaining().toMillis() + "ms, so "
						+ held.owner() + " cannot re-enter the lock. " + advice(held, LossReason.MAX_HOLD));
	}

	/** Returns what may be done about a loss. */
	static String advice(LeaseHandle lease, LossReason reason) {
		return switch (reason) {
			case EXPIRED -> expired(lease);
			case NOT_OWNER -> "Another caller may hold the lock now. With Spring"
					+ " Boot, a lock-loss report in the log gives the cause.";
			case FORCE_RELEASED -> "Another caller may hold the lock now.";
			case MAX_HOLD -> "Increase maxHold (currently " + Duration.ofNanos(lease.hold.terms().maxHold()).toMillis()
					+ "ms) if the critical section is expected to take this long.";
			case OWNER_GONE -> "Use try-with-resources or execute().";
		};
	}

	private static String expired(LeaseHandle lease) {
		String ttl = Duration.ofNanos(lease.hold.terms().ttl()).toMillis() + "ms";
		if (lease.hold.terms().renew() && !lease.context().state().isRunning()) {
			return "The lock was not released or renewed within its ttl of " + ttl
					+ ", and the lock engine is stopped. Check the log for work that outlasted the shutdown.";
		}
		SharedPool pool = lease.gate().calls().pool();
		if (lease.hold.terms().renew() && pool != null
				&& pool.wasExhaustedWithin(Duration.ofNanos(lease.now() - lease.hold.startedAt))) {
			return "The lock was not renewed within its ttl of " + ttl
					+ ", and the store had to wait for a connection. " + SharedPool.ADVICE;
		}
		if (lease.hold.terms().renew()) {
			return "The store was unavailable or slow, or this JVM was paused, for most of the ttl of " + ttl
					+ ". With Spring Boot, a lock-loss report in the log gives the cause.";
		}
		// Not everybody who takes locks can have them renewed.
		return "Renewal is disabled, so the lease expires after " + ttl
				+ " even if the critical section is still running. Use a lease duration that"
				+ " is longer than the critical section can take.";
	}

}
