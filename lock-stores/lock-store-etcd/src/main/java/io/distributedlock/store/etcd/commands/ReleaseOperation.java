package io.distributedlock.store.etcd.commands;

import java.time.Instant;
import java.util.List;

import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.etcd.attempts.TrackedAttempt;
import io.distributedlock.store.etcd.client.Request;
import io.distributedlock.store.etcd.records.LockRecord;
import io.distributedlock.store.etcd.records.LockView;
import io.distributedlock.store.etcd.records.QueueEntry;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import org.jspecify.annotations.Nullable;

/**
 * Gives a grant back: to the next waiter, to nobody, or to the next attempt of this JVM.
 * <p>
 * It goes by what this JVM remembers: the revision of its record, and who was first in
 * the queue then. If both are as they were, one transaction does it all. Who joined the
 * queue since has marked the record, so that its revision is another, and the transaction
 * shows what there is instead.
 */
public final class ReleaseOperation extends Operation<ReleaseReply> {

	private final ReleaseCommand command;

	private final @Nullable Successor successor;

	private final @Nullable TrackedAttempt tracked;

	private final @Nullable TrackedAttempt next;

	public ReleaseOperation(Context context, ReleaseCommand command, @Nullable Successor successor) {
		super(context, command.key(), command.timeout());
		this.command = command;
		this.successor = successor;
		this.tracked = context.attempts().find(command.attempt());
		this.next = (successor != null) ? context.attempts().open(command.key(), successor.attempt()) : null;
	}

	@Override
	void step() {
		TrackedAttempt known = this.tracked;
		List<QueueEntry> others = (known != null && known.record() != null) ? known.others() : null;
		if (known != null && others != null && known.state() == TrackedAttempt.State.HELD && !known.isOver()) {
			handOver(known.revision(), others);
		}
		else {
			readLock(this::found);
		}
	}

	private void found(LockView view) {
		if (view.isHeldBy(this.command.attempt())) {
			handOver(view.revision(), view.queue());
		}
		else if (view.record() != null && view.record().isCoolingAfter(this.command.attempt())) {
			// This very command has done it, and its answer was lost.
			cooled(view.revision(), System.nanoTime() + this.context.left(this.key, view, view.record()));
		}
		else {
			if (this.tracked != null && !this.tracked.isUnsure() && this.tracked.doubtful() == null) {
				this.context.attempts().forget(this.tracked);
			}
			notOwner(view);
		}
	}

	private void handOver(long revision, List<QueueEntry> queue) {
		if (!this.command.keepFor().isZero()) {
			coolDown(revision);
			return;
		}
		Successor own = this.successor;
		TrackedAttempt next = this.next;
		QueueEntry first = queue.stream()
			.filter((entry) -> own == null || !entry.key().equals(ownEntry()))
			.findFirst()
			.orElse(null);
		if (first != null && !first.isPlain()) {
			meetOthers();
		}
		else if (own != null && next != null) {
			if (first != null) {
				exchange(revision, first, own, next);
			}
			else {
				succeedMyself(revision, own, next);
			}
		}
		else if (first != null) {
			Request request = request(this::passedOn);
			this.context.passOn(request, this.key, revision, first);
			submit(request.elseRead(record()).elseReadQueue(queue()));
		}
		else {
			delete(revision);
		}
	}

	private void delete(long revision) {
		boolean readsQueue = mayHaveUnseenWaiters(revision);
		Request request = request((answer) -> freed(answer, readsQueue)).ifUnchanged(record(), revision)
			.delete(record());
		if (readsQueue) {
			request.thenReadQueue(queue());
		}
		submit(request.elseRead(record()).elseReadQueue(queue()));
	}

	/**
	 * The write that grants a lock leaves the record unmarked, so every later waiter
	 * changes its revision. The remembered queue omits this JVM's own place.
	 */
	private boolean mayHaveUnseenWaiters(long revision) {
		LockRecord granted = (this.tracked != null) ? this.tracked.record() : null;
		return granted == null || granted.firstRevision() != revision
				|| this.context.attempts().queued(this.key.id()) != null;
	}

	/**
	 * Those wait who want a share, or strict order.
	 */
	private void meetOthers() {
		delegate(ExclusiveScripts.releasePlain(this.context, this.command, timeLeft(), this.successor), (reply) -> {
			if (reply.isEmpty()) {
				readLock(this::found);
			}
			else {
				ended();
				complete(reply.get());
			}
		});
	}

	private void freed(Request.Answer answer, boolean readsQueue) {
		if (!answer.succeeded()) {
			found(answer.view());
			return;
		}
		ended();
		List<QueueEntry> unseen = readsQueue ? answer.queue() : List.of();
		if (unseen.isEmpty()) {
			complete(new ReleaseReply.Released(false));
			return;
		}
		ReserveOperation.of(this.context, this.key, unseen.get(0))
			.whenComplete((reserved, failure) -> complete(new ReleaseReply.Released(Boolean.TRUE.equals(reserved))));
	}

	private void passedOn(Request.Answer answer) {
		if (!answer.succeeded()) {
			found(answer.view());
			return;
		}
		ended();
		this.context.endLater(this.key, answer.revision(), this.context.reservation());
		complete(new ReleaseReply.Released(true));
	}

	/**
	 * Keeps the lock taken, by nobody, on a lease that expires after the window.
	 */
	private void coolDown(long revision) {
		withWindowLease(this.command.keepFor(), (placement) -> {
			LockRecord kept = LockRecord.cooling(this.command.attempt(), this.command.keepFor(), placement.margin());
			submit(request((answer) -> {
				if (answer.succeeded()) {
					cooled(answer.revision(), placement.end());
				}
				else {
					found(answer.view());
				}
			}).ifUnchanged(record(), revision)
				.put(record(), kept.encode(), placement.lease())
				.elseRead(record())
				.elseReadQueue(queue()));
		});
	}

	private void cooled(long revision, long end) {
		ended();
		this.context.windows().schedule(ScheduledExpiry.record(this.context, this.key, revision, end));
		complete(new ReleaseReply.Released(false));
	}

	/**
	 * Nobody else waits: the next attempt of this JVM gets the lock.
	 */
	private void succeedMyself(long revision, Successor own, TrackedAttempt next) {
		withSession(own.ttl(), (session) -> {
			long end = System.nanoTime() + own.ttl().toNanos();
			int tokens = Math.max(1, Math.min(own.tokens(), LockRecord.TOKENS_OF_A_REVISION));
			LockRecord held = LockRecord.held(own.attempt(), this.context.instance(), own.ttl(), tokens);
			Request request = request((answer) -> {
				if (!answer.succeeded()) {
					this.context.sessions().sawMarker(session, answer.lastRead());
					found(answer.view());
					return;
				}
				ended();
				LockRecord written = held.written(answer.revision());
				List<QueueEntry> others = answer.queue()
					.stream()
					.filter((entry) -> !entry.key().equals(ownEntry()))
					.toList();
				if (!next.held(session, written, answer.revision(), others, end)) {
					throw this.context.errors().givenUp(true);
				}
				this.context.attempts().wheel().watch(next);
				complete(new ReleaseReply.Succeeded(written.firstToken(), written.firstTokens()));
			}).ifLives(session).ifUnchanged(record(), revision).put(record(), held.encode(), session.lease());
			if (this.context.attempts().queued(this.key.id()) != null) {
				request.delete(ownEntry());
			}
			request.thenReadQueue(queue()).elseRead(record()).elseReadQueue(queue()).elseRead(session.marker());
			request.ownedBy(List.of(next));
			submit(request);
		});
	}

	/**
	 * Passes the lock on, and joins the queue at its end.
	 */
	private void exchange(long revision, QueueEntry first, Successor own, TrackedAttempt next) {
		if (!this.context.mailbox().isOpen()) {
			Request request = request((answer) -> {
				if (answer.succeeded()) {
					ended();
					this.context.endLater(this.key, answer.revision(), this.context.reservation());
					this.context.attempts().forget(next);
					complete(new ReleaseReply.Queued(false));
				}
				else {
					found(answer.view());
				}
			});
			this.context.passOn(request, this.key, revision, first);
			submit(request.elseRead(record()).elseReadQueue(queue()));
			return;
		}
		withSession(this.context.queueEntryTtl(), (session) -> {
			long end = System.nanoTime() + this.context.queueEntryTtl().toNanos();
			Instant since = Instant.now();
			Request request = request((answer) -> {
				if (!answer.succeeded()) {
					this.context.sessions().sawMarker(session, answer.lastRead());
					found(answer.view());
					return;
				}
				ended();
				this.context.endLater(this.key, answer.revision(), this.context.reservation());
				if (!next.queued(session, answer.revision(), since, end)) {
					throw this.context.errors().givenUp(true);
				}
				this.context.attempts().queued(next);
				complete(new ReleaseReply.Queued(true));
			}).ifLives(session);
			this.context.passOn(request, this.key, revision, first);
			request.put(ownEntry(), QueueEntry.encode(own.attempt(), this.context.instance(), since), session.lease())
				.elseRead(record())
				.elseReadQueue(queue())
				.elseRead(session.marker());
			request.ownedBy(List.of(next));
			submit(request);
		});
	}

	/**
	 * The grant has ended before. If this is the same command again, its successor may
	 * have something; else it must have nothing.
	 */
	private void notOwner(LockView view) {
		Successor own = this.successor;
		if (own == null || this.next == null) {
			complete(new ReleaseReply.NotOwner());
		}
		else if (view.isHeldBy(own.attempt()) || view.isReservedFor(own.attempt())) {
			AcquireCommand again = new AcquireCommand(this.key, own.attempt(), own.ttl(), own.tokens(), true,
					this.command.timeout());
			delegate(new AcquireOperation(this.context, again, false), this::repeated);
		}
		else {
			read((answer) -> {
				boolean waits = answer.getGetResponses()
					.get(0)
					.getKvs()
					.stream()
					.map(QueueEntry::decode)
					.anyMatch((entry) -> entry.attempt().equals(own.attempt()));
				if (waits && this.next.refreshed(System.nanoTime() + this.context.queueEntryTtl().toNanos())) {
					complete(new ReleaseReply.Queued(true));
				}
				else {
					nothing();
				}
			}, Op.get(ownEntry(), GetOption.DEFAULT));
		}
	}

	private void repeated(AcquireReply reply) {
		switch (reply) {
			case AcquireReply.Granted granted ->
				complete(new ReleaseReply.Succeeded(granted.firstToken(), granted.tokens()));
			case AcquireReply.Refused _ -> nothing();
		}
	}

	/**
	 * "Not owner" promises that the successor has nothing and gets nothing.
	 */
	private void nothing() {
		TrackedAttempt own = this.next;
		if (own == null || own.isOver()
				|| (own.state() == TrackedAttempt.State.ASKING && !own.isUnsure() && own.doubtful() == null)) {
			if (own != null && !own.isOver()) {
				this.context.attempts().forget(own);
			}
			complete(new ReleaseReply.NotOwner());
			return;
		}
		// The successor may have acquired the lock since it was read.
		throw StoreFailures.outcomeUnknownRetryable(
				"A repeated release met a later request for the lock. The error is temporary; retry.", null);
	}

	/**
	 * The grant has ended in etcd.
	 */
	private void ended() {
		TrackedAttempt known = this.tracked;
		if (known == null) {
			return;
		}
		if (known.isUnsure() || known.doubtful() != null) {
			// An old request of it must not make it again.
			new EndOperation(this.context, this.key, known.attempt(), this.command.timeout()).start();
		}
		else {
			known.finish();
			this.context.attempts().forget(known);
		}
	}

	@Override
	protected void beforeFailure(boolean sent) {
		TrackedAttempt own = this.next;
		if (own == null) {
			return;
		}
		if (sent && this.successor != null) {
			own.unsure(System.nanoTime() + this.successor.ttl().toNanos());
			this.context.attempts().wheel().watch(own);
		}
		else if (own.state() == TrackedAttempt.State.ASKING && !own.isUnsure() && own.doubtful() == null) {
			this.context.attempts().forget(own);
		}
	}

}
