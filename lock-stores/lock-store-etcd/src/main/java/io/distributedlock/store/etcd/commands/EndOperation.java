package io.distributedlock.store.etcd.commands;

import java.time.Duration;
import java.util.List;

import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import org.jspecify.annotations.Nullable;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.etcd.attempts.TrackedAttempt;
import io.distributedlock.store.etcd.client.Request;
import io.distributedlock.store.etcd.client.Session;
import io.distributedlock.store.etcd.records.LockView;
import io.distributedlock.store.etcd.records.QueueEntry;

/**
 * Takes away whatever an attempt has, for good. Requests of it that have not been
 * answered are made ineffective first, whenever they may come; only then is "nothing
 * there" an answer.
 */
public final class EndOperation extends Operation<Boolean> {

	private final AttemptId attempt;

	private final @Nullable TrackedAttempt tracked;

	private final boolean scripted;

	public EndOperation(Context context, LockKey key, AttemptId attempt, Duration timeout) {
		super(context, key, timeout);
		this.attempt = attempt;
		this.tracked = context.attempts().find(attempt);
		this.scripted = this.tracked != null && this.tracked.isScripted();
	}

	/**
	 * Takes away what an attempt for a share has.
	 */
	public EndOperation(Context context, LockKey key, AttemptId attempt, Duration timeout, boolean scripted) {
		super(context, key, timeout);
		this.attempt = attempt;
		this.tracked = context.attempts().find(attempt);
		this.scripted = scripted;
	}

	@Override
	void step() {
		TrackedAttempt known = this.tracked;
		if (known == null) {
			if (this.scripted) {
				followScript();
			}
			else {
				look();
			}
			return;
		}
		// First of all: from now on no answer gives it more.
		known.finish();
		boolean sure = !known.isUnsure();
		boolean place = sure && known.state() == TrackedAttempt.State.QUEUED;
		LockView grant = sure ? known.grant() : null;
		Session doubtful = known.doubtful();
		if (doubtful != null) {
			this.context.sessions().fence(doubtful, deadline()).whenComplete((fenced, failure) -> attempt(() -> {
				if (failure != null) {
					throw this.context.errors().translate(failure);
				}
				step();
			}));
		}
		else if (sure && known.isGoneWithItsLease()) {
			done();
		}
		else if (this.scripted) {
			followScript();
		}
		else if (place) {
			leaveQueue(known.revision());
		}
		else if (grant != null) {
			// Thousands may end at once, after a pause: no reads, and many in one call.
			passOn(grant, false);
		}
		else {
			look();
		}
	}

	/**
	 * Takes away what a share or strict order needs, and lets those in who can come in
	 * then.
	 */
	private void followScript() {
		delegate(Scripts.abandon(this.context, this.key, this.attempt, timeLeft()), (ended) -> done());
	}

	/**
	 * Takes the place in the queue away. If it is as it was, nothing was reserved for it
	 * either, since that would have taken it away.
	 */
	private void leaveQueue(long revision) {
		submit(request((answer) -> {
			if (!answer.succeeded()) {
				found(answer.view());
			}
			else if (answer.view().isShared()) {
				// Those behind it may share the lock.
				followScript();
			}
			else {
				done();
			}
		}).ifUnchanged(ownEntry(), revision)
			.delete(ownEntry())
			.claims(record())
			.thenRead(Op.get(record(), GetOption.DEFAULT))
			.elseRead(record())
			.elseReadQueue(queue()));
	}

	private void found(LockView view) {
		if (view.isHeldBy(this.attempt) || view.isReservedFor(this.attempt)) {
			passOn(view, true);
		}
		else {
			look();
		}
	}

	/**
	 * Looks for everything at one moment: in between, a place in the queue may become a
	 * reservation.
	 */
	private void look() {
		read((answer) -> {
			List<GetResponse> found = answer.getGetResponses();
			LockView view = LockView.of(found.get(0), found.get(1));
			QueueEntry own = LockView.entries(found.get(2))
				.stream()
				.filter((entry) -> entry.attempt().equals(this.attempt))
				.findFirst()
				.orElse(null);
			if (view.isHeldBy(this.attempt) || view.isReservedFor(this.attempt)) {
				passOn(view, true);
			}
			else if (own != null) {
				leaveQueue(own.revision());
			}
			else {
				done();
			}
		}, Op.get(record(), GetOption.DEFAULT), LockView.readFirst(queue()), Op.get(ownEntry(), GetOption.DEFAULT));
	}

	/**
	 * Passes the lock on.
	 * @param look whether the attempt may have a place in the queue as well
	 */
	private void passOn(LockView view, boolean look) {
		QueueEntry next = view.queue()
			.stream()
			.filter((entry) -> !entry.attempt().equals(this.attempt))
			.findFirst()
			.orElse(null);
		if (next != null && !next.isPlain()) {
			followScript();
			return;
		}
		Request request = request((answer) -> {
			if (!answer.succeeded()) {
				found(answer.view());
				return;
			}
			if (next != null) {
				this.context.endLater(this.key, answer.revision(), this.context.reservation());
			}
			else if (!answer.queue().isEmpty() && !answer.queue().get(0).attempt().equals(this.attempt)) {
				ReserveOperation.of(this.context, this.key, answer.queue().get(0));
			}
			if (look) {
				look();
			}
			else {
				done();
			}
		});
		if (next != null) {
			this.context.passOn(request, this.key, view.revision(), next);
		}
		else {
			request.ifUnchanged(record(), view.revision()).delete(record());
		}
		submit(request.thenReadQueue(queue()).elseRead(record()).elseReadQueue(queue()));
	}

	/**
	 * It must be taken away all the same: a request that is still on its way might give
	 * the lock to an attempt that nobody remembers, on a lease that others keep alive.
	 */
	@Override
	protected void beforeFailure(boolean sent) {
		if (this.tracked != null) {
			this.tracked.notFinished();
			this.context.attempts().notEnded(this.tracked);
		}
	}

	private void done() {
		if (this.tracked != null) {
			this.context.attempts().forget(this.tracked);
		}
		complete(true);
	}

}
