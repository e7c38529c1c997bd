package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LossReason;
import io.distributedlock.engine.store.CommandBudget.Lane;
import io.distributedlock.policy.TtlDivisors;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import org.jspecify.annotations.Nullable;

/**
 * The gate of readers. All readers of this JVM share one grant of the store, a
 * {@link SharedGrant}, each with a hold of its own (rule S3).
 *
 * <h2>Shared grants</h2> <pre>
 * (granted) --> OPEN --a writer waits, or the turn is over--> CLOSED --last reader leaves--> (released)
 *                 |                                                          ^
 *                 +--last reader leaves-------------------------------------+
 * </pre>
 * <ul>
 * <li>Readers that come join the open grant without asking anybody. There is at most one;
 * closed ones may exist beside it until their readers have left.</li>
 * <li>A writer of another JVM must not be starved. A grant is open for the length of a
 * turn; when half of it is over and readers still come, the store is asked for another
 * turn, which it refuses if anybody waits. Then the grant closes, and readers that come
 * later wait behind the writer with a new attempt of this JVM.</li>
 * <li>While no answer about the next turn is there, readers that come after the end of
 * this one wait in line for it.</li>
 * <li>One attempt at a time asks for the next grant, as in every {@link LineGate}.</li>
 * <li>The watchdog renews a grant as long as any of its readers wants it; that one stands
 * in {@link Grant#hold}. A reader that has stayed for longer than its max-hold and ttl
 * has lost its lease ({@link Hold#isOverdue}), however long others keep the grant
 * alive.</li>
 * <li>A writer that goes on as a reader brings a grant with it ({@link #adopt}): its
 * {@link Gate} has asked the store for the share, and gives it here when it is known to
 * be there. Others may be waiting in the store, so its turn counts as over: who wants to
 * join asks first.</li>
 * </ul>
 * All fields are guarded by the {@linkplain StoreGates#mutex mutex} of the key.
 */
final class ReaderGate extends LineGate {

	private final GateId id;

	/** The grant that readers may join, null if there is none. */
	private @Nullable SharedGrant open;

	/** Those that are closed to newcomers and still have readers. */
	private final Set<SharedGrant> closed = new LinkedHashSet<>(2);

	/** Commands under way that give something back, and writers that may come. */
	private int closing;

	ReaderGate(StoreGates gates, LockKey key, GateId id) {
		super(gates, key);
		this.id = id;
	}

	@Override
	public boolean isShared() {
		return true;
	}

	@Override
	public boolean isForReaders() {
		return true;
	}

	// ---- What callers do

	@Override
	protected void takeIn(Waiter waiter, Effects effects) {
		long now = now();
		SharedGrant shared = this.open;
		if (nestInHold(waiter, now, effects)) {
			return;
		}
		if (shared == null) {
			if (isContending()) {
				joinQuestion(waiter, effects);
			}
			else {
				queueUp(waiter, false);
				contend(effects);
			}
			return;
		}
		long turnTime = shared.slice;
		long age = now - shared.turnStart;
		boolean solid = shared.remaining(now) >= shared.ttl / TtlDivisors.HANDOFF;
		if (solid && age < turnTime) {
			join(shared, waiter, now, effects);
			if (age >= turnTime / 2) {
				askForAnotherTurn(shared, effects);
			}
		}
		else if (solid) {
			queueUp(waiter, false);
			askForAnotherTurn(shared, effects);
		}
		else {
			// It may end before it is renewed: who comes now needs a better one.
			closeToNewcomers(shared);
			queueUp(waiter, false);
			contendIfSomebodyWaits(effects);
		}
	}

	@Override
	protected void expireIfDue(Effects effects) {
		SharedGrant shared = this.open;
		if (shared != null && !shared.isAlive(now())) {
			lose(shared, LossReason.EXPIRED, effects);
		}
	}

	private boolean nestInHold(Waiter waiter, long now, Effects effects) {
		Hold held = (this.open != null) ? holdToReenter(this.open, waiter, now) : null;
		for (SharedGrant other : this.closed) {
			held = (held != null) ? held : holdToReenter(other, waiter, now);
		}
		if (held == null) {
			return false;
		}
		nest(held, waiter, effects);
		return true;
	}

	private @Nullable Hold holdToReenter(SharedGrant shared, Waiter waiter, long now) {
		Hold held = shared.readers.get(waiter.owner);
		return (held != null && canNest(held, waiter, now)) ? held : null;
	}

	/**
	 * Lets a reader in.
	 * @return false if it has left meanwhile
	 */
	private boolean join(SharedGrant shared, Waiter waiter, long now, Effects effects) {
		Hold begun = new Hold(shared, waiter.owner, shared.token, now, waiter.profile.terms());
		if (!waiter.grant(begun.opener)) {
			return false;
		}
		shared.add(begun);
		effects.deliver(waiter);
		return true;
	}

	@Override
	protected boolean isAnswered(Waiter waiter) {
		return waiter.busy;
	}

	@Override
	protected Closing close(LeaseHandle lease, Effects effects) {
		Hold hold = lease.hold;
		SharedGrant shared = (SharedGrant) hold.grant;
		long now = now();
		if (!shared.isAlive(now) && !shared.ended) {
			lose(shared, LossReason.EXPIRED, effects);
		}
		else if (hold.state == Hold.State.HELD && hold.isOverdue(now)) {
			loseReader(shared, hold, effects);
		}
		boolean last = hold.close(lease);
		if (hold.state != Hold.State.HELD) {
			if (last && --shared.lostReaders == 0 && shared.readers.isEmpty()) {
				forget(shared, hold.lossReason(), effects);
			}
			return Closing.LOST;
		}
		return last ? leave(shared, lease, effects) : Closing.NESTED;
	}

	private Closing leave(SharedGrant shared, LeaseHandle last, Effects effects) {
		Hold ended = last.hold;
		shared.remove(ended);
		if (!shared.readers.isEmpty()) {
			ended.state = Hold.State.RELEASED;
			return Closing.HANDED_ON;
		}
		ended.state = Hold.State.CLOSING;
		return release(shared, last, effects);
	}

	// ---- The shared grant

	private void closeToNewcomers(SharedGrant shared) {
		if (this.open == shared) {
			this.open = null;
			this.closed.add(shared);
		}
	}

	private void openToNewcomers(SharedGrant shared) {
		if (this.open != null) {
			this.closed.add(this.open);
		}
		this.open = shared;
	}

	private void drop(SharedGrant shared) {
		unwatch(shared);
		shared.hold = null;
		this.closed.remove(shared);
		if (this.open == shared) {
			this.open = null;
		}
		this.gates.unregister(shared.attempt());
	}

	/**
	 * A writer may go on here as a reader, so the gate has to stay. Called by its
	 * {@link Gate}, which has the same mutex.
	 */
	void expect(Attempt share) {
		this.closing++;
		this.gates.register(share.id, this);
	}

	/**
	 * The writer does not come.
	 */
	void expectNoMore(Attempt share) {
		this.closing--;
		this.gates.unregister(share.id);
		dieIfIdle();
	}

	/**
	 * The expected writer goes on here as a reader.
	 * @param former its exclusive grant, whose deadline is that of the share
	 */
	void adopt(Hold writer, Attempt share, Grant former, long token, Effects effects) {
		this.closing--;
		long now = now();
		share.ttl = former.ttl;
		share.mayHaveTraces = true;
		SharedGrant shared = new SharedGrant(this, share, former.ttl, former.deadline(), token,
				now - context().handoff().time());
		shared.inheritDoubt(former);
		shared.add(writer);
		writer.grant = shared;
		openToNewcomers(shared);
		shared.startWatch();
		if (this.attempt != null) {
			// It may have been served together with the writer.
			askSoon(effects);
		}
		else if (this.line.head() != null) {
			askForAnotherTurn(shared, effects);
		}
	}

	private Closing release(SharedGrant shared, @Nullable LeaseHandle last, Effects effects) {
		Closing pending = sendRelease((command) -> calls().release(true, command), shared, last, 0, 0, effects,
				(result, after) -> released(last, result, after));
		drop(shared);
		this.closing++;
		sweepGhosts(shared.ghosts, shared.ghosts.ttl, effects);
		contendIfSomebodyWaits(effects);
		return pending;
	}

	private void released(@Nullable LeaseHandle last, CommandResult<ReleaseReply> result, Effects effects) {
		this.closing--;
		if (result.reply() instanceof ReleaseReply.Released released && released.reserved()) {
			handedOver(last, effects);
		}
		dieIfIdle();
	}

	/**
	 * Asks the store whether the grant may stay open for another turn.
	 */
	private void askForAnotherTurn(SharedGrant shared, Effects effects) {
		if (shared.extending) {
			return;
		}
		shared.extending = true;
		effects.then(() -> sendExtend(shared));
	}

	private void sendExtend(SharedGrant shared) {
		if (!shared.beginTtlCommand()) {
			// A renewal is under way: commands that set the ttl go one after the other.
			context().timers().schedule(() -> sendExtend(shared), MIN_PAUSE);
			return;
		}
		if (shared.ended) {
			shared.endTtlCommand();
			return;
		}
		sendExtension(shared, shared.ttl, 1, (result, after) -> extended(shared, result, after));
	}

	private void extended(SharedGrant shared, CommandResult<ExtendReply> result, Effects effects) {
		long now = now();
		boolean prolonged = shared.endTtlCommand(result, now);
		shared.extending = false;
		if (shared.ended) {
			return;
		}
		if (result.reply() instanceof ExtendReply.NotOwner) {
			lose(shared, LossReason.NOT_OWNER, effects);
		}
		else if (!prolonged) {
			closeToNewcomers(shared);
			contendIfSomebodyWaits(effects);
		}
		else {
			shared.turnStart = now;
			shared.slice = context().handoff().time();
			if (this.open == shared) {
				admit(shared, effects);
			}
		}
	}

	/** Lets all in who wait in line. */
	private void admit(SharedGrant shared, Effects effects) {
		long now = now();
		Waiter next = this.line.head();
		while (next != null) {
			this.line.pollHead();
			Hold held = holdToReenter(shared, next, now);
			boolean entered = (held != null) ? nest(held, next, effects) : join(shared, next, now, effects);
			if (entered) {
				// Who has cancelled itself meanwhile reports that.
				this.line.gone(next);
			}
			next = this.line.head();
		}
	}

	// ---- The attempt

	private void contendIfSomebodyWaits(Effects effects) {
		if (this.attempt == null && this.line.head() != null) {
			contend(effects);
		}
	}

	private void contend(Effects effects) {
		Attempt fresh = newAttempt();
		this.attempt = fresh;
		this.askAgain = false;
		this.gates.register(fresh.id, this);
		ask(effects);
	}

	@Override
	protected boolean isContending() {
		return this.attempt != null;
	}

	@Override
	protected void send(Attempt current, Waiter first, Lane lane, Effects effects) {
		boolean queues = this.line.hasPatient();
		current.mayHaveTraces |= queues;
		current.ttl = this.id.ttl();
		Object token = fly();
		SharedAcquireCommand command = new SharedAcquireCommand(this.key, current.id, Share.READERS,
				Duration.ofNanos(current.ttl), queues, timeout(current.ttl));
		sendAcquisition(() -> calls().acquireShared(command), current.ttl, lane, effects,
				(result, after) -> answered(current, token, result, after));
	}

	private void answered(Attempt asked, Object token, CommandResult<AcquireReply> result, Effects effects) {
		if (this.flight != token) {
			return;
		}
		this.flight = null;
		switch (result.reply()) {
			case AcquireReply.Granted granted -> granted(asked, result, granted.firstToken(), effects);
			case AcquireReply.Refused no -> refused(no, effects);
			case null -> failed(result, effects);
		}
		dieIfIdle();
	}

	private void granted(Attempt asked, CommandResult<?> result, long token, Effects effects) {
		long now = now();
		asked.mayHaveTraces = true;
		asked.granted = true;
		if (result.isTooLate(now)) {
			giveUp(effects);
			contendIfSomebodyWaits(effects);
			return;
		}
		this.attempt = null;
		SharedGrant shared = new SharedGrant(this, asked, result.ttl(), result.deadline(), token, now);
		shared.slice = context().handoff().slice(now - asked.roundStart, now - result.sentAt(), Long.MAX_VALUE);
		openToNewcomers(shared);
		admit(shared, effects);
		if (shared.readers.isEmpty()) {
			release(shared, null, effects);
		}
		else {
			shared.startWatch();
		}
	}

	@Override
	protected void giveUpIfNobodyWaits(Effects effects) {
		super.giveUpIfNobodyWaits(effects);
		dieIfIdle();
	}

	@Override
	protected void giveUp(Effects effects) {
		Attempt ended = attempt();
		cancelTimer();
		this.attempt = null;
		this.gates.unregister(ended.id);
		sweepGhosts(ended, ended.ttl, effects);
		if (ended.mayHaveTraces) {
			this.closing++;
			abandon(ended, effects, (after) -> {
				this.closing--;
				dieIfIdle();
			});
		}
	}

	// ---- What time, signals and the watchdog bring

	@Override
	void revoked(AttemptId revoked, LossReason reason) {
		transition((effects) -> {
			for (SharedGrant shared : sharedGrants()) {
				if (shared.attempt().equals(revoked)) {
					lose(shared, reason, effects);
				}
			}
		});
	}

	@Override
	void lost(Grant lost, LossReason reason) {
		transition((effects) -> {
			if (!lost.ended) {
				lose((SharedGrant) lost, reason, effects);
			}
		});
	}

	private List<SharedGrant> sharedGrants() {
		List<SharedGrant> sharedGrants = new ArrayList<>(this.closed);
		if (this.open != null) {
			sharedGrants.add(this.open);
		}
		return sharedGrants;
	}

	/**
	 * Chooses the reader for whom the grant is renewed, and ends those that have stayed
	 * too long.
	 */
	@Override
	void tend(Grant grant) {
		transition((effects) -> {
			SharedGrant shared = (SharedGrant) grant;
			if (shared.ended) {
				return;
			}
			long now = now();
			Hold chosen = null;
			long extendedTo = 0;
			for (Hold reader : List.copyOf(shared.readers.values())) {
				if (reader.isOverdue(now)) {
					loseReader(shared, reader, effects);
					continue;
				}
				extendedTo = Math.max(extendedTo, reader.floorEnd());
				if (context().watchdog().wantsRenewal(reader, now)
						&& (chosen == null || reader.renewalTtl(now) > chosen.renewalTtl(now))) {
					chosen = reader;
				}
			}
			// The watchdog also reports a holder that it does not renew.
			shared.hold = (chosen != null) ? chosen : shared.readers.values().stream().findFirst().orElse(null);
			shared.extendedTo(extendedTo);
		});
	}

	private void loseReader(SharedGrant shared, Hold reader, Effects effects) {
		shared.remove(reader);
		shared.lostReaders++;
		loseHold(reader, LossReason.MAX_HOLD, effects);
		if (shared.readers.isEmpty()) {
			release(shared, null, effects);
		}
	}

	private void lose(SharedGrant shared, LossReason reason, Effects effects) {
		List<Hold> readers = List.copyOf(shared.readers.values());
		shared.readers.clear();
		shared.lostReaders += readers.size();
		drop(shared);
		shared.expire();
		for (Hold reader : readers) {
			loseHold(reader, reason, effects);
		}
		sweepGhosts(shared.ghosts, shared.ghosts.ttl, effects);
		contendIfSomebodyWaits(effects);
		dieIfIdle();
	}

	@Override
	protected void dieIfIdle() {
		if (!isDead() && this.open == null && this.closed.isEmpty() && this.attempt == null && this.closing == 0
				&& this.line.head() == null) {
			die();
		}
	}

	@Override
	protected void leaveRegistry() {
		this.gates.remove(this.id, this);
	}

	@Override
	protected LockNotAcquiredException refusal(Reason reason, Waiter waiter) {
		return refusal(reason, waiter, (this.attempt != null) ? this.attempt.holder : Obstacle.UNKNOWN);
	}

	// ---- What operators see

	@Override
	protected List<Hold> holds() {
		return sharedGrants().stream().flatMap((shared) -> shared.readers.values().stream()).toList();
	}

	@Override
	protected boolean isSettled() {
		return this.attempt == null && this.closing == 0 && this.line.head() == null;
	}

}
