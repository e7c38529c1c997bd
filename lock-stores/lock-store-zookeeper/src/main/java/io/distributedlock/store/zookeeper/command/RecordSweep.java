package io.distributedlock.store.zookeeper.command;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.store.zookeeper.key.StoreContext;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.Layout;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.StoreLog;
import io.distributedlock.text.Printable;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;

/**
 * Deletes obsolete records: elapsed windows, and the waiters and shares of dead JVMs. It
 * decides by the leader's clock and remembers nothing about a record.
 * <p>
 * Each round continues with the bucket after the last one of the previous round, so every
 * record is reached. A budget limits how many records that are still needed a round
 * reads. Deleted records add to the budget, so the sweep does not pause while a fifth of
 * the records or more is obsolete.
 */
final class RecordSweep {

	private static final int BUDGET_PER_ROUND = 2000;

	private static final int CREDIT_PER_DELETION = 4;

	/** How many records are processed concurrently. */
	private static final int BATCH = 64;

	/** A deletion fails if another record of the bucket is created at the same time. */
	private static final int TRIES = 3;

	private final StoreContext context;

	/** Only one round runs at a time, and only that round uses the fields below. */
	private final AtomicBoolean running = new AtomicBoolean();

	private volatile int nextBucket = ThreadLocalRandom.current().nextInt(Layout.BUCKETS);

	private volatile int budget;

	RecordSweep(StoreContext context) {
		this.context = context;
	}

	/** Starts a round, unless the previous one is still running. */
	void start(Session session) {
		if (this.running.compareAndSet(false, true)) {
			this.budget = Math.min(this.budget, 0) + BUDGET_PER_ROUND;
			sweepBuckets(session, Layout.BUCKETS);
		}
	}

	private void sweepBuckets(Session session, int remaining) {
		if (remaining == 0 || this.budget <= 0 || !canContinue(session)) {
			this.running.set(false);
			return;
		}
		int bucket = this.nextBucket;
		this.nextBucket = (bucket + 1) % Layout.BUCKETS;
		session.zk()
			.getChildren(this.context.layout().waitBucket(bucket), false,
					(rc, path, ctx, nodes) -> sweepRecords(session, (rc == Code.OK.intValue()) ? nodes : List.of(), 0,
							() -> sweepBuckets(session, remaining - 1)),
					null);
	}

	private void sweepRecords(Session session, List<String> nodes, int from, Runnable next) {
		if (from >= nodes.size() || !canContinue(session)) {
			next.run();
			return;
		}
		List<CompletableFuture<Boolean>> batch = nodes.subList(from, Math.min(from + BATCH, nodes.size()))
			.stream()
			.map((node) -> sweep(session, Layout.keyId(node)))
			.toList();
		CompletableFuture.allOf(batch.toArray(CompletableFuture<?>[]::new)).thenRun(() -> {
			this.budget += batch.stream().mapToInt((deleted) -> deleted.join() ? CREDIT_PER_DELETION : -1).sum();
			sweepRecords(session, nodes, from + BATCH, next);
		});
	}

	private boolean canContinue(Session session) {
		return session.isConnected() && !this.context.isClosed();
	}

	private CompletableFuture<Boolean> sweep(Session session, String keyId) {
		return CompletableFuture.completedFuture(keyId)
			.thenCompose((id) -> delete(session, id, TRIES))
			.exceptionally((failure) -> {
				StoreLog.logger()
					.debug("Could not check whether the record of lock '{}' is obsolete", Printable.ofId(keyId),
							failure);
				return false;
			});
	}

	private CompletableFuture<Boolean> delete(Session session, String keyId, int tries) {
		return session.load(keyId).thenCompose((view) -> {
			this.context.buckets().seen(keyId, view);
			return isObsolete(session, view).thenCompose((obsolete) -> {
				if (!obsolete) {
					return CompletableFuture.completedFuture(false);
				}
				return session
					.commit(List.of(this.context.buckets().fence(keyId, view),
							Op.delete(this.context.layout().wait(keyId), view.version())))
					.thenCompose((outcome) -> (outcome.succeeded() || tries == 1)
							? CompletableFuture.completedFuture(outcome.succeeded())
							: delete(session, keyId, tries - 1));
			});
		});
	}

	private CompletableFuture<Boolean> isObsolete(Session session, KeyView view) {
		if (view.fence() == null || view.waiting() == null || view.held() != null) {
			return CompletableFuture.completedFuture(false);
		}
		return this.context.windows()
			.withoutElapsed(session, view)
			.thenCompose((current) -> this.context.endedSessions().survivors(session, current.waitingOrEmpty()))
			.thenCompose((rest) -> {
				if (rest.isEmpty() || !rest.windows().isEmpty()
						|| !rest.withoutStamps(rest.reservations().keySet()).shares().isEmpty()) {
					return CompletableFuture.completedFuture(rest.isEmpty());
				}
				return session.time().thenApply((now) -> now - view.modified() >= idleLimit(rest).toMillis());
			});
	}

	/**
	 * Returns how long a record with only waiters and reservations can remain unchanged.
	 * A living waiter writes it again before then.
	 */
	private Duration idleLimit(WaitRecord record) {
		Duration reservation = record.reservations()
			.values()
			.stream()
			.max(Comparator.naturalOrder())
			.orElse(Duration.ZERO);
		return reservation.plus(this.context.options().queueEntryTtl()).plus(this.context.settings().tickTime());
	}

}
