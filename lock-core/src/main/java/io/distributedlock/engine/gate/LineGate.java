package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.Objects;
import java.util.function.BiConsumer;

import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.engine.store.CommandBudget.Deferred;
import io.distributedlock.engine.store.CommandBudget.Lane;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * A gate whose callers wait in one line. One {@link Attempt} at a time asks the store on
 * behalf of all of them, again and again under the same id, until it is granted or the
 * last caller has left. It is the gate's, not a caller's, so that nobody who leaves takes
 * the place in the store's queue along.
 * <p>
 * Here is when the store is asked and what an answer other than a grant means for those
 * who wait; how it is asked, and what follows a grant, is each gate's own.
 */
abstract class LineGate extends KeyGate {

	/** Who waits. */
	protected WaiterLine line = WaiterLine.NOBODY;

	/** The attempt that asks, or is left over from a grant; null if there is none. */
	protected @Nullable Attempt attempt;

	/** Token of the command whose answer counts, null if none is under way. */
	protected @Nullable Object flight;

	/** A signal came while an answer was on its way. */
	protected boolean askAgain;

	LineGate(StoreGates gates, LockKey key) {
		super(gates, key);
	}

	// ---- What each gate does in its own way, under the mutex

	/** Tells whether the attempt asks for the lock. */
	protected abstract boolean isContending();

	/**
	 * Sends the attempt to the store.
	 * @param first on whose behalf
	 */
	protected abstract void send(Attempt asking, Waiter first, Lane lane, Effects effects);

	/**
	 * Nobody wants the lock any more: the attempt must not leave anything in the store.
	 */
	protected abstract void giveUp(Effects effects);

	// ---- Callers that come and go

	protected void queueUp(Waiter waiter, boolean knownBusy) {
		if (this.line == WaiterLine.NOBODY) {
			this.line = new WaiterLine();
		}
		this.line.add(waiter, knownBusy);
	}

	/**
	 * A caller comes while the store is being asked. One that does not wait gets the
	 * answer that is there already, or shares the one that is on its way.
	 */
	protected void joinQuestion(Waiter waiter, Effects effects) {
		Attempt current = attempt();
		if (waiter.waits() || !(current.refused || current.outage != null)) {
			queueUp(waiter, current.refused);
			this.line.waitsFor(current.holder.holder());
		}
		else {
			refuse(waiter, effects, (current.outage != null) ? storeFailed(waiter, current.outage) : busy(waiter));
		}
		expedite(waiter, effects);
	}

	/** A new caller does not wait for the background lane if it can be avoided. */
	protected void expedite(Waiter waiter, Effects effects) {
		Deferred command = this.deferred;
		Lane lane = budget().immediate();
		if (command != null && command.isPending() && (!waiter.waits() || lane.freeSlots() > 0 || skipsStore())) {
			effects.then(() -> command.start(lane));
		}
	}

	@Override
	public final void left(Waiter waiter) {
		transition((effects) -> {
			this.line.gone(waiter);
			giveUpIfNobodyWaits(effects);
		});
	}

	@Override
	public final void shutDown() {
		transition((effects) -> {
			this.line.refuseAll(effects, (waiter) -> refusal(Reason.SHUTTING_DOWN, waiter));
			giveUpIfNobodyWaits(effects);
		});
	}

	protected void giveUpIfNobodyWaits(Effects effects) {
		if (isContending() && this.flight == null && this.line.head() == null) {
			cancelDeferred();
			giveUp(effects);
		}
	}

	@Override
	protected final @Nullable StoreException outage(Waiter waiter) {
		return (this.attempt != null) ? this.attempt.outage : null;
	}

	// ---- When the store is asked

	/**
	 * Asks the store now, if anybody still waits. If the immediate lane is full, the
	 * command is deferred unless a caller does not wait.
	 */
	protected final void ask(Effects effects) {
		Lane lane = budget().immediate();
		if (lane.freeSlots() == 0 && this.line.onlyPatient() && !skipsStore()) {
			cancelTimer();
			cancelDeferred();
			askWithinBudget(false, effects);
		}
		else {
			ask(lane, effects);
		}
	}

	private void ask(Lane lane, Effects effects) {
		Waiter first = this.line.head();
		cancelDeferred();
		if (first == null) {
			giveUp(effects);
			return;
		}
		cancelTimer();
		this.askAgain = false;
		send(attempt(), first, lane, effects);
	}

	protected final void askLater(long nanos) {
		later(nanos, (effects) -> askWithinBudget(true, effects));
	}

	private void askWithinBudget(boolean recheck, Effects effects) {
		if (isContending() && this.flight == null) {
			Waiter first = this.line.head();
			defer(recheck, (first != null) ? first.deadline : now(), effects, (lane, after) -> {
				if (isContending() && this.flight == null) {
					ask(lane, after);
					dieIfIdle();
				}
			});
		}
	}

	private void cancelDeferred() {
		if (this.deferred != null) {
			this.deferred.cancel();
			this.deferred = null;
		}
	}

	/** Asks now, or when the answer is there that is on its way. */
	protected final void askSoon(Effects effects) {
		if (this.flight == null) {
			ask(effects);
		}
		else {
			this.askAgain = true;
		}
	}

	@Override
	final void signalled(@Nullable AttemptId signalled) {
		transition((effects) -> {
			if (!isContending()) {
				// The answer to a release will say what the signal is about.
				this.askAgain = true;
			}
			else if (signalled == null || signalled.equals(attempt().id)) {
				askSoon(effects);
			}
		});
	}

	/** Sends an extension. The caller has {@linkplain Grant#beginTtlCommand begun} it. */
	final void sendExtension(Grant grant, long ttl, int tokens,
			BiConsumer<CommandResult<ExtendReply>, Effects> handler) {
		long sentAt = now();
		grant.sendingTtlCommand(ttl, sentAt);
		ExtendCommand command = new ExtendCommand(this.key, grant.attempt(), Duration.ofNanos(ttl), tokens,
				timeout(ttl));
		onResult(calls().extend(isShared(), command), sentAt, ttl, handler);
	}

	// ---- What the store answers

	/** The store has refused: others are first. */
	protected final void refused(AcquireReply.Refused no, Effects effects) {
		Attempt current = attempt();
		current.refused(no);
		this.line.waitsFor(current.holder.holder());
		this.backlogged = false;
		this.line.refuseImpatient(effects, this::busy);
		this.line.announce(effects);
		if (this.line.head() == null) {
			giveUp(effects);
		}
		else if (this.askAgain) {
			ask(effects);
		}
		else {
			long pause = pauseAfterRefusal(current, no.queued());
			askLater(Math.max(MIN_PAUSE, Math.min(pause, no.freeIn().toNanos() + MIN_PAUSE)));
		}
	}

	/**
	 * Returns how long to wait until the store is asked again if no signal comes.
	 * @param queued the attempt has a place in the store's queue
	 */
	protected long pauseAfterRefusal(Attempt refused, boolean queued) {
		return queued ? recheckDelay(refused) : refused.pauseToPoll(this.gates.recheck());
	}

	/** Returns when to re-check the queue entry that the store has just confirmed. */
	protected final long recheckDelay(Attempt queued) {
		long extra = calls().extraEntryNanos(queued.id);
		// A full jitter would send many re-checks shortly before their turn.
		return Clock.jitter(this.gates.recheck() + extra / 2) + extra / 2;
	}

	/** The store has not answered. */
	protected final void failed(CommandResult<AcquireReply> result, Effects effects) {
		Attempt current = attempt();
		StoreException failure = result.requireFailure();
		current.failed(failure, executableUntil(result));
		if (!failure.isRetryable()) {
			this.line.refuseAll(effects, (waiter) -> storeFailed(waiter, failure));
		}
		else if (current.outage != null) {
			this.line.refuseImpatient(effects, (waiter) -> storeFailed(waiter, failure));
		}
		if (this.line.head() == null) {
			giveUp(effects);
		}
		else {
			askLater(retryDelay(current, failure));
		}
	}

	// ---- Small things, under the mutex

	/** A command is sent whose answer counts from now on. */
	protected final Object fly() {
		Object token = new Object();
		this.flight = token;
		return token;
	}

	/** Creates an attempt for the callers that are waiting. */
	protected final Attempt newAttempt() {
		Attempt fresh = new Attempt(AttemptId.random());
		Waiter first = this.line.head();
		fresh.roundStart = (first != null) ? first.enteredAt : now();
		return fresh;
	}

	protected final Attempt attempt() {
		return Objects.requireNonNull(this.attempt, "attempt");
	}

	@Override
	protected final int waiters() {
		return this.line.size();
	}

	@Override
	protected final @Nullable Waiter firstWaiter() {
		return this.line.head();
	}

}
