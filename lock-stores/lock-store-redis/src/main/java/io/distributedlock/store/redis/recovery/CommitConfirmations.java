package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.dispatch.Dispatcher;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.primary.Primaries;

/**
 * Decides whether a held lock is confirmed for a commit (rule R20). A new primary begins
 * with a pause, so it cannot have granted a lock that its predecessor had a moment ago.
 * <p>
 * A reply confirms either one record, or all records of a bucket that were last seen on
 * the primary that still serves it. Each confirmation expires on its own, so a race can
 * only cause another request.
 */
public final class CommitConfirmations {

	/** Limits the visits during an outage, however many transactions wait. */
	static final long VISIT_INTERVAL = Duration.ofMillis(100).toNanos();

	private static final CompletableFuture<Boolean> DONE = CompletableFuture.completedFuture(true);

	private final HeldRecords records;

	private final Primaries primaries;

	private final RecoveryCommands commands;

	private final Dispatcher dispatcher;

	private final long timeout;

	private final BiConsumer<HeldRecord, Boolean> checked;

	/** The latest visit of each primary, by the bucket that represents it. */
	private final Map<Integer, Visit> visits = new ConcurrentHashMap<>();

	/**
	 * Creates an instance.
	 * @param timeout the command timeout in nanoseconds
	 * @param checked receives a record, and whether it was found
	 */
	CommitConfirmations(HeldRecords records, Primaries primaries, RecoveryCommands commands, Dispatcher dispatcher,
			long timeout, BiConsumer<HeldRecord, Boolean> checked) {
		this.records = records;
		this.primaries = primaries;
		this.commands = commands;
		this.dispatcher = dispatcher;
		this.timeout = timeout;
		this.checked = checked;
	}

	public boolean isConfirmed(AttemptId attempt, long now) {
		HeldRecord record = this.records.get(attempt);
		return record != null && (record.confirmedUntil - now > 0 || !this.primaries.areIdentifiable()
				|| this.primaries.isConfirmed(bucket(record), record.primary, now));
	}

	/**
	 * Visits the primary, which usually suffices for all of its locks. If the visit is
	 * only too old, the caller repeats it. Otherwise, the lock has another primary now or
	 * the Sentinels are unavailable, and a write follows.
	 */
	public CompletableFuture<?> request(AttemptId attempt, long now) {
		HeldRecord record = this.records.get(attempt);
		if (record == null) {
			return DONE;
		}
		return visit(bucket(record), now).thenCompose((sentAt) -> isConfirmed(attempt, sentAt) ? DONE : write(record));
	}

	private CompletableFuture<Long> visit(int bucket, long now) {
		Visit next = new Visit(this.commands.visitAllSlots(bucket, now + this.timeout), now);
		Visit current = this.visits.merge(this.primaries.representative(bucket), next,
				(last, _) -> last.canBeShared(now) ? last : next);
		if (current == next) {
			this.dispatcher.sendAlone(next.operation());
		}
		return current.operation();
	}

	private CompletableFuture<Boolean> write(HeldRecord record) {
		Operation<Boolean> write = this.commands.confirm(record, System.nanoTime() + this.timeout);
		write.thenAccept((found) -> this.checked.accept(record, found));
		this.dispatcher.submit(write);
		return write;
	}

	private int bucket(HeldRecord record) {
		return this.primaries.dialect().layout().bucket(record.id);
	}

	private record Visit(Operation<Long> operation, long sentAt) {

		boolean canBeShared(long now) {
			return !this.operation.isDone() || now - this.sentAt < VISIT_INTERVAL;
		}

	}

}
