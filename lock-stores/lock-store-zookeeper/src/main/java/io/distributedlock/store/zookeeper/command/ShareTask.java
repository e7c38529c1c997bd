package io.distributedlock.store.zookeeper.command;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;

import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.store.zookeeper.key.Grant;
import io.distributedlock.store.zookeeper.key.KeyTask;
import io.distributedlock.store.zookeeper.key.KeyTransaction;
import io.distributedlock.store.zookeeper.key.LocalKey;
import io.distributedlock.store.zookeeper.key.MoveTask;
import io.distributedlock.store.zookeeper.key.StoreContext;
import io.distributedlock.store.zookeeper.node.HeldRecord;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.KeyView.Fence;
import io.distributedlock.store.zookeeper.node.LockKind;
import io.distributedlock.store.zookeeper.node.ShareRecord;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.node.WaitRecord.Entry;
import io.distributedlock.store.zookeeper.node.WaitRecord.Served;
import io.distributedlock.store.zookeeper.node.WaitRecord.State;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionKeeper;

/**
 * Gets a share of a key, or a place in its queue.
 * <p>
 * Shares are in the key's record, so all that guards a queue guards them: whoever makes
 * the record raises the bucket's version, which no holder of its own can overlook, and
 * every further change is made under the version read.
 * <p>
 * That nobody has the key alone is not a matter of what was read, or is remembered: each
 * transaction that grants a share makes the holder's node, which fails if there is one,
 * and deletes it again.
 */
public final class ShareTask extends KeyTask<AcquireReply> {

	/** How many queued requests can share one rejection. */
	private static final int MOST_REJECTED = 256;

	private final SharedAcquireCommand command;

	private final SessionKeeper keeper;

	/**
	 * Whether the record was not read now, and nothing is known of a holder. That is
	 * enough to try to get a share, not to be refused one.
	 */
	private boolean guess;

	/** Sessions that have no inbox any more. */
	private final Set<String> dead = new HashSet<>();

	public ShareTask(StoreContext context, SharedAcquireCommand command, SessionKeeper keeper) {
		super(context, command.key(), command.timeout());
		this.command = command;
		this.keeper = keeper;
	}

	@Override
	protected TakeBack takeBack() {
		return removal(this.command.attempt(), this.keeper);
	}

	@Override
	protected CompletableFuture<AcquireReply> work() {
		if (!isSingleTry()) {
			return acquire();
		}
		// These requests precede the read of this one, so its rejection applies to them.
		List<ShareTask> alike = queued().limit(MOST_REJECTED)
			.takeWhile((task) -> task instanceof ShareTask next && next.isSingleTry()
					&& next.command.share().equals(this.command.share()))
			.map(ShareTask.class::cast)
			.toList();
		return acquire().thenApply((reply) -> {
			if (reply instanceof AcquireReply.Refused) {
				alike.forEach((task) -> task.reply().complete(reply));
			}
			return reply;
		});
	}

	private boolean isSingleTry() {
		AttemptId attempt = this.command.attempt();
		return !this.command.queue() && local().grant(attempt) == null && local().place(attempt) == null;
	}

	private CompletableFuture<AcquireReply> acquire() {
		return connection(this.keeper).thenCompose((session) -> {
			Grant mine = local().grant(this.command.attempt());
			if (mine != null && mine.isAlive()) {
				return again(session, mine);
			}
			if (mine != null) {
				return takeBack().work().apply(session).thenCompose((removed) -> look(session));
			}
			Fence fence = this.context.buckets().fence(id());
			boolean simple = fence != null && !fence.names(id()) && local().place(this.command.attempt()) == null;
			if (simple) {
				return decide(session, KeyView.unused(fence));
			}
			KeyView written = local().written();
			this.guess = written != null;
			return (written != null) ? decide(session, written) : look(session);
		});
	}

	/**
	 * The attempt has a share already; its ttl begins once more.
	 */
	private CompletableFuture<AcquireReply> again(Session session, Grant mine) {
		if (mine.isRenewedByWriting(this.command.ttl())) {
			return move(session);
		}
		return ShareCheck.of(mine).thenCompose((check) -> {
			if (check.isGone()) {
				this.context.grants().ended(mine);
				return look(session);
			}
			if (check.isElsewhere()) {
				return move(session);
			}
			if (!check.keeps(this.command.ttl())) {
				throw this.context.failures().stalled();
			}
			mine.arm(check.sent(), this.command.ttl());
			return done(new AcquireReply.Granted(mine.first(), 1));
		});
	}

	private CompletableFuture<AcquireReply> move(Session session) {
		MoveTask move = new MoveTask(this.context,
				new RenewCommand(this.key, this.command.attempt(), this.command.ttl(), this.command.timeout()),
				this.keeper);
		return move.workWithin(local()).thenCompose((renewed) -> {
			Grant moved = local().grant(this.command.attempt());
			return (renewed && moved != null) ? done(new AcquireReply.Granted(moved.first(), 1)) : look(session);
		});
	}

	private CompletableFuture<AcquireReply> look(Session session) {
		this.guess = false;
		return load(session, this.keeper)
			.thenCompose((view) -> this.context.capacity().requireRoom(session, id(), view))
			.thenCompose((view) -> {
				this.context.buckets().seen(id(), view);
				return decide(session, view);
			});
	}

	private CompletableFuture<AcquireReply> makeBucket(Session session) {
		return this.context.buckets().makeBucket(id(), session).thenCompose((made) -> look(session));
	}

	private CompletableFuture<AcquireReply> decide(Session session, KeyView view) {
		if (reply().isDone()) {
			return CompletableFuture.failedFuture(this.context.failures().timedOut(true));
		}
		if (view.fence() == null) {
			return makeBucket(session);
		}
		WaitRecord record = this.context.living(id(), view.waitingOrEmpty());
		HeldRecord held = record.heldShare(this.command.attempt());
		return (held != null) ? adopt(session, held) : decide(session, view, record, false);
	}

	/**
	 * An earlier sending of this attempt had no answer, and was executed.
	 */
	private CompletableFuture<AcquireReply> adopt(Session session, HeldRecord held) {
		if (!held.isLasting() && !held.session().equals(session.name())) {
			return CompletableFuture.failedFuture(this.context.failures()
				.unknown("The attempt holds the lock in an earlier session, which is about to end."));
		}
		Grant grant = Grant.share(this.key, local(), this.command.attempt(), this.keeper, session, held.first(),
				System.nanoTime(), this.command.ttl());
		this.context.grants().add(local(), grant);
		return again(session, grant);
	}

	private CompletableFuture<AcquireReply> decide(Session session, KeyView view, WaitRecord living, boolean checked) {
		WaitRecord record = living;
		for (String name : this.dead) {
			record = record.withoutSession(name);
		}
		if (record.state() != State.NONE && this.context.isOver(id(), record)) {
			record = record.released();
		}
		boolean free = view.held() == null && record.state() == State.NONE;
		boolean queues = this.command.queue() && this.context.canBeSignalled(session);
		LockKind kind = LockKind.of(this.command.share());
		Entry place = new Entry(this.context.options().instanceId(), this.command.attempt(), session.name(), 0, 0,
				kind);
		Served served = new Served(record, List.of());
		if (record.share(this.command.attempt()) == null) {
			if (queues) {
				served = free ? record.with(place).serve(this.context.options().reservation())
						: new Served(record.with(place), List.of());
			}
			else if (free && record.queue().isEmpty()) {
				served = record.with(place).serve(this.context.options().reservation());
			}
		}
		if (served.record().share(this.command.attempt()) != null) {
			return grant(session, view, kind, served);
		}
		if (this.guess) {
			return look(session);
		}
		if (!checked && free) {
			Served found = served;
			return this.context.endedSessions()
				.survivors(session, record)
				.thenCompose((rest) -> rest.equals(living) ? refuse(session, view, found, queues)
						: decide(session, view, rest, true));
		}
		return refuse(session, view, served, queues);
	}

	private CompletableFuture<AcquireReply> grant(Session session, KeyView view, LockKind kind, Served served) {
		long sent = System.nanoTime();
		String instance = this.context.options().instanceId();
		long known = kind.equals(LockKind.READERS) ? served.record().tokenOfReaders() : 0;
		ShareRecord share = ShareRecord.held(kind, instance, this.command.attempt(), session.name(), known,
				this.command.ttl());
		WaitRecord record = served.record().with(session.isTooShortFor(this.command.ttl()) ? share.lasting() : share);
		List<Entry> others = served.whom()
			.stream()
			.filter((entry) -> !entry.attempt().equals(this.command.attempt()))
			.toList();
		return new KeyTransaction(this.context, this.key, this.keeper, session, view, nobodyHolds(),
				List.of(session.proof()))
			.commit(record, others)
			.thenCompose((result) -> {
				if (!result.outcome().succeeded()) {
					return again(session, view, result);
				}
				local().written(result.after());
				if (!session.keeps(sent, this.command.ttl())) {
					throw this.context.failures().stalled();
				}
				long token = (known != 0) ? known : HeldRecord.token(result.outcome().zxid());
				this.context.grants()
					.add(local(), Grant.share(this.key, local(), this.command.attempt(), this.keeper, session, token,
							sent, this.command.ttl()));
				return done(new AcquireReply.Granted(token, 1));
			});
	}

	/** Returns operations that fail if somebody has the key alone. */
	private List<Op> nobodyHolds() {
		String path = this.context.layout().held(id());
		return List.of(Op.create(path, Session.NOTHING, this.context.acl(), CreateMode.EPHEMERAL), Op.delete(path, -1));
	}

	private CompletableFuture<AcquireReply> again(Session session, KeyView view, KeyTransaction.Result result) {
		if (result.dead() != null) {
			this.dead.add(result.dead());
			return decide(session, view);
		}
		local().failed(view);
		readsAreCertain();
		boolean noBucket = result.outcome().code() == Code.NONODE
				&& (view.waiting() == null || result.outcome().failed() == 0);
		return noBucket ? makeBucket(session) : look(session);
	}

	private CompletableFuture<AcquireReply> refuse(Session session, KeyView view, Served served, boolean queues) {
		AcquireReply refused = view.refused(served.record(), queues);
		if (!queues) {
			return certain(session, view, refused, () -> look(session));
		}
		if (served.whom().isEmpty() && isFresh(session, view)) {
			return done(refused);
		}
		// The first who waits makes sure that there is something to wait for.
		List<Op> last = (view.waiting() == null && view.held() != null)
				? List.of(Op.check(this.context.layout().held(id()), -1)) : List.of();
		long sent = System.nanoTime();
		return new KeyTransaction(this.context, this.key, this.keeper, session, view, List.of(), last)
			.commit(served.record(), served.whom())
			.thenCompose((result) -> {
				if (!result.outcome().succeeded()) {
					return again(session, view, result);
				}
				local().written(result.after());
				this.context.placed(this.key, local(), new LocalKey.Place(this.command.attempt(), this.keeper, sent,
						LockKind.of(this.command.share())));
				return done(refused);
			});
	}

	/** Tells whether this attempt has shown itself a short time ago. */
	private boolean isFresh(Session session, KeyView view) {
		return this.context.isFresh(local(), this.command.attempt(), session, view.waitingOrEmpty());
	}

}
