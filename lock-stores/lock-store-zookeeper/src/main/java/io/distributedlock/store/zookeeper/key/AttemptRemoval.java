package io.distributedlock.store.zookeeper.key;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.zookeeper.Op;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionKeeper;

/**
 * Takes away whatever an attempt of this JVM has: its grant or its reservation, which go
 * to the next waiter, and its place in the queue.
 */
final class AttemptRemoval {

	private static final int ROUNDS = 20;

	private final StoreContext context;

	private final LockKey key;

	private final LocalKey local;

	private final AttemptId attempt;

	private final SessionKeeper keeper;

	private final Session session;

	/** The attempts that the command has yet to remove through this session. */
	private final Set<AttemptId> remaining;

	private int rounds;

	AttemptRemoval(StoreContext context, LockKey key, LocalKey local, AttemptId attempt, SessionKeeper keeper,
			Session session, Set<AttemptId> remaining) {
		this.remaining = remaining;
		this.context = context;
		this.key = key;
		this.local = local;
		this.attempt = attempt;
		this.keeper = keeper;
		this.session = session;
	}

	CompletableFuture<Boolean> run() {
		return this.session.load(this.local.id()).thenCompose(this::decide);
	}

	private CompletableFuture<Boolean> decide(KeyView view) {
		this.context.buckets().seen(this.local.id(), view);
		boolean held = view.held() != null && view.held().attempt().equals(this.attempt);
		WaitRecord waiting = view.waitingOrEmpty();
		boolean reserved = waiting.isReservedFor(this.attempt);
		boolean shared = waiting.share(this.attempt) != null;
		boolean queued = waiting.entry(this.context.options().instanceId(), this.attempt) != null;
		Set<AttemptId> entries = waiting.queue().stream().map(WaitRecord.Entry::attempt).collect(Collectors.toSet());
		// Attempts that have nothing need no read of their own.
		finish(this.remaining.stream()
			.filter((other) -> !entries.contains(other) && holdsNothing(other, view))
			.toList());
		if (view.fence() == null || !(held || reserved || shared || queued)) {
			forget();
			return CompletableFuture.completedFuture(true);
		}
		// One write also serves the other removals that would only delete an entry.
		Set<AttemptId> leaving = Stream
			.concat(this.remaining.stream(),
					this.context.commands().open(this.local.id()).stream().map(KeyTask::abandons))
			.filter((other) -> other != null && entries.contains(other) && holdsNothing(other, view))
			.collect(Collectors.toSet());
		String instance = this.context.options().instanceId();
		WaitRecord rest = waiting.without(instance, leaving).without(instance, this.attempt).withoutShare(this.attempt);
		// Those behind a place that is given up may be next.
		boolean free = view.held() == null && waiting.state() == WaitRecord.State.NONE;
		List<Op> last = new ArrayList<>();
		if (held) {
			last.addAll(this.context.holders().delete(this.local.id(), this.session, view.held()));
		}
		KeyTransaction transaction = new KeyTransaction(this.context, this.key, this.keeper, this.session, view,
				List.of(), last);
		CompletableFuture<KeyTransaction.Result> done = (held || reserved || free)
				? transaction.handOver(this.context.living(this.local.id(), rest), null) : transaction.write(rest);
		return done.thenCompose((result) -> {
			if (!result.outcome().succeeded()) {
				// Others change the key, too. It is not tried forever without a pause.
				return (++this.rounds < ROUNDS) ? run()
						: CompletableFuture.failedFuture(this.context.failures().of(result.outcome().code()));
			}
			forget();
			finish(leaving);
			return CompletableFuture.completedFuture(true);
		});
	}

	private boolean holdsNothing(AttemptId other, KeyView view) {
		WaitRecord waiting = view.waitingOrEmpty();
		return this.local.grant(other) == null && !waiting.isReservedFor(other) && waiting.share(other) == null
				&& (view.held() == null || !view.held().attempt().equals(other));
	}

	private void finish(Collection<AttemptId> removed) {
		removed.forEach(this.local::removePlace);
		removed.forEach(this.remaining::remove);
	}

	private void forget() {
		Grant grant = this.local.grant(this.attempt);
		if (grant != null) {
			this.context.grants().ended(grant);
		}
		this.local.removePlace(this.attempt);
	}

	@Override
	public String toString() {
		return "Removal of " + this.attempt + " through " + this.keeper;
	}

}
