package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.LockException;
import io.distributedlock.LockInspector.HeldLock;
import io.distributedlock.LockInspector.WaitedLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LossReason;
import io.distributedlock.engine.store.CommandBudget;
import io.distributedlock.engine.store.CommandBudget.Deferred;
import io.distributedlock.engine.store.CommandBudget.Lane;
import io.distributedlock.engine.store.StoreCalls;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.hook.Internals;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StorePausedException;
import org.jspecify.annotations.Nullable;

/**
 * Where callers of this JVM that want one key of one store in one way queue up:
 * {@link Gate} for those that want to be alone, {@link ReaderGate} for readers,
 * {@link CallerGate} for those of whom each has a place of its own in the store's queue.
 * The gates of one key know nothing of each other; the store decides between them.
 * Parallel calls that re-enter a hold of any of them wait at a {@link NestedGate}.
 * <p>
 * The fields of all gates of a key are guarded by its {@linkplain StoreGates#mutex
 * mutex}, which is held for a few instructions and never over I/O, callbacks, unparks or
 * another mutex. What has to follow is collected in a {@link Effects}.
 * <p>
 * Each gate is a state machine of its own. Here is what does not depend on it: how a
 * caller comes in and how its wait ends by time, how an attempt is given up, how the
 * holds of a lost or returned grant end, and the one timer that a gate needs.
 */
public abstract class KeyGate {

	/** Shortest pause before asking again after a refusal. */
	static final long MIN_PAUSE = 2_000_000;

	/** Compact, because a gate and its commands can outlive the call. */
	final LockKey key;

	/** The gates of its store. */
	protected final StoreGates gates;

	/** The gate has left the registry, and a caller needs a new one. */
	private boolean dead;

	/** What the gate wants to do later, null if nothing. */
	private @Nullable Future<?> timer;

	/** The latest command that the callers had to wait for a slot for (rule E20). */
	protected @Nullable Deferred deferred;

	/** The budget has delayed a command other than a re-check for this gate. */
	protected boolean backlogged;

	KeyGate(StoreGates gates, LockKey key) {
		this.gates = gates;
		this.key = Internals.ACCESS.compact(key);
	}

	// ---- What callers do

	/**
	 * Takes a caller in. Its fate may be decided when this method returns.
	 * @return false if this gate is dead and the caller needs a new one
	 */
	final boolean enter(Waiter waiter) {
		Effects effects = new Effects(this.key);
		boolean taken;
		mutex().lock();
		try {
			// An expired lease without waiters may be the end of this gate.
			expireIfDue(effects);
			taken = !this.dead;
			if (taken && !context().state().isRunning()) {
				// A shutdown changes the state before it visits the gates. It therefore
				// sees each caller that passes this check.
				refuse(waiter, effects, refusal(Reason.SHUTTING_DOWN, waiter, Obstacle.UNKNOWN));
				dieIfIdle();
			}
			else if (taken && waiter.overLimit && this.gates.isBusy() && !skipsStore()) {
				// Single tries are never deferred, so a flood of them would overload the
				// store.
				StoreException outage = calls().answers().outage();
				refuse(waiter, effects, (outage != null) ? storeFailed(waiter, outage) : busy(waiter));
				dieIfIdle();
			}
			else if (taken) {
				takeIn(waiter, effects);
			}
		}
		finally {
			mutex().unlock();
		}
		this.gates.backgroundReleases().runAfterReleases(this.key, effects);
		return taken;
	}

	/**
	 * Ends a grant whose deadline has passed, if callers that come have to know. Under
	 * the mutex.
	 */
	protected void expireIfDue(Effects effects) {
		// Each caller has a grant of its own, or none.
	}

	/**
	 * Decides what becomes of a caller that has just come: it gets the lock, waits, or is
	 * refused. Under the mutex.
	 */
	protected abstract void takeIn(Waiter waiter, Effects effects);

	/**
	 * A caller has cancelled itself.
	 */
	public abstract void left(Waiter waiter);

	/**
	 * A caller's wait time is over. It may go only if the store or a local holder has
	 * answered it at least once, or if it has waited for that as long as a command may
	 * take.
	 * @return what to tell the caller, or null if it has to go on waiting until its limit
	 */
	public final @Nullable LockException timedOut(Waiter waiter) {
		LockException failure;
		mutex().lock();
		try {
			boolean answered = isAnswered(waiter);
			if (!answered && now() < limitAfterPause(waiter) && !isStillUnavailable(waiter)) {
				return null;
			}
			boolean deferred = waiter.waits() && (answered || this.backlogged) && isDeferred(waiter);
			StoreException outage = outage(waiter);
			if (outage == null && (deferred || (this.backlogged && !answered))) {
				// The caller's own last reply may be older than an outage.
				outage = calls().answers().outage();
			}
			if ((outage == null && !answered && !deferred && now() < waiter.limit) || !waiter.cancel()) {
				return null;
			}
			if (outage != null) {
				failure = storeFailed(waiter, outage);
			}
			else if (answered) {
				failure = waiter.waits() ? refusal(Reason.TIMED_OUT, waiter) : busy(waiter);
			}
			else if (this.backlogged) {
				failure = Refusals.backlogged(calls(), key(waiter), waiter.profile.waitTime());
			}
			else {
				failure = Refusals.neverAnswered(calls(), key(waiter));
			}
		}
		finally {
			mutex().unlock();
		}
		left(waiter);
		return failure;
	}

	/** A pause of the store delays the first reply, for which every caller waits. */
	private long limitAfterPause(Waiter waiter) {
		long pauseEnd = calls().answers().pauseEnd();
		if (pauseEnd <= waiter.enteredAt) {
			return Long.MIN_VALUE;
		}
		return Math.min(pauseEnd + (waiter.limit - waiter.deadline),
				Clock.plus(waiter.deadline, StorePausedException.LONGEST_DELAY.toNanos()));
	}

	/** Returns whether a caller's last command failed, and no reply has arrived since. */
	private boolean isStillUnavailable(Waiter waiter) {
		return outage(waiter) != null && calls().answers().outage() != null;
	}

	/** Returns when to repeat an acquisition that has failed. */
	protected long retryDelay(Attempt attempt, StoreException failure) {
		return (failure instanceof StorePausedException paused) ? paused.remaining().toNanos() + MIN_PAUSE
				: attempt.pauseToPoll(this.gates.recheck());
	}

	/**
	 * Returns why the last question on behalf of a caller got no answer, null if it got
	 * one. Under the mutex.
	 */
	protected abstract @Nullable StoreException outage(Waiter waiter);

	/**
	 * Tells whether a caller knows that somebody else has the lock. Under the mutex.
	 */
	protected abstract boolean isAnswered(Waiter waiter);

	/**
	 * Returns what a caller is told that does not get the lock. Under the mutex.
	 */
	protected abstract LockNotAcquiredException refusal(Reason reason, Waiter waiter);

	protected LockNotAcquiredException refusal(Reason reason, Waiter waiter, Obstacle holder) {
		long waited = (reason == Reason.TIMED_OUT) ? waiter.profile.waitTime() : now() - waiter.enteredAt;
		return Refusals.refused(key(waiter), reason, Duration.ofNanos(waited), holder);
	}

	protected LockNotAcquiredException busy(Waiter waiter) {
		return waiter.overLimit ? this.gates.tooManyWaiters(key(waiter)) : refusal(Reason.BUSY, waiter);
	}

	/**
	 * Refuses all who wait, since this instance shuts down.
	 */
	public abstract void shutDown();

	/** Keeps the owners of open leases from retaining the closed engine. */
	public final void engineClosed() {
		transition((effects) -> holds().forEach((hold) -> hold.openLeases()
			.forEach((lease) -> effects.then(() -> Internals.ACCESS.engineClosed(lease.owner(), lease)))));
	}

	/**
	 * Closes a lease. The last one of a hold ends the hold.
	 */
	final Closing close(LeaseHandle lease) {
		Effects effects = new Effects(this.key);
		Closing closing;
		mutex().lock();
		try {
			closing = (lease.hold.grant.gate == this) ? close(lease, effects) : null;
		}
		finally {
			mutex().unlock();
		}
		effects.run();
		// A downgrade may have moved the hold to the gate of readers.
		return (closing != null) ? closing : lease.hold.grant.gate.close(lease);
	}

	/** Closes a lease whose hold belongs to this gate. Under the mutex. */
	protected abstract Closing close(LeaseHandle lease, Effects effects);

	/**
	 * Lets a caller re-enter a hold (rule E11), perhaps in another mode than before, or
	 * queues it behind a parallel call that has re-entered the hold (rule E19). Called
	 * under the mutex.
	 * @return the gate that decides about the caller, or null if the caller may not
	 * re-enter the hold
	 */
	@Nullable KeyGate reenter(Hold held, Waiter waiter, Effects effects) {
		long now = now();
		if (!mayReenter(held, waiter, now)) {
			return null;
		}
		if (held.conflict(waiter, now) == null) {
			nest(held, waiter, effects);
			return this;
		}
		NestedGate queue = this.gates.nestedGate(this.key);
		queue.queueUp(waiter, held, effects);
		return queue;
	}

	/** Returns whether a caller is entitled to re-enter a hold. Under the mutex. */
	final boolean mayReenter(Hold held, Waiter waiter, long now) {
		return held.isHeld(now) && admits(held, waiter) && held.encloses(waiter.owner) && !waiter.needsOwnPermit;
	}

	/** Returns whether a caller can re-enter a hold without waiting. Under the mutex. */
	final boolean canNest(Hold held, Waiter waiter, long now) {
		return mayReenter(held, waiter, now) && held.conflict(waiter, now) == null;
	}

	/**
	 * Tells whether the owner of a hold may enter once more in the way that it asks for.
	 * Under the mutex.
	 */
	protected final boolean admits(Hold held, Waiter waiter) {
		return held.grant.gate == this && (waiter.profile.reads() || !onlyReads(held));
	}

	/**
	 * Tells whether the owner of a hold only reads any more, though it wrote before, so
	 * that it cannot write again.
	 */
	boolean onlyReads(Hold held) {
		return isForReaders();
	}

	/**
	 * Lets the owner of a hold in once more, under the mutex.
	 * @return false if the caller has left meanwhile
	 */
	protected boolean nest(Hold held, Waiter waiter, Effects effects) {
		long now = now();
		NestedLease lease = new NestedLease(held, waiter, now);
		if (!waiter.grant(lease)) {
			return false;
		}
		held.nest(lease, waiter.profile.terms(), now);
		effects.deliver(waiter);
		return true;
	}

	// ---- What the store and the watchdog bring

	/**
	 * An attempt may be next.
	 * @param signalled which attempt, null for all
	 */
	abstract void signalled(@Nullable AttemptId signalled);

	/**
	 * The store has reported that a grant was ended by force, or has lost its record.
	 */
	abstract void revoked(AttemptId revoked, LossReason reason);

	/**
	 * A grant is known to be lost: refused by the store, or past its deadline.
	 */
	abstract void lost(Grant lost, LossReason reason);

	/**
	 * Tells whether the store keeps the grants of this gate among the shared ones.
	 */
	public boolean isShared() {
		return false;
	}

	/**
	 * Tells whether its holders read.
	 */
	public boolean isForReaders() {
		return false;
	}

	/**
	 * The watchdog is about to look at a grant.
	 */
	void tend(Grant grant) {
		// Most grants have one hold, which is there already.
	}

	// ---- What operators see

	public final List<HeldLock> held() {
		mutex().lock();
		try {
			int waiters = waiters();
			return holds().stream().map((held) -> show(held, waiters)).toList();
		}
		finally {
			mutex().unlock();
		}
	}

	/** Returns the holds that have not ended, at this moment. */
	public final List<Hold> openHolds() {
		mutex().lock();
		try {
			return List.copyOf(holds());
		}
		finally {
			mutex().unlock();
		}
	}

	/** Under the mutex. */
	protected abstract Collection<Hold> holds();

	/** Returns how many wait here. Under the mutex. */
	protected abstract int waiters();

	public final @Nullable WaitedLock waited() {
		mutex().lock();
		try {
			Waiter first = firstWaiter();
			return (first == null) ? null
					: new WaitedLock(key(first), calls().name(), waiters(), Duration.ofNanos(now() - first.enteredAt));
		}
		finally {
			mutex().unlock();
		}
	}

	/** Returns who has waited longest, null if nobody waits. Under the mutex. */
	protected abstract @Nullable Waiter firstWaiter();

	/** Tells whether leases are open, or the store still has to be heard or told. */
	public final boolean isBusy() {
		return isBusy(Set.of());
	}

	/**
	 * The same, as if some holds were not there.
	 */
	public final boolean isBusy(Set<Hold> ignored) {
		mutex().lock();
		try {
			return !this.dead && !(isSettled() && ignored.containsAll(holds()));
		}
		finally {
			mutex().unlock();
		}
	}

	/**
	 * Tells whether nothing but open holds keeps the gate busy: no command is under way,
	 * and nobody asks the store. Under the mutex.
	 */
	protected abstract boolean isSettled();

	@Nullable LeaseHandle outermost(Hold hold) {
		mutex().lock();
		try {
			List<LeaseHandle> open = hold.openLeases();
			return open.isEmpty() ? null : open.get(0);
		}
		finally {
			mutex().unlock();
		}
	}

	private HeldLock show(Hold held, int waiters) {
		long now = now();
		return new HeldLock(held.opener.key(), calls().name(), held.owner().toString(), held.token,
				Duration.ofNanos(now - held.startedAt), Duration.ofNanos(held.grant.remaining(now)),
				held.openLeases().size(), waiters);
	}

	// ---- For the gates

	protected boolean isDead() {
		return this.dead;
	}

	/** The gate leaves the registry. Under the mutex. */
	protected void die() {
		this.dead = true;
		cancelTimer();
		leaveRegistry();
	}

	/** Leaves the registry if the gate has nothing to do. Under the mutex. */
	protected abstract void dieIfIdle();

	protected abstract void leaveRegistry();

	public LockKey key() {
		return this.key;
	}

	/** Returns the key as a caller has specified it. */
	public LockKey key(Waiter waiter) {
		return (waiter.key != null) ? waiter.key : this.key;
	}

	public StoreGates gates() {
		return this.gates;
	}

	StoreCalls calls() {
		return this.gates.calls();
	}

	public EngineContext context() {
		return this.gates.context();
	}

	public long now() {
		return context().clock().now();
	}

	protected ReentrantLock mutex() {
		return this.gates.mutex(this.key);
	}

	/**
	 * Changes the state under the mutex, then does what follows from it.
	 */
	void transition(Transition change) {
		Effects effects = new Effects(this.key);
		mutex().lock();
		try {
			change.apply(effects);
		}
		finally {
			mutex().unlock();
			effects.run();
		}
	}

	/**
	 * Refuses a caller for a reason that lies outside of the gate, unless its fate is
	 * decided already. Its place in the queue is given up as if its time were over.
	 */
	public final void turnAway(Waiter waiter, LockException exception) {
		boolean refused;
		mutex().lock();
		try {
			refused = waiter.refuse(exception);
		}
		finally {
			mutex().unlock();
		}
		if (refused) {
			left(waiter);
			waiter.deliver();
		}
	}

	protected void refuse(Waiter waiter, Effects effects, LockException exception) {
		if (waiter.refuse(exception)) {
			if (waiter.needsOwnPermit && waiter.profile.waits()) {
				effects.then(() -> this.gates.warnOfRejectedTask(this.key, exception));
			}
			effects.deliver(waiter);
		}
	}

	protected LockException storeFailed(Waiter waiter, StoreException cause) {
		return Refusals.acquisitionFailed(calls(), key(waiter), cause);
	}

	// ---- Commands and their results

	<R> CommandResult<R> result(long sentAt, long ttl, @Nullable R reply, @Nullable Throwable thrown) {
		return new CommandResult<>(sentAt, ttl, reply, (reply != null) ? null : calls().failure(thrown));
	}

	/** Passes the result of a command to a handler, which runs under the mutex. */
	<R> void onResult(CompletionStage<R> command, long sentAt, long ttl,
			BiConsumer<CommandResult<R>, Effects> handler) {
		command.whenComplete(
				(reply, thrown) -> transition((after) -> handler.accept(result(sentAt, ttl, reply, thrown), after)));
	}

	/** Sends an acquisition after the current transition, in a slot of the budget. */
	<R> void sendAcquisition(Supplier<CompletionStage<R>> request, long ttl, Lane lane, Effects effects,
			BiConsumer<CommandResult<R>, Effects> handler) {
		effects.then(() -> {
			long sentAt = lane.begin();
			request.get().whenComplete((reply, thrown) -> {
				lane.end(sentAt);
				transition((after) -> handler.accept(result(sentAt, ttl, reply, thrown), after));
			});
		});
	}

	/**
	 * Sends a release after the current transition, and {@linkplain #settle settles} it
	 * before the handler runs.
	 * @param keptUntil until when the key must remain locked, or 0
	 * @param nextTtl the ttl with which the request passes the lock on, or 0
	 */
	Closing sendRelease(Function<ReleaseCommand, CompletionStage<ReleaseReply>> request, Grant ended,
			@Nullable LeaseHandle closed, long keptUntil, long nextTtl, Effects effects,
			BiConsumer<CommandResult<ReleaseReply>, Effects> handler) {
		CompletableFuture<Boolean> outcome = new CompletableFuture<>();
		if (closed != null) {
			this.gates.cleanup().releasing(ended.attempt(), outcome);
		}
		effects.then(() -> {
			long sentAt = now();
			Duration keepFor = Duration.ofNanos((keptUntil != 0) ? Math.max(1_000_000, keptUntil - sentAt) : 0);
			ReleaseCommand command = new ReleaseCommand(this.key, ended.attempt(), keepFor, timeout(ended.ttl));
			CompletionStage<ReleaseReply> reply = (closed != null && closed.releaseDeferred)
					? this.gates.cleanup().deferredRelease() : request.apply(command);
			onResult(reply, sentAt, nextTtl, (result, after) -> {
				// A kept period must be protected before the outcome admits other
				// cleanups.
				result.cleanUpRelease(ended, null, keptUntil, after);
				settle(closed, result, outcome, after);
				handler.accept(result, after);
			});
		});
		return new Closing(true, true, outcome);
	}

	/** Returns until when the store can execute an acquisition that has failed. */
	long executableUntil(CommandResult<?> result) {
		return result.sentAt() + timeoutNanos(result.ttl());
	}

	// ---- Attempts that end, under the mutex

	/**
	 * Takes back what an attempt has in the store: at once, and if that gets no answer,
	 * again and again until its ttl is over (rule E13). What its commands without an
	 * answer may still do has to be {@linkplain #sweepGhosts swept} besides.
	 * @param after what follows under the mutex when the store has answered or failed
	 * @return the command, which may have to wait for a slot
	 */
	protected Deferred abandon(Attempt ended, Effects effects, Transition after) {
		long until = Clock.plus(now(), ended.ttl);
		AbandonCommand command = new AbandonCommand(this.key, ended.id, timeout(ended.ttl));
		long expiry = Math.max(until, now() + context().options().commandTimeout());
		// Other instances may be waiting for a lock that was granted and is not used.
		Deferred abandon = budget().command(ended.granted ? now() : Clock.NEVER, (lane) -> {
			if (now() > expiry) {
				// It waited for a slot until the store had discarded the attempt.
				transition(after);
				return;
			}
			long sentAt = lane.begin();
			calls().abandon(isShared(), command).whenComplete((done, thrown) -> {
				lane.end(sentAt);
				if (thrown != null) {
					abandonLater(ended.id, now(), until);
				}
				transition(after);
			});
		});
		effects.then(() -> budget().submit(abandon));
		return abandon;
	}

	/**
	 * Has whatever an attempt has in the store given back, at a moment and until it is
	 * confirmed or the ttl is over (rule E13).
	 */
	protected void abandonLater(AttemptId attempt, long at, long until) {
		this.gates.cleanup().abandonLater(this.key, isShared(), attempt, at, until);
	}

	/**
	 * What a command without an answer may still do is undone when it can be executed no
	 * more.
	 * @param ttl how long the store keeps what it then gave, if it does not answer
	 */
	protected void sweepGhosts(Attempt ended, long ttl, Effects effects) {
		ended.haunted(calls().pendingCopyUntil(this.key));
		if (ended.isHaunted(now())) {
			long ghosts = ended.ghostUntil();
			effects.then(() -> abandonLater(ended.id, ghosts, Clock.plus(ghosts, ttl)));
		}
	}

	// ---- The timer, under the mutex

	/** Does something later, and not what was to be done later until now. */
	protected void later(long nanos, Transition task) {
		cancelTimer();
		this.timer = context().timers().schedule(() -> transition((effects) -> {
			this.timer = null;
			task.apply(effects);
		}), nanos);
	}

	protected void cancelTimer() {
		Future<?> pending = this.timer;
		if (pending != null) {
			pending.cancel(false);
			this.timer = null;
		}
	}

	protected boolean hasTimer() {
		return this.timer != null;
	}

	// ---- The budget for commands, under the mutex

	protected CommandBudget budget() {
		return this.gates.budget();
	}

	/**
	 * Runs a task that sends commands when the budget has a slot for them. Does nothing
	 * if a task is deferred already. The task must check that it is still needed.
	 * @param recheck whether the task only repeats a request
	 * @param deadline when the wait time of the first caller ends
	 */
	protected void defer(boolean recheck, long deadline, Effects effects, BiConsumer<Lane, Effects> task) {
		this.backlogged |= !recheck;
		if (!isDeferred()) {
			Deferred command = budget().command(deadline, (lane) -> transition((after) -> task.accept(lane, after)));
			this.deferred = command;
			effects.then(recheck ? () -> budget().recheck(command) : () -> budget().submit(command));
		}
	}

	/** Returns whether a request would not reach the store, so that it needs no slot. */
	protected boolean skipsStore() {
		return false;
	}

	protected boolean isDeferred() {
		return this.deferred != null && this.deferred.isPending();
	}

	/** Returns whether the next command for a caller waits for a slot. */
	protected boolean isDeferred(Waiter waiter) {
		return isDeferred();
	}

	// ---- Small things

	protected long timeoutNanos(long ttl) {
		return context().options().commandTimeout(ttl);
	}

	Duration timeout(long ttl) {
		return this.gates.duration(timeoutNanos(ttl));
	}

	/** Renewal is cancelled before the release is sent (rule E12). */
	protected void unwatch(Grant ended) {
		ended.ended = true;
		context().watchdog().remove(ended);
	}

	/**
	 * Records that a release has reserved the lock for another JVM. A listener could
	 * block the store's thread, so the releasing caller reports the event. It wakes up
	 * anyway.
	 * @param closed the lease that was released, or null if no caller waits for the reply
	 */
	protected void handedOver(@Nullable LeaseHandle closed, Effects effects) {
		if (closed != null) {
			closed.hold.handedOver = true;
		}
		else {
			effects.then(() -> context().callbacks().execute(this::tellOfRemoteHandoff));
		}
	}

	void tellOfLocalHandoff() {
		context().listeners().notify((listener) -> listener.onLocalHandoff(this.key, calls().name()));
	}

	void tellOfRemoteHandoff() {
		context().listeners().notify((listener) -> listener.onRemoteHandoff(this.key, calls().name()));
	}

	/**
	 * The store's answer, or its silence, decides how the hold of its last lease ends
	 * (rule E12).
	 */
	void settle(@Nullable LeaseHandle lease, CommandResult<ReleaseReply> result, CompletableFuture<Boolean> outcome,
			Effects effects) {
		if (lease == null) {
			return;
		}
		Hold closed = lease.hold;
		boolean lost = switch (result.reply()) {
			case ReleaseReply.NotOwner _ -> true;
			case ReleaseReply.Released _, ReleaseReply.Succeeded _, ReleaseReply.Queued _, ReleaseReply.Passed _ ->
				false;
			case null -> false;
		};
		StoreException silence = result.failure();
		if (lost) {
			// A release that was sent in time may be executed when the ttl is over.
			long now = now();
			closed.lost(closed.grant.isAlive(now) ? LossReason.NOT_OWNER : LossReason.EXPIRED, now);
			effects.then(() -> reportLoss(lease, List.of()));
		}
		else {
			closed.state = Hold.State.RELEASED;
		}
		if (silence != null) {
			closed.silence = silence;
			effects.then(() -> this.gates.cleanup().warnOfUnconfirmed(this.key, silence));
		}
		effects.then(() -> outcome.complete(!lost));
	}

	/**
	 * Nobody works under a grant any more whose deadline has passed on this side. The
	 * store may have it for longer, if renewals were executed whose answers got lost. A
	 * stored period remains if a transaction may have committed.
	 */
	protected void forget(Grant lost, LossReason reason, Effects effects) {
		if (reason != LossReason.NOT_OWNER && reason != LossReason.FORCE_RELEASED && !lost.local
				&& !(lost.periodEnd > 0 && lost.mayHaveCommitted)) {
			long now = now();
			effects.then(() -> abandonLater(lost.attempt(), now, Clock.plus(now, lost.longestTtl)));
		}
	}

	protected void reportLoss(LeaseHandle lease, List<LeaseHandle> open) {
		Duration held = Duration.ofNanos(now() - lease.hold.startedAt);
		context().losses().execute(() -> {
			open.forEach(LeaseHandle::deliverLoss);
			LockLostException loss = lease.lost();
			context().listeners().notify((listener) -> listener.onLost(lease, loss, held));
			context().policies().lost(this.key, loss.reason(), lease.hold.terms().ttl());
		});
	}

	/**
	 * Ends a hold that is lost, under the mutex.
	 */
	protected void loseHold(Hold held, LossReason reason, Effects effects) {
		held.lost(reason, now());
		List<LeaseHandle> open = held.openLeases();
		if (!open.isEmpty()) {
			effects.then(() -> reportLoss(open.get(0), open));
			effects.then(() -> this.gates.advanceNested(held));
		}
	}

	/**
	 * What became of a lease that was closed.
	 *
	 * @param held it was held until then, as far as is known without the store
	 * @param last it was the last one of its hold
	 * @param reply what the store says in the end, null if it is not asked
	 */
	public record Closing(boolean held, boolean last, @Nullable CompletableFuture<Boolean> reply) {

		static final Closing LOST = new Closing(false, false, null);

		/** It had been closed before. */
		static final Closing AGAIN = new Closing(false, false, null);

		static final Closing NESTED = new Closing(true, false, null);

		static final Closing HANDED_ON = new Closing(true, true, null);

		/**
		 * It was the last one that wrote, and its owner goes on reading.
		 * @param reply what the store says about that
		 */
		static Closing downgraded(CompletableFuture<Boolean> reply) {
			return new Closing(true, false, reply);
		}

	}

}
