package io.distributedlock.engine.gate;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

import io.distributedlock.LockException;
import io.distributedlock.LockKey;
import io.distributedlock.LockOwner;
import io.distributedlock.engine.settings.Profile;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.engine.time.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * One caller that wants the lock. Its fate is decided by one compare-and-set from
 * {@code WAITING} (rule E4): the gate grants or refuses, the caller cancels. Whoever
 * loses that race lives with what the other did: a caller that finds itself granted takes
 * the lock or hands it on, a gate that finds a cancelled caller goes on to the next one.
 * <p>
 * Between the grant and the moment in which a sleeping thread sees it lies the time that
 * waking it takes. As long as the thread has not {@linkplain #settled taken} the lock,
 * the gate may {@linkplain #putBack put it back} in line, so that a caller that is awake
 * goes first. Again one compare-and-set decides between the two.
 */
public final class Waiter {

	public enum State {

		WAITING, GRANTED, TAKEN, REFUSED, CANCELLED

	}

	private static final AtomicReferenceFieldUpdater<Waiter, State> STATE = AtomicReferenceFieldUpdater
		.newUpdater(Waiter.class, State.class, "state");

	final LockOwner owner;

	final Profile profile;

	final long enteredAt;

	/** When the caller's wait time is over. */
	final long deadline;

	/**
	 * When the caller leaves even if the store has not answered at all, not even once.
	 */
	final long limit;

	private final @Nullable Thread thread;

	private final @Nullable CompletableFuture<LeaseHandle> future;

	private volatile State state = State.WAITING;

	private volatile @Nullable LeaseHandle lease;

	private volatile @Nullable LockException failure;

	/** Somebody else is known to have the lock. Set under the gate's mutex. */
	volatile boolean busy;

	/**
	 * Not null while the thread parks, or is about to. It sets this first and looks at
	 * its state again afterwards, so that whoever changes the state need not wake a
	 * thread that is awake.
	 */
	private volatile @Nullable Scheduler parkedOn;

	/**
	 * The owner is not the calling thread's own, so that others may act for it at the
	 * same time. False does not mean that nobody else does: a thread's owner can be given
	 * to others.
	 */
	final boolean sharesOwner;

	/** Set before the caller is refused, under the gate's mutex. */
	boolean mustRetry;

	/**
	 * Too many callers were waiting when this one arrived, so it gets a single try. Set
	 * before it enters a gate.
	 */
	boolean overLimit;

	/** The owner is counted by the line. Guarded by the gate's mutex. */
	boolean indexed;

	/** What the granting thread does for a caller that sleeps, null if nothing. */
	private final @Nullable Runnable ahead;

	/** How many later callers went first. Guarded by the gate's mutex. */
	int overtaken;

	/** What the caller has at a {@link CallerGate}. Guarded by the gate's mutex. */
	@Nullable Seat seat;

	/** See {@link PermitTurns#arrived}. Guarded by the gate's mutex. */
	int dueAfterReturns;

	/** The first known holder: a local owner or an instance id. Guarded by the mutex. */
	@Nullable Object waitedFor;

	/** The key with all its parts. Set before the caller enters a gate. */
	@Nullable LockKey key;

	/** Null outside a {@code ForkJoinPool}. Set before the caller enters a gate. */
	@Nullable ForkJoinCaller task;

	/**
	 * The owner's permits belong to tasks that resume only after this caller, so it gets
	 * a single try for another permit. Set before it enters a gate.
	 */
	boolean needsOwnPermit;

	private Waiter(LockOwner owner, boolean sharesOwner, Profile profile, long now, long commandTimeout,
			@Nullable Thread thread, @Nullable CompletableFuture<LeaseHandle> future, @Nullable Runnable ahead) {
		this.owner = owner;
		this.sharesOwner = sharesOwner;
		this.profile = profile;
		this.enteredAt = now;
		this.deadline = Clock.plus(now, profile.waitTime());
		this.limit = Clock.plus(this.deadline, commandTimeout);
		this.thread = thread;
		this.future = future;
		this.ahead = ahead;
	}

	/**
	 * Makes a caller that sleeps while it waits.
	 * @param thread the one that sleeps
	 * @param ahead what follows the grant at once, before the thread is woken, or null
	 */
	public static Waiter blocking(Thread thread, LockOwner owner, boolean sharesOwner, Profile profile, long now,
			long commandTimeout, @Nullable Runnable ahead) {
		return new Waiter(owner, sharesOwner, profile, now, commandTimeout, thread, null, ahead);
	}

	public static Waiter asynchronous(LockOwner owner, boolean sharesOwner, Profile profile, long now,
			long commandTimeout, CompletableFuture<LeaseHandle> future) {
		return new Waiter(owner, sharesOwner, profile, now, commandTimeout, null, future, null);
	}

	public LockOwner owner() {
		return this.owner;
	}

	public Profile profile() {
		return this.profile;
	}

	public long enteredAt() {
		return this.enteredAt;
	}

	/** Returns when the caller's wait time is over. */
	public long deadline() {
		return this.deadline;
	}

	/**
	 * Returns when the caller leaves even if the store has not answered at all.
	 */
	public long limit() {
		return this.limit;
	}

	/** Tells whether others may act for the same owner at the same time. */
	public boolean sharesOwner() {
		return this.sharesOwner;
	}

	/**
	 * Returns whether the caller was refused only because the lease that it waited to
	 * re-enter has ended or was downgraded. It then requests the lock again, with the
	 * remaining wait time.
	 */
	public boolean mustRetry() {
		return this.state == State.REFUSED && this.mustRetry;
	}

	/** Returns a caller with the same owner and deadline, for a blocking retry. */
	public Waiter again() {
		return new Waiter(this.owner, this.sharesOwner, this.profile, this.enteredAt, this.limit - this.deadline,
				this.thread, null, this.ahead);
	}

	/** Tells whether somebody else is known to have the lock. */
	public boolean isBusy() {
		return this.busy;
	}

	/**
	 * Returns whether the caller has the lock after another owner held it. The lock can
	 * be granted before the caller has noticed that it has to wait.
	 */
	public boolean hasWaitedForGrant() {
		return this.busy && (this.state == State.GRANTED || this.state == State.TAKEN);
	}

	/**
	 * The thread is about to park, or awake again (null). After the first it has to look
	 * at its state once more.
	 */
	public void parkedOn(@Nullable Scheduler scheduler) {
		this.parkedOn = scheduler;
	}

	public State state() {
		return this.state;
	}

	public boolean isWaiting() {
		return this.state == State.WAITING;
	}

	/** Returns the thread that waits for this lock and requests no further one. */
	@Nullable Thread blockedThread() {
		return (this.ahead == null) ? this.thread : null;
	}

	boolean waits() {
		return this.profile.waits() && !this.overLimit && !this.needsOwnPermit;
	}

	/**
	 * The gate gives the lock to this caller, under the mutex; {@link #deliver} follows
	 * outside.
	 * @return false if its fate is decided already, which then stays as it is
	 */
	public boolean grant(LeaseHandle granted) {
		if (!isWaiting()) {
			return false;
		}
		granted.waitedFor = this.waitedFor;
		granted.key = this.key;
		granted.task = this.task;
		this.lease = granted;
		if (STATE.compareAndSet(this, State.WAITING, State.GRANTED)) {
			return true;
		}
		this.lease = null;
		return false;
	}

	/**
	 * The gate refuses this caller, under the mutex; {@link #deliver} follows outside.
	 * @return false if its fate is decided already, which then stays as it is
	 */
	boolean refuse(LockException exception) {
		if (!isWaiting()) {
			return false;
		}
		this.failure = exception;
		return STATE.compareAndSet(this, State.WAITING, State.REFUSED);
	}

	/**
	 * The caller takes what it was granted; nobody can overtake it any more.
	 * @return true if its fate is decided
	 */
	public boolean settled() {
		State current = this.state;
		while (current == State.GRANTED) {
			if (STATE.compareAndSet(this, State.GRANTED, State.TAKEN)) {
				return true;
			}
			current = this.state;
		}
		return current != State.WAITING;
	}

	/**
	 * The gate puts a caller back in line that was granted the lock and has not taken it.
	 * @return false if it has
	 */
	public boolean putBack() {
		// Before the state: who finds itself waiting again sees why, and tells of it.
		this.busy = true;
		return this.thread != null && STATE.compareAndSet(this, State.GRANTED, State.WAITING);
	}

	/**
	 * The caller gives up.
	 */
	public boolean cancel() {
		return STATE.compareAndSet(this, State.WAITING, State.CANCELLED);
	}

	/**
	 * Tells the caller that its state has changed, outside all locks.
	 */
	void deliver() {
		if (this.thread != null) {
			if (this.ahead != null && STATE.compareAndSet(this, State.GRANTED, State.TAKEN)) {
				this.ahead.run();
			}
			Scheduler scheduler = this.parkedOn;
			if (scheduler != null) {
				scheduler.unpark(this.thread);
			}
		}
		else if (this.future != null && !isWaiting()) {
			LockException exception = this.failure;
			LeaseHandle granted = this.lease;
			if (this.state == State.GRANTED && granted != null) {
				this.future.complete(granted);
			}
			else if (exception != null) {
				this.future.completeExceptionally(exception);
			}
		}
	}

	public LeaseHandle lease() {
		LeaseHandle granted = this.lease;
		if (granted == null) {
			throw new IllegalStateException("Not granted but " + this.state);
		}
		return granted;
	}

	public LockException failure() {
		LockException exception = this.failure;
		if (exception == null) {
			throw new IllegalStateException("Not refused but " + this.state);
		}
		return exception;
	}

}
