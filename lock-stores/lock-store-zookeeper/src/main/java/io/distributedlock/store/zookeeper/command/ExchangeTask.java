package io.distributedlock.store.zookeeper.command;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.apache.zookeeper.Op;
import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.store.zookeeper.key.Grant;
import io.distributedlock.store.zookeeper.key.KeyTask;
import io.distributedlock.store.zookeeper.key.KeyTransaction;
import io.distributedlock.store.zookeeper.key.LocalKey;
import io.distributedlock.store.zookeeper.key.StoreContext;
import io.distributedlock.store.zookeeper.node.HeldRecord;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.LockKind;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.node.WaitRecord.Entry;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionKeeper;

/**
 * Gives a grant back for the next waiter, and queues this JVM's next attempt behind the
 * others; if there are no others, that one has the key.
 */
public final class ExchangeTask extends KeyTask<ReleaseReply> {

	private static final ReleaseReply NOT_OWNER = new ReleaseReply.NotOwner();

	private final ReleaseCommand command;

	private final Successor successor;

	private final SessionKeeper keeper;

	public ExchangeTask(StoreContext context, ReleaseCommand command, Successor successor, SessionKeeper keeper) {
		super(context, command.key(), command.timeout());
		this.command = command;
		this.successor = successor;
		this.keeper = keeper;
	}

	@Override
	protected TakeBack takeBack() {
		return removal(this.successor.attempt(), this.keeper);
	}

	@Override
	protected CompletableFuture<ReleaseReply> work() {
		Grant grant = local().grant(this.command.attempt());
		if (grant == null || !grant.isAlive()) {
			return repeated();
		}
		return connection(this.keeper).thenCompose((session) -> {
			return grant.isGoneWithSession() ? done(NOT_OWNER) : look(grant, session);
		});
	}

	/**
	 * "Not owner" promises that the successor has nothing, so a command whose first
	 * answer was lost is told what its successor has.
	 */
	private CompletableFuture<ReleaseReply> repeated() {
		boolean waits = local().place(this.successor.attempt()) != null;
		if (local().grant(this.successor.attempt()) == null && !waits) {
			return done(NOT_OWNER);
		}
		AcquireTask again = new AcquireTask(this.context, new AcquireCommand(this.key, this.successor.attempt(),
				this.successor.ttl(), this.successor.tokens(), true, this.command.timeout()), waits, this.keeper);
		return connection(this.keeper).thenCompose((session) -> workOf(again)).thenApply(ExchangeTask::asReleaseReply);
	}

	private static ReleaseReply asReleaseReply(AcquireReply ofSuccessor) {
		return switch (ofSuccessor) {
			case AcquireReply.Granted granted -> new ReleaseReply.Succeeded(granted.firstToken(), granted.tokens());
			case AcquireReply.Refused refused -> new ReleaseReply.Queued(refused.queued());
		};
	}

	private CompletableFuture<ReleaseReply> look(Grant grant, Session session) {
		return session.load(id()).thenCompose((view) -> decide(grant, session, view));
	}

	private CompletableFuture<ReleaseReply> decide(Grant grant, Session session, KeyView view) {
		this.context.buckets().seen(id(), view);
		if (reply().isDone()) {
			return CompletableFuture.failedFuture(this.context.failures().timedOut(true));
		}
		if (view.fence() == null || view.held() == null || !view.held().attempt().equals(grant.attempt())) {
			this.context.grants().ended(grant);
			return done(NOT_OWNER);
		}
		if (!grant.isAlive()) {
			return done(NOT_OWNER);
		}
		WaitRecord others = this.context.living(id(),
				view.waitingOrEmpty().without(this.context.options().instanceId()));
		if (others.queue().isEmpty()) {
			return succeed(grant, session, view, view.held(), others);
		}
		boolean queued = this.context.canBeSignalled(session);
		Entry newcomer = queued
				? new Entry(this.context.options().instanceId(), this.successor.attempt(), session.name(), 0, 0) : null;
		return wait(grant, session, view, view.held(), others, newcomer);
	}

	private CompletableFuture<ReleaseReply> wait(Grant grant, Session session, KeyView view, HeldRecord held,
			WaitRecord others, @Nullable Entry newcomer) {
		long sent = System.nanoTime();
		return new KeyTransaction(this.context, this.key, grant.keeper(), session, view, List.of(),
				this.context.holders().delete(id(), session, held))
			.handOver(others, newcomer)
			.whenComplete((result, failure) -> grant.unsureIfFailed(failure))
			.thenCompose((result) -> {
				if (!result.outcome().succeeded()) {
					return look(grant, session);
				}
				this.context.grants().ended(grant);
				if (!result.isReserved()) {
					// All others were dead; nobody has the key now.
					return take();
				}
				if (newcomer != null) {
					this.context.placed(this.key, local(),
							new LocalKey.Place(this.successor.attempt(), this.keeper, sent, LockKind.ALONE));
				}
				return done(new ReleaseReply.Queued(newcomer != null));
			});
	}

	private CompletableFuture<ReleaseReply> take() {
		AcquireTask acquire = new AcquireTask(this.context, new AcquireCommand(this.key, this.successor.attempt(),
				this.successor.ttl(), this.successor.tokens(), false, this.command.timeout()), true, this.keeper);
		return workOf(acquire).handle((answer, thrown) -> {
			if (thrown != null) {
				// The first half was executed, whatever became of the second.
				throw this.context.failures().unknown(this.context.failures().unexpected(thrown).getMessage());
			}
			return asReleaseReply(answer);
		});
	}

	private CompletableFuture<ReleaseReply> succeed(Grant grant, Session session, KeyView view, HeldRecord held,
			WaitRecord rest) {
		long sent = System.nanoTime();
		int tokens = Math.min(this.successor.tokens(), HeldRecord.BLOCK);
		byte[] record = HeldRecord.fresh(this.successor.attempt(), this.context.options().instanceId(), session.name(),
				this.successor.ttl(), tokens);
		List<Op> last = new ArrayList<>(
				this.context.holders().replace(id(), session, held, record, this.successor.ttl()));
		last.add(session.proof());
		return new KeyTransaction(this.context, this.key, this.keeper, session, view, List.of(), last)
			.write(rest.released())
			.whenComplete((result, failure) -> grant.unsureIfFailed(failure))
			.thenCompose((result) -> {
				if (!result.outcome().succeeded()) {
					return look(grant, session);
				}
				this.context.grants().ended(grant);
				if (!session.keeps(sent, this.successor.ttl())) {
					return CompletableFuture.failedFuture(this.context.failures().stalled());
				}
				long first = HeldRecord.token(result.outcome().zxid());
				local().removePlace();
				this.context.grants()
					.add(local(), new Grant(this.key, local(), this.successor.attempt(), this.keeper, session, first,
							tokens, view.fence().version(), rest.released().isEmpty(), sent, this.successor.ttl()));
				return done(new ReleaseReply.Succeeded(first, tokens));
			});
	}

}
