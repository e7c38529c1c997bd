package io.distributedlock.store.etcd.commands;

import java.time.Duration;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.store.etcd.attempts.TrackedAttempt;
import io.distributedlock.store.etcd.commands.Script.Decision;
import io.distributedlock.store.etcd.records.LockRecord;
import io.distributedlock.store.etcd.records.QueueEntry;
import io.distributedlock.store.etcd.records.ShareRecord;

/**
 * What readers and holders of permits do with a lock.
 */
public final class ShareScripts {

	private ShareScripts() {
	}

	public static Script<AcquireReply> acquire(Context context, SharedAcquireCommand command) {
		AttemptId attempt = command.attempt();
		return new Script<>(context, command.key(), command.timeout(), List.of(attempt), command.ttl(),
				(draft) -> acquire(draft, command, attempt))
			.withScriptedAttempts();
	}

	private static Decision<AcquireReply> acquire(Draft draft, SharedAcquireCommand command, AttemptId attempt) {
		Context context = draft.context;
		Share share = command.share();
		boolean queues = command.queue() && context.mailbox().isOpen();
		ShareRecord existing = draft.shares.get(attempt);
		if (existing != null && existing.isKept()) {
			// A late request must not take over the period that its own release has
			// begun.
			return new Refusal(draft.refusal(false));
		}
		boolean granted = existing != null;
		if (!granted && queues) {
			draft.enqueue(attempt, kindOf(share), share);
			draft.serve((place) -> place.attempt().equals(attempt));
			granted = draft.shares.containsKey(attempt);
		}
		else if (!granted) {
			granted = draft.hasRoom(share) && draft.queue.isEmpty();
		}
		if (granted) {
			ShareRecord held = draft.holdShare(attempt, share, command.ttl());
			return (done) -> new Granted(done.shared(0, held, command.ttl()), 1);
		}
		AcquireReply.Refused refusal = draft.refusal(false);
		if (!queues) {
			return new Refusal(refusal);
		}
		return (done) -> new AcquireReply.Refused(refusal.holder(), refusal.freeIn(), done.waits(0, true),
				refusal.kept());
	}

	public static Script<ExtendReply> extend(Context context, ExtendCommand command) {
		AttemptId attempt = command.attempt();
		return new Script<>(context, command.key(), command.timeout(), held(context, attempt), command.ttl(),
				(draft) -> {
					ShareRecord share = ours(draft, attempt);
					if (share == null) {
						return Decision.quiet(new ExtendReply.NotOwner());
					}
					if (!draft.queue.isEmpty()) {
						return Decision.quiet(new ExtendReply.Yield());
					}
					ShareRecord held = draft.holdShare(attempt, share.share(), command.ttl());
					return (done) -> new ExtendReply.Extended(done.shared(0, held, command.ttl()), 1);
				});
	}

	/**
	 * Renews a share whose ttl changes, or puts the record on a lease of this JVM.
	 */
	static Script<RenewReply> renew(Context context, RenewCommand command) {
		AttemptId attempt = command.attempt();
		return new Script<>(context, command.key(), command.timeout(), held(context, attempt), command.ttl(),
				(draft) -> {
					ShareRecord share = ours(draft, attempt);
					if (share == null) {
						return Decision.quiet(RenewReply.NOT_OWNER);
					}
					ShareRecord held = draft.holdShare(attempt, share.share(), command.ttl());
					return (done) -> {
						done.shared(0, held, command.ttl());
						return RenewReply.RENEWED;
					};
				});
	}

	public static Script<ReleaseReply> release(Context context, ReleaseCommand command) {
		AttemptId attempt = command.attempt();
		return new Script<>(context, command.key(), command.timeout(), (draft) -> {
			ShareRecord share = draft.shares.get(attempt);
			if (share == null || share.isReserved()) {
				return Decision.quiet(new ReleaseReply.NotOwner());
			}
			if (share.state() == LockRecord.State.COOLING) {
				// This very command has done it, and its answer was lost.
				return Decision.quiet(new ReleaseReply.Released(false));
			}
			if (!command.keepFor().isZero()) {
				draft.keepShare(share, command.keepFor());
				return (done) -> released(context, draft.key, attempt, false);
			}
			draft.shares.remove(attempt);
			boolean reserved = draft.serve((place) -> false);
			return (done) -> released(context, draft.key, attempt, reserved);
		});
	}

	private static ReleaseReply released(Context context, LockKey key, AttemptId attempt, boolean reserved) {
		ended(context, key, attempt);
		return new ReleaseReply.Released(reserved);
	}

	/**
	 * What an attempt had has ended in etcd.
	 */
	static void ended(Context context, LockKey key, AttemptId attempt) {
		TrackedAttempt tracked = context.attempts().find(attempt);
		if (tracked == null) {
			return;
		}
		if (tracked.isUnsure() || tracked.doubtful() != null) {
			// An old request of it must not make it again.
			new EndOperation(context, key, attempt, Duration.ofSeconds(1)).start();
		}
		else {
			tracked.finish();
			context.attempts().forget(tracked);
		}
	}

	/** A grant that has ended for this JVM is never made again. */
	private static List<AttemptId> held(Context context, AttemptId attempt) {
		TrackedAttempt tracked = context.attempts().find(attempt);
		return (tracked != null && tracked.isHeld(System.nanoTime())) ? List.of(attempt) : List.of();
	}

	private static @Nullable ShareRecord ours(Draft draft, AttemptId attempt) {
		TrackedAttempt tracked = draft.context.attempts().find(attempt);
		return (tracked != null && tracked.isHeld(System.nanoTime())) ? draft.heldShare(attempt) : null;
	}

	/**
	 * Somebody who does not wait is refused.
	 */
	private record Refusal(AcquireReply.Refused reply) implements Decision<AcquireReply> {

		@Override
		public AcquireReply done(Script.Done done) {
			done.waits(0, false);
			return this.reply;
		}

		@Override
		public boolean isQuiet() {
			return true;
		}

	}

	private static QueueEntry.Kind kindOf(Share share) {
		return switch (share) {
			case Share.Permits _ -> QueueEntry.Kind.PERMIT;
			case Share.Readers _ -> QueueEntry.Kind.READERS;
		};
	}

}
