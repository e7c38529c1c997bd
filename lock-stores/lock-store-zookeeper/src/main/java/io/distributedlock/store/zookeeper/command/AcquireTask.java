package io.distributedlock.store.zookeeper.command;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.store.zookeeper.key.Grant;
import io.distributedlock.store.zookeeper.key.KeyTask;
import io.distributedlock.store.zookeeper.key.KeyTransaction;
import io.distributedlock.store.zookeeper.key.LocalKey;
import io.distributedlock.store.zookeeper.key.MoveTask;
import io.distributedlock.store.zookeeper.key.StoreContext;
import io.distributedlock.store.zookeeper.node.HeldRecord;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.KeyView.Fence;
import io.distributedlock.store.zookeeper.node.Layout;
import io.distributedlock.store.zookeeper.node.LockKind;
import io.distributedlock.store.zookeeper.node.ShareRecord;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.node.WaitRecord.Entry;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionKeeper;

/**
 * Gets a key, or a place in its queue.
 * <p>
 * If nobody is known to wait for the key, it is tried to make its node under the known
 * version of the bucket. Else, and if that is refused, all there is about the key is
 * read, and the change that follows from it is made under the versions read.
 */
public final class AcquireTask extends KeyTask<AcquireReply> {

	private final AcquireCommand command;

	private final boolean enqueue;

	private final SessionKeeper keeper;

	/** Not null if there are many such commands. */
	private final @Nullable FenceReader fences;

	public AcquireTask(StoreContext context, AcquireCommand command, boolean enqueue, SessionKeeper keeper) {
		this(context, command, enqueue, keeper, null);
	}

	public AcquireTask(StoreContext context, AcquireCommand command, boolean enqueue, SessionKeeper keeper,
			@Nullable FenceReader fences) {
		super(context, command.key(), command.timeout());
		this.command = command;
		this.enqueue = enqueue;
		this.keeper = keeper;
		this.fences = fences;
	}

	@Override
	protected TakeBack takeBack() {
		return removal(this.command.attempt(), this.keeper);
	}

	@Override
	protected CompletableFuture<AcquireReply> work() {
		return connection(this.keeper).thenCompose((session) -> {
			Grant mine = local().grant(this.command.attempt());
			if (mine != null && mine.isAlive()) {
				return again(mine);
			}
			if (mine != null) {
				// Its ttl is over: what comes now is another grant, with higher tokens.
				return takeBack().work().apply(session).thenCompose((removed) -> look(session));
			}
			Fence fence = this.context.buckets().fence(id());
			if (fence == null && this.fences != null && !this.command.repeated()) {
				return this.fences.read(id(), session).thenCompose((read) -> begin(session, read));
			}
			return begin(session, fence);
		});
	}

	private CompletableFuture<AcquireReply> begin(Session session, @Nullable Fence fence) {
		boolean simple = fence != null && !fence.names(id()) && !this.command.repeated();
		return simple ? new Making(session, fence).submit(session) : look(session);
	}

	/**
	 * The attempt has the key already; its ttl begins once more.
	 */
	private CompletableFuture<AcquireReply> again(Grant mine) {
		if (mine.isRenewedByWriting(this.command.ttl())) {
			return write(mine);
		}
		long sent = System.nanoTime();
		CompletableFuture<Session.Outcome> proof = mine.session().commit(List.of(mine.session().proof()));
		return mine.session().readHeld(List.of(id())).thenCombine(proof, (records, proven) -> {
			HeldRecord record = records.get(0).get();
			if (record == null || !record.attempt().equals(mine.attempt())) {
				this.context.grants().ended(mine);
				throw this.context.failures().unknown("This attempt no longer holds the lock.");
			}
			boolean here = record.session().equals(mine.session().name());
			if (!here || !proven.succeeded() || !mine.session().keeps(sent, this.command.ttl())) {
				throw this.context.failures().stalled();
			}
			mine.arm(sent, this.command.ttl());
			return new AcquireReply.Granted(mine.first(), mine.size());
		});
	}

	private CompletableFuture<AcquireReply> write(Grant mine) {
		MoveTask move = new MoveTask(this.context,
				new RenewCommand(this.key, mine.attempt(), this.command.ttl(), this.command.timeout()), this.keeper);
		return move.workWithin(local()).thenApply((renewed) -> {
			if (!renewed) {
				throw this.context.failures().unknown("This attempt no longer holds the lock.");
			}
			return new AcquireReply.Granted(mine.first(), mine.size());
		});
	}

	private CompletableFuture<AcquireReply> look(Session session) {
		return load(session, this.keeper)
			.thenCompose((view) -> this.context.capacity().requireRoom(session, id(), view))
			.thenCompose((view) -> decide(session, view));
	}

	private CompletableFuture<AcquireReply> decide(Session session, KeyView view) {
		this.context.buckets().seen(id(), view);
		if (reply().isDone()) {
			return CompletableFuture.failedFuture(this.context.failures().timedOut(true));
		}
		if (view.fence() == null) {
			return this.context.buckets().makeBucket(id(), session).thenCompose((made) -> look(session));
		}
		HeldRecord held = view.held();
		if (held != null) {
			if (held.attempt().equals(this.command.attempt())) {
				return adopt(session, held, view.fence(), view.waiting() == null);
			}
			return refuse(session, view, held.instance(), held.ttl());
		}
		WaitRecord waiting = view.waitingOrEmpty();
		if (!waiting.isReservedFor(this.command.attempt()) && !this.context.isOver(id(), waiting)) {
			Entry whom = waiting.whom();
			return refuse(session, view, (whom != null) ? whom.instance() : null, waiting.time());
		}
		WaitRecord living = this.context.living(id(), waiting);
		return this.context.endedSessions().survivors(session, living).thenCompose((rest) -> {
			ShareRecord last = rest.lastShare();
			return (last != null) ? refuse(session, view, last.instance(), last.time()) : grant(session, view, waiting);
		});
	}

	/**
	 * An earlier sending of this attempt had no answer, and was executed.
	 */
	private CompletableFuture<AcquireReply> adopt(Session session, HeldRecord held, Fence fence, boolean quiet) {
		if (!held.isLasting() && !held.session().equals(session.name())) {
			return CompletableFuture.failedFuture(this.context.failures()
				.unknown("The attempt holds the lock in an earlier session, which is about to end."));
		}
		Grant grant = new Grant(this.key, local(), this.command.attempt(), this.keeper, session, held.first(),
				held.size(), fence.version(), quiet, System.nanoTime(), this.command.ttl());
		this.context.grants().add(local(), grant);
		return again(grant);
	}

	private CompletableFuture<AcquireReply> grant(Session session, KeyView view, WaitRecord waiting) {
		long sent = System.nanoTime();
		int tokens = Math.min(this.command.tokens(), HeldRecord.BLOCK);
		List<Op> last = List.of(create(session, tokens), session.proof());
		WaitRecord rest = this.context.living(id(),
				waiting.released().withShares(List.of()).without(this.context.options().instanceId()));
		return new KeyTransaction(this.context, this.key, this.keeper, session, view, List.of(), last).write(rest)
			.thenCompose((result) -> {
				if (!result.outcome().succeeded()) {
					return noBucket(result.outcome())
							? this.context.buckets().makeBucket(id(), session).thenCompose((made) -> look(session))
							: look(session);
				}
				return done(granted(session, result.outcome().zxid(), view.fence().version(), rest.isEmpty(), sent,
						tokens));
			});
	}

	private boolean noBucket(Session.Outcome outcome) {
		return outcome.code() == Code.NONODE;
	}

	private Op create(Session session, int tokens) {
		byte[] record = HeldRecord.fresh(this.command.attempt(), this.context.options().instanceId(), session.name(),
				this.command.ttl(), tokens);
		return this.context.holders().make(id(), session, record, this.command.ttl());
	}

	private AcquireReply granted(Session session, long zxid, int fence, boolean quiet, long sent, int tokens) {
		if (!session.keeps(sent, this.command.ttl())) {
			throw this.context.failures().stalled();
		}
		long first = HeldRecord.token(zxid);
		// The place was for all callers of this JVM, and one of them is served.
		local().removePlace();
		this.context.grants()
			.add(local(), new Grant(this.key, local(), this.command.attempt(), this.keeper, session, first, tokens,
					fence, quiet, sent, this.command.ttl()));
		return new AcquireReply.Granted(first, tokens);
	}

	private CompletableFuture<AcquireReply> refuse(Session session, KeyView view, @Nullable String holder,
			Duration freeIn) {
		boolean kept = holder == null && view.waitingOrEmpty().state() == WaitRecord.State.COOLING;
		if (!this.enqueue || !this.context.canBeSignalled(session)) {
			return certain(session, view, KeyView.refused(holder, freeIn, false, kept), () -> look(session));
		}
		AcquireReply refused = KeyView.refused(holder, freeIn, true, kept);
		if (this.context.isFresh(local(), this.command.attempt(), session, view.waitingOrEmpty())) {
			return done(refused);
		}
		WaitRecord queue = this.context.living(id(), view.waitingOrEmpty())
			.with(new Entry(this.context.options().instanceId(), this.command.attempt(), session.name(), 0, 0));
		// The first who waits makes sure that there is something to wait for.
		List<Op> last = (view.waiting() == null && view.held() != null)
				? List.of(Op.check(this.context.layout().held(id()), -1)) : List.of();
		long sent = System.nanoTime();
		return new KeyTransaction(this.context, this.key, this.keeper, session, view, List.of(), last).write(queue)
			.thenCompose((result) -> {
				if (!result.outcome().succeeded()) {
					return look(session);
				}
				this.context.placed(this.key, local(),
						new LocalKey.Place(this.command.attempt(), this.keeper, sent, LockKind.ALONE));
				return done(refused);
			});
	}

	/**
	 * Makes the key's node, if nobody has it and nobody waits for it.
	 */
	private final class Making extends BatchedStep {

		private final Session session;

		private final Fence fence;

		private final int tokens = Math.min(AcquireTask.this.command.tokens(), HeldRecord.BLOCK);

		private long sent;

		Making(Session session, Fence fence) {
			this.session = session;
			this.fence = fence;
		}

		@Override
		public boolean begin() {
			this.sent = System.nanoTime();
			return super.begin();
		}

		@Override
		public List<Op> operations() {
			return List.of(
					Op.check(AcquireTask.this.context.layout().waitBucket(Layout.bucket(id())), this.fence.version()),
					create(this.session, this.tokens));
		}

		@Override
		public boolean needsId() {
			return true;
		}

		@Override
		public void done(long zxid) {
			try {
				this.result.complete(granted(this.session, zxid, this.fence.version(), true, this.sent, this.tokens));
			}
			catch (RuntimeException ex) {
				this.result.completeExceptionally(ex);
			}
		}

		@Override
		public void refused(int operation, Code code) {
			readsAreCertain();
			CompletableFuture<AcquireReply> next = (operation == 1 && code == Code.NONODE)
					? AcquireTask.this.context.buckets()
						.makeBucket(id(), this.session)
						.thenCompose((made) -> look(this.session))
					: look(this.session);
			forward(next);
		}

	}

}
