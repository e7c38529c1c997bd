package io.distributedlock.store.redis.recovery;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.store.redis.dispatch.Dispatcher;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.ServerReport;

/**
 * Repeats this instance's latest deletions on a new primary (rule R18). Another instance
 * may restore a detached lock or a kept key without knowing that it was deleted.
 * <p>
 * A deletion is sent only after the server has reported the end of its bucket's pause. No
 * record is restored after that, so the deletion always comes last. The monitor guards
 * the sets, and one thread calls {@link #sendDue}.
 */
public final class RepeatedDeletions {

	static final int PER_PERIOD = 512;

	private final Primaries primaries;

	private final RecoveryCommands commands;

	private final Dispatcher dispatcher;

	private final SequencedSet<Deletion> latest = new LinkedHashSet<>();

	/** The latest deletions that the current primary may lack. */
	private final SequencedSet<Deletion> due = new LinkedHashSet<>();

	private CompletableFuture<?> replies = CompletableFuture.completedFuture(true);

	RepeatedDeletions(Primaries primaries, RecoveryCommands commands, Dispatcher dispatcher) {
		this.primaries = primaries;
		this.commands = commands;
		this.dispatcher = dispatcher;
	}

	/**
	 * Remembers a deletion that a primary has executed.
	 * @param sentAt when the command was sent
	 */
	public synchronized void add(Deletion deletion, long sentAt) {
		if (!this.primaries.areIdentifiable()) {
			return;
		}
		this.latest.addLast(deletion);
		if (this.primaries.isAnyPaused(sentAt)) {
			this.due.addLast(deletion);
		}
		if (this.latest.size() > RecordsWithoutHolder.CAPACITY) {
			this.due.remove(this.latest.removeFirst());
		}
	}

	synchronized void primaryChanged() {
		this.latest.forEach(this.due::addLast);
	}

	synchronized boolean isIdle() {
		return this.due.isEmpty() && this.replies.isDone();
	}

	/**
	 * Sends the newest deletions that are due, unless the previous ones are unanswered.
	 */
	void sendDue(long now, long deadline) {
		if (!this.replies.isDone() || this.primaries.isAnyPaused(now)) {
			return;
		}
		List<CompletableFuture<?>> buckets = new ArrayList<>();
		takeByBucket().forEach((bucket, deletions) -> buckets.add(sendAfterPause(bucket, deletions, deadline)));
		this.replies = CompletableFuture.allOf(buckets.toArray(CompletableFuture<?>[]::new));
	}

	private synchronized Map<Integer, List<Deletion>> takeByBucket() {
		Map<Integer, List<Deletion>> byBucket = new HashMap<>();
		for (int i = 0; i < PER_PERIOD && !this.due.isEmpty(); i++) {
			Deletion deletion = this.due.removeLast();
			int bucket = this.primaries.dialect().layout().bucket(deletion.key().id());
			byBucket.computeIfAbsent(bucket, (any) -> new ArrayList<>()).add(deletion);
		}
		return byBucket;
	}

	private CompletableFuture<?> sendAfterPause(int bucket, List<Deletion> deletions, long deadline) {
		Operation<ServerReport> visit = this.commands.visit(bucket, deadline);
		this.dispatcher.sendAlone(visit);
		return visit.handle((report, failure) -> failure == null && report.pause().isZero()).thenCompose((ended) -> {
			if (!ended) {
				deletions.forEach(this::retry);
				return CompletableFuture.allOf();
			}
			return CompletableFuture
				.allOf(deletions.stream().map((each) -> send(each, deadline)).toArray(CompletableFuture<?>[]::new));
		});
	}

	private CompletableFuture<?> send(Deletion deletion, long deadline) {
		Operation<?> operation = this.commands.repeat(deletion, deadline);
		this.dispatcher.submit(operation);
		return operation.whenComplete((result, failure) -> {
			if (failure != null) {
				retry(deletion);
			}
		});
	}

	/**
	 * Queues a deletion behind all others, so that it delays none if it fails again.
	 */
	private synchronized void retry(Deletion deletion) {
		if (this.latest.contains(deletion)) {
			this.due.addFirst(deletion);
		}
	}

}
