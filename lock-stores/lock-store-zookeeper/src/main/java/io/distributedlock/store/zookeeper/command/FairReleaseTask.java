package io.distributedlock.store.zookeeper.command;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.apache.zookeeper.Op;

import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.store.zookeeper.key.Grant;
import io.distributedlock.store.zookeeper.key.KeyTask;
import io.distributedlock.store.zookeeper.key.KeyTransaction;
import io.distributedlock.store.zookeeper.key.StoreContext;
import io.distributedlock.store.zookeeper.node.HeldRecord;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.LockKind;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.node.WaitRecord.Entry;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionKeeper;

/**
 * Gives a grant back. If the next in the queue is a caller of this JVM that wants strict
 * order, it has the key in the same transaction.
 * <p>
 * What becomes of that caller is not taken back if the answer is late: it finds out when
 * it asks again, and leaves nothing when it is abandoned, since its place is known until
 * then.
 */
public final class FairReleaseTask extends KeyTask<ReleaseReply> {

	private static final ReleaseReply NOT_OWNER = new ReleaseReply.NotOwner();

	private final ReleaseCommand command;

	private final Duration ttl;

	private final SessionKeeper keeper;

	public FairReleaseTask(StoreContext context, ReleaseCommand command, Duration ttl, SessionKeeper keeper) {
		super(context, command.key(), command.timeout());
		this.command = command;
		this.ttl = ttl;
		this.keeper = keeper;
	}

	@Override
	protected CompletableFuture<ReleaseReply> work() {
		Grant grant = local().grant(this.command.attempt());
		if (grant == null || !grant.isAlive()) {
			return done(NOT_OWNER);
		}
		if (grant.isShownBy(this.context.buckets().fence(id()))) {
			// As far as this JVM knows nobody waits.
			ReleaseTask release = new ReleaseTask(this.context, this.command);
			return connection(grant.keeper()).thenCompose((session) -> workOf(release));
		}
		return connection(this.keeper).thenCompose((session) -> {
			return grant.isGoneWithSession() ? done(NOT_OWNER) : look(grant, session);
		});
	}

	private CompletableFuture<ReleaseReply> look(Grant grant, Session session) {
		return session.load(id()).thenCompose((view) -> {
			this.context.buckets().seen(id(), view);
			return decide(grant, session, view);
		});
	}

	private CompletableFuture<ReleaseReply> decide(Grant grant, Session session, KeyView view) {
		HeldRecord held = grant.in(view);
		if (held == null) {
			this.context.grants().ended(grant);
			return done(NOT_OWNER);
		}
		if (!grant.isAlive()) {
			return done(NOT_OWNER);
		}
		WaitRecord waiting = this.context.living(id(), view.waitingOrEmpty());
		Entry next = waiting.queue().isEmpty() ? null : waiting.queue().get(0);
		boolean ours = next != null && next.kind().equals(LockKind.FAIR)
				&& next.instance().equals(this.context.options().instanceId()) && !reply().isDone();
		if (ours) {
			return pass(grant, session, view, held, next, waiting.without(next.instance(), next.attempt()));
		}
		return new KeyTransaction(this.context, this.key, this.keeper, session, view, List.of(),
				this.context.holders().delete(id(), session, held))
			.handOver(waiting, null)
			.whenComplete((result, failure) -> grant.unsureIfFailed(failure))
			.thenCompose((result) -> {
				if (!result.outcome().succeeded()) {
					return look(grant, session);
				}
				this.context.grants().ended(grant);
				return done(new ReleaseReply.Released(result.isReserved()));
			});
	}

	private CompletableFuture<ReleaseReply> pass(Grant grant, Session session, KeyView view, HeldRecord held,
			Entry next, WaitRecord rest) {
		long sent = System.nanoTime();
		byte[] record = HeldRecord.fresh(next.attempt(), next.instance(), session.name(), this.ttl, 1);
		List<Op> last = new ArrayList<>(this.context.holders().replace(id(), session, held, record, this.ttl));
		last.add(session.proof());
		return new KeyTransaction(this.context, this.key, this.keeper, session, view, List.of(), last).write(rest)
			.whenComplete((result, failure) -> grant.unsureIfFailed(failure))
			.thenCompose((result) -> {
				if (!result.outcome().succeeded()) {
					return look(grant, session);
				}
				this.context.grants().ended(grant);
				if (!session.keeps(sent, this.ttl)) {
					return CompletableFuture.failedFuture(this.context.failures().stalled());
				}
				long token = HeldRecord.token(result.outcome().zxid());
				this.context.grants()
					.add(local(), new Grant(this.key, local(), next.attempt(), this.keeper, session, token, 1,
							view.fence().version(), false, sent, this.ttl));
				return done(new ReleaseReply.Passed(next.attempt(), token));
			});
	}

}
