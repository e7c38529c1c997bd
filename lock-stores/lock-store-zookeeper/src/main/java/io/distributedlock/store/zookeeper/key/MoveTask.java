package io.distributedlock.store.zookeeper.key;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import org.apache.zookeeper.Op;
import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.store.zookeeper.node.HeldRecord;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.ShareRecord;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionKeeper;

/**
 * Renews grants of one key by writing them: to a session that lives long enough, or, if
 * there is none, so that others can tell when they are over. A node that has to become
 * one of another session is deleted and made again in the same transaction.
 */
public final class MoveTask extends KeyTask<List<RenewReply>> {

	private final List<RenewCommand> commands;

	private final SessionKeeper keeper;

	private final boolean renews;

	/** What counted in this JVM when the work began. */
	private volatile List<Grant> before = List.of();

	public MoveTask(StoreContext context, RenewCommand command, SessionKeeper keeper) {
		this(context, List.of(command), keeper);
	}

	/**
	 * Prepares a renewal.
	 * @param commands one or more, all for the same key
	 */
	public MoveTask(StoreContext context, List<RenewCommand> commands, SessionKeeper keeper) {
		this(context, commands, keeper, true);
	}

	private MoveTask(StoreContext context, List<RenewCommand> commands, SessionKeeper keeper, boolean renews) {
		super(context, commands.get(0).key(),
				commands.stream().map(RenewCommand::timeout).max(Comparator.naturalOrder()).orElseThrow());
		this.commands = List.copyOf(commands);
		this.keeper = keeper;
		this.renews = renews;
	}

	/**
	 * Returns what writes a grant to the next session and leaves its end as it is. What
	 * is left of its ttl is known only when this is its turn: a renewal may come first.
	 */
	static MoveTask toNextSession(StoreContext context, Grant grant, SessionKeeper keeper) {
		Duration timeout = context.options().commandTimeout();
		return new MoveTask(context, List.of(new RenewCommand(grant.lockKey(), grant.attempt(), timeout, timeout)),
				keeper, false);
	}

	/** Tells whether one of the grants counted in this JVM when the work began. */
	boolean hadGrant() {
		return !this.before.isEmpty();
	}

	@Override
	public @Nullable TakeBack takeBack() {
		List<Grant> grants = this.before;
		return grants.isEmpty() ? null
				: new TakeBack(grants.stream().map((grant) -> grant.attempt()).toList(), this.keeper, (session) -> {
					CompletableFuture<Boolean> all = done(true);
					for (Grant grant : grants) {
						all = all.thenCompose((done) -> settle(grant, session));
					}
					return all;
				});
	}

	@Override
	protected CompletableFuture<List<RenewReply>> work() {
		this.before = alive().keySet().stream().toList();
		return hadGrant() ? connection(this.keeper).thenCompose(this::look) : done(replies(Map.of()));
	}

	/**
	 * Does the work as a part of another command's, for a single grant.
	 * @param local what there is of the key
	 * @return whether the attempt still has the key
	 */
	public CompletableFuture<Boolean> workWithin(LocalKey local) {
		submitted(local);
		return work().thenApply((replies) -> switch (replies.get(0)) {
			case RenewReply.Renewed _ -> true;
			case RenewReply.NotOwner _ -> false;
			case RenewReply.Failed failed -> throw failed.cause();
		});
	}

	/** Returns the grants to write, and how long each is to live. */
	private Map<Grant, Duration> alive() {
		Map<Grant, Duration> alive = new LinkedHashMap<>();
		for (RenewCommand command : this.commands) {
			Grant grant = local().grant(command.attempt());
			if (grant != null && grant.isAlive() && (this.renews || grant.hasChangedSession())) {
				alive.put(grant, this.renews ? grant.ttlToWrite(command.ttl()) : grant.rest());
			}
		}
		return alive;
	}

	private List<RenewReply> replies(Map<AttemptId, RenewReply> known) {
		return this.commands.stream()
			.map((command) -> known.getOrDefault(command.attempt(), RenewReply.NOT_OWNER))
			.toList();
	}

	/**
	 * Finds out in which session a grant is, if the answer did not come: the one that it
	 * was in may end, and the grant must not be forgotten then.
	 */
	public CompletableFuture<Boolean> settle(Grant grant, Session session) {
		Grant known = local().grant(grant.attempt());
		if (known != null && known != grant) {
			return done(true);
		}
		return session.load(id()).thenCompose((view) -> {
			this.context.buckets().seen(id(), view);
			HeldRecord held = grant.in(view);
			if (held == null) {
				this.context.grants().ended(grant);
				return done(true);
			}
			if (!grant.isAlive()) {
				return removal(grant.attempt(), this.keeper).work().apply(session);
			}
			if (held.session().equals(session.name())) {
				// The holder counts on the deadline that it knows.
				replace(grant, moved(grant, session, view, grant.deadline() - held.ttl().toNanos(), held.ttl()));
			}
			return done(true);
		});
	}

	private Grant moved(Grant grant, Session session, KeyView view, long sent, Duration ttl) {
		if (grant.isShared()) {
			return Grant.share(this.key, local(), grant.attempt(), this.keeper, session, grant.first(), sent, ttl);
		}
		return new Grant(this.key, local(), grant.attempt(), this.keeper, session, grant.first(), grant.size(),
				view.fence().version(), view.waitingOrEmpty().isEmpty(), sent, ttl);
	}

	private void replace(Grant grant, Grant moved) {
		try {
			// There is no moment without a grant, in which it would seem lost.
			this.context.grants().add(local(), moved);
		}
		finally {
			this.context.grants().ended(grant);
		}
	}

	private CompletableFuture<List<RenewReply>> look(Session session) {
		return session.load(id()).thenCompose((view) -> {
			this.context.buckets().seen(id(), view);
			Map<Grant, Duration> there = alive();
			there.keySet().removeIf((grant) -> {
				boolean gone = grant.in(view) == null;
				if (gone) {
					this.context.grants().ended(grant);
				}
				return gone;
			});
			return there.isEmpty() ? done(replies(Map.of())) : move(there, session, view);
		});
	}

	private CompletableFuture<List<RenewReply>> move(Map<Grant, Duration> grants, Session session, KeyView view) {
		long sent = System.nanoTime();
		List<Op> last = new ArrayList<>();
		Map<AttemptId, ShareRecord> shares = new HashMap<>();
		WaitRecord waiting = view.waitingOrEmpty();
		grants.forEach((grant, ttl) -> {
			ShareRecord share = waiting.share(grant.attempt());
			if (grant.isShared() && share != null) {
				ShareRecord moved = share.moved(session.name(), ttl);
				shares.put(grant.attempt(), session.isTooShortFor(ttl) ? moved.lasting() : moved);
			}
			else {
				last.addAll(move(grant, ttl, session, view));
			}
		});
		last.add(session.proof());
		WaitRecord record = waiting
			.withShares(waiting.shares().stream().map((share) -> shares.getOrDefault(share.attempt(), share)).toList());
		return new KeyTransaction(this.context, this.key, this.keeper, session, view, List.of(), last).write(record)
			.whenComplete((result, failure) -> {
				if (failure != null) {
					grants.keySet().forEach(Grant::unsure);
				}
			})
			.thenCompose((result) -> result.outcome().succeeded() ? done(moved(grants, session, view, sent))
					: look(session));
	}

	private List<Op> move(Grant grant, Duration ttl, Session session, KeyView view) {
		HeldRecord held = grant.in(view);
		byte[] record = new HeldRecord(held.attempt(), held.instance(), session.name(), ttl, held.first(), held.size(),
				held.last())
			.extended(ttl, 0);
		return this.context.holders().replace(id(), session, held, record, ttl);
	}

	private List<RenewReply> moved(Map<Grant, Duration> grants, Session session, KeyView view, long sent) {
		Map<AttemptId, RenewReply> replies = new HashMap<>();
		grants.forEach((grant, ttl) -> {
			replace(grant, moved(grant, session, view, sent, ttl));
			replies.put(grant.attempt(), session.keeps(sent, ttl) ? RenewReply.RENEWED
					: new RenewReply.Failed(this.context.failures().stalled()));
		});
		return replies(replies);
	}

}
