package io.distributedlock.store.zookeeper.command;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.zookeeper.key.Grant;
import io.distributedlock.store.zookeeper.key.KeyTask;
import io.distributedlock.store.zookeeper.key.KeyTransaction;
import io.distributedlock.store.zookeeper.key.LocalKey;
import io.distributedlock.store.zookeeper.key.StoreContext;
import io.distributedlock.store.zookeeper.node.HeldRecord;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.KeyView.Fence;
import io.distributedlock.store.zookeeper.node.LockKind;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.node.WaitRecord.Entry;
import io.distributedlock.store.zookeeper.node.WaitRecord.Served;
import io.distributedlock.store.zookeeper.node.WaitRecord.State;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionKeeper;

/**
 * Gets a key for the first of several callers that want strict order, if it is their
 * turn, and places in the queue for the others, in one transaction. A free key goes to
 * the first in the queue, also if that is somebody else, who is told.
 */
public final class FairAcquireTask extends KeyTask<List<AcquireReply>> {

	private final List<AcquireCommand> commands;

	private final SessionKeeper keeper;

	/** Sessions that have no inbox any more. */
	private final Set<String> dead = new HashSet<>();

	public FairAcquireTask(StoreContext context, List<AcquireCommand> commands, SessionKeeper keeper) {
		super(context, commands.get(0).key(), longest(commands.stream().map(AcquireCommand::timeout).toList()));
		this.commands = List.copyOf(commands);
		this.keeper = keeper;
	}

	public static Duration longestTtl(List<AcquireCommand> commands) {
		return longest(commands.stream().map(AcquireCommand::ttl).toList());
	}

	private static Duration longest(List<Duration> times) {
		return times.stream().max(Comparator.naturalOrder()).orElse(Duration.ZERO);
	}

	private List<AttemptId> attempts() {
		return this.commands.stream().map(AcquireCommand::attempt).toList();
	}

	@Override
	protected TakeBack takeBack() {
		return removal(attempts(), this.keeper);
	}

	@Override
	protected CompletableFuture<List<AcquireReply>> work() {
		return connection(this.keeper).thenCompose((session) -> {
			Fence fence = this.context.buckets().fence(id());
			boolean simple = fence != null && !fence.names(id()) && !local().isHeldAlone()
					&& attempts().stream().allMatch((attempt) -> local().place(attempt) == null)
					&& this.commands.stream().noneMatch(AcquireCommand::repeated);
			return simple ? decide(session, KeyView.unused(fence)) : look(session);
		});
	}

	private CompletableFuture<List<AcquireReply>> look(Session session) {
		return load(session, this.keeper)
			.thenCompose((view) -> this.context.capacity().requireRoom(session, id(), view))
			.thenCompose((view) -> {
				this.context.buckets().seen(id(), view);
				return decide(session, view);
			});
	}

	private CompletableFuture<List<AcquireReply>> makeBucket(Session session) {
		return this.context.buckets().makeBucket(id(), session).thenCompose((made) -> look(session));
	}

	private @Nullable AcquireCommand command(@Nullable AttemptId attempt) {
		for (AcquireCommand command : this.commands) {
			if (command.attempt().equals(attempt)) {
				return command;
			}
		}
		return null;
	}

	private CompletableFuture<List<AcquireReply>> decide(Session session, KeyView view) {
		if (reply().isDone()) {
			return CompletableFuture.failedFuture(this.context.failures().timedOut(true));
		}
		if (view.fence() == null) {
			return makeBucket(session);
		}
		return decide(session, view, this.context.living(id(), view.waitingOrEmpty()), false);
	}

	private CompletableFuture<List<AcquireReply>> decide(Session session, KeyView view, WaitRecord living,
			boolean checked) {
		WaitRecord record = living;
		for (String name : this.dead) {
			record = record.withoutSession(name);
		}
		boolean ours = record.whom() != null && command(record.whom().attempt()) != null;
		if (record.state() != State.NONE && !ours && this.context.isOver(id(), record)) {
			record = record.released();
		}
		boolean queues = this.context.canBeSignalled(session);
		List<Entry> places = new ArrayList<>();
		for (AcquireCommand command : queues || record.queue().isEmpty() ? this.commands : List.<AcquireCommand>of()) {
			boolean holds = view.held() != null && view.held().attempt().equals(command.attempt());
			if (!holds && !record.isReservedFor(command.attempt())) {
				places.add(new Entry(this.context.options().instanceId(), command.attempt(), session.name(), 0, 0,
						LockKind.FAIR));
			}
		}
		WaitRecord all = record.with(places);
		Served served = (view.held() == null) ? all.serve(this.context.options().reservation())
				: new Served(all, List.of());
		Entry whom = served.record().whom();
		AcquireCommand next = (whom != null && view.held() == null) ? command(whom.attempt()) : null;
		if (next != null) {
			return grant(session, view, served, next, queues);
		}
		if (!checked && !record.shares().isEmpty()) {
			return this.context.endedSessions()
				.survivors(session, record)
				.thenCompose((rest) -> rest.equals(living) ? wait(session, view, served, queues)
						: decide(session, view, rest, true));
		}
		return wait(session, view, served, queues);
	}

	private CompletableFuture<List<AcquireReply>> grant(Session session, KeyView view, Served served,
			AcquireCommand next, boolean queues) {
		long sent = System.nanoTime();
		WaitRecord rest = queues ? served.record().released() : served.record().released().withQueue(List.of());
		byte[] held = HeldRecord.fresh(next.attempt(), this.context.options().instanceId(), session.name(), next.ttl(),
				1);
		Op create = this.context.holders().make(id(), session, held, next.ttl());
		return new KeyTransaction(this.context, this.key, this.keeper, session, view, List.of(),
				List.of(create, session.proof()))
			.write(rest)
			.thenCompose((result) -> {
				if (!result.outcome().succeeded()) {
					return (result.outcome().code() == Code.NONODE) ? makeBucket(session) : look(session);
				}
				placed(session, rest, sent);
				if (!session.keeps(sent, next.ttl())) {
					throw this.context.failures().stalled();
				}
				long token = HeldRecord.token(result.outcome().zxid());
				this.context.grants()
					.add(local(), new Grant(this.key, local(), next.attempt(), this.keeper, session, token, 1,
							view.fence().version(), rest.isEmpty() && view.waiting() == null, sent, next.ttl()));
				return done(replies(next.attempt(), new AcquireReply.Granted(token, 1),
						KeyView.refused(this.context.options().instanceId(), next.ttl(), queues, false)));
			});
	}

	private List<AcquireReply> replies(AttemptId who, AcquireReply granted, AcquireReply refused) {
		List<AcquireReply> replies = new ArrayList<>();
		attempts().forEach((attempt) -> replies.add(attempt.equals(who) ? granted : refused));
		return replies;
	}

	/** Nobody is granted the key who did not have it. */
	private CompletableFuture<List<AcquireReply>> wait(Session session, KeyView view, Served served, boolean queues) {
		AcquireReply refused = view.refused(served.record(), queues);
		boolean fresh = served.whom().isEmpty() && attempts().stream()
			.allMatch((attempt) -> this.context.isFresh(local(), attempt, session, view.waitingOrEmpty())
					|| served.record().entry(this.context.options().instanceId(), attempt) == null);
		if (!queues) {
			return answer(session, view, refused)
				.thenCompose((answers) -> answers.stream().anyMatch(AcquireReply.Granted.class::isInstance)
						? done(answers) : certain(session, view, answers, () -> look(session)));
		}
		if (fresh) {
			return answer(session, view, refused);
		}
		// The first who waits makes sure that there is something to wait for.
		List<Op> last = (view.waiting() == null && view.held() != null)
				? List.of(Op.check(this.context.layout().held(id()), -1)) : List.of();
		long sent = System.nanoTime();
		return new KeyTransaction(this.context, this.key, this.keeper, session, view, List.of(), last)
			.commit(served.record(), served.whom())
			.thenCompose((result) -> {
				if (result.dead() != null) {
					this.dead.add(result.dead());
					return decide(session, view);
				}
				if (!result.outcome().succeeded()) {
					return look(session);
				}
				placed(session, served.record(), sent);
				return answer(session, view, refused);
			});
	}

	private void placed(Session session, WaitRecord record, long sent) {
		for (AttemptId attempt : attempts()) {
			if (record.entry(this.context.options().instanceId(), attempt) != null) {
				this.context.placed(this.key, local(), new LocalKey.Place(attempt, this.keeper, sent, LockKind.FAIR));
			}
		}
	}

	/** Answers, after a look at the one that may have the key already. */
	private CompletableFuture<List<AcquireReply>> answer(Session session, KeyView view, AcquireReply refused) {
		AcquireCommand holder = (view.held() != null) ? command(view.held().attempt()) : null;
		if (holder == null) {
			return done(replies(AttemptId.random(), refused, refused));
		}
		AcquireTask again = new AcquireTask(this.context,
				new AcquireCommand(this.key, holder.attempt(), holder.ttl(), 1, true, holder.timeout()), false,
				this.keeper);
		return workOf(again).thenApply((answer) -> replies(holder.attempt(), answer, refused));
	}

}
