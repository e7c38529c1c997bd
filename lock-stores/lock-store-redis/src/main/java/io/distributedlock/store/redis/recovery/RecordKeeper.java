package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.dispatch.Dispatcher;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.ServerReport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the records of this instance's held locks in Redis (rule R18). Four times per
 * second, it visits each primary and checks some records. It restores all records on a
 * new primary, and reports those that are lost.
 * <p>
 * Only the server decides whether a record may be restored, so a late or duplicate
 * operation cannot create a second holder. One thread calls {@link #tick}, and only that
 * thread uses the fields that are not thread-safe.
 */
public final class RecordKeeper {

	private static final Logger logger = LoggerFactory.getLogger(RecordKeeper.class);

	private static final long PERIOD = Duration.ofMillis(250).toNanos();

	/** Each record is checked in every second period. */
	private static final long CHECK_AGE = PERIOD * 3 / 2;

	/** As long as the shortest pause. A restoration that times out is repeated. */
	private static final long RESTORE_TIMEOUT = Duration.ofMillis(1500).toNanos();

	/** Further records wait without a deadline, so that no operation times out unsent. */
	static final int CONFIRMATIONS_IN_FLIGHT = 8192;

	private final RecoveryCommands commands;

	private final HeldRecords records;

	private final Primaries primaries;

	private final Dispatcher dispatcher;

	private final BooleanSupplier connected;

	private final long timeout;

	private final RecordSampler sampler;

	private final CommitConfirmations commits;

	private final RepeatedDeletions deletions;

	/** The records whose confirmation has not been sent yet. */
	private final Deque<HeldRecord> queued = new ArrayDeque<>();

	private final AtomicInteger inFlight = new AtomicInteger();

	/** The records whose restoration has no result. */
	private final Set<HeldRecord> unconfirmed = ConcurrentHashMap.newKeySet();

	private final AtomicInteger missingInSample = new AtomicInteger();

	private volatile BiConsumer<String, AttemptId> lossReceiver = (id, attempt) -> {
	};

	private int handledChanges;

	private long nextCheck = System.nanoTime();

	private volatile long nextIdleVisit = System.nanoTime() + Heartbeat.PERIOD.toNanos();

	/**
	 * Creates the keeper.
	 * @param connected whether the store has connections, which the keeper must not open
	 * @param timeout the command timeout
	 */
	public RecordKeeper(HeldRecords records, Primaries primaries, RecoveryCommands commands, Dispatcher dispatcher,
			BooleanSupplier connected, Duration timeout) {
		this.records = records;
		this.primaries = primaries;
		this.commands = commands;
		this.dispatcher = dispatcher;
		this.connected = connected;
		this.timeout = timeout.toNanos();
		this.sampler = new RecordSampler(primaries.dialect().layout(), records, this::check);
		this.commits = new CommitConfirmations(records, primaries, commands, dispatcher, this.timeout, this::checked);
		this.deletions = new RepeatedDeletions(primaries, commands, dispatcher);
	}

	public RepeatedDeletions deletions() {
		return this.deletions;
	}

	public CommitConfirmations commits() {
		return this.commits;
	}

	public void onLostRecord(BiConsumer<String, AttemptId> receiver) {
		this.lossReceiver = receiver;
	}

	/**
	 * Keeps a detached lock until it is found missing, because another instance may
	 * release it.
	 */
	public void detach(AttemptId attempt) {
		HeldRecord record = this.records.remove(attempt);
		if (record != null) {
			this.records.addWithoutHolder(record, this.primaries);
		}
	}

	/**
	 * Stops keeping a lock that was released by force. The release is repeated, because
	 * an instance that keeps no copies has not removed the copy of the record.
	 */
	void revoked(AttemptId attempt) {
		HeldRecord record = this.records.remove(attempt);
		if (record != null) {
			this.records.released(record);
			if (this.primaries.eviction().keepsCopies()) {
				release(List.of(record));
			}
		}
	}

	public CompletableFuture<ServerReport> visit(int bucket, long deadline) {
		Operation<ServerReport> visit = this.commands.visit(bucket, deadline);
		this.dispatcher.sendAlone(visit);
		return visit;
	}

	/**
	 * Visits each primary, so that the pause of a new one does not begin with a caller.
	 * The visit is repeated, because the connection for commands may return later.
	 */
	void reconnected() {
		this.nextIdleVisit = System.nanoTime() + 2 * PERIOD;
		visitPrimaries();
	}

	private void visitPrimaries() {
		if (this.primaries.areIdentifiable() && this.connected.getAsBoolean()) {
			long now = System.nanoTime();
			this.primaries.bucketsToVisit(now).forEach((bucket) -> visit(bucket, now + this.timeout));
		}
	}

	/**
	 * Does what is due, without waiting.
	 * @return the nanoseconds until the next call
	 */
	public long tick(long now) {
		boolean connected = this.connected.getAsBoolean();
		int changes = this.primaries.changes();
		if (connected && changes != this.handledChanges) {
			this.handledChanges = changes;
			this.queued.clear();
			// Of the replaced primary's records, those queued last are sent first.
			confirmRecordsWithoutHolder();
			confirm(this.records.all(), (record) -> true);
			release(this.records.recentReleases(now));
			this.deletions.primaryChanged();
		}
		if (now - this.nextIdleVisit >= 0) {
			this.nextIdleVisit = now + Heartbeat.PERIOD.toNanos();
			visitPrimaries();
		}
		if (this.records.isIdle() && this.deletions.isIdle()) {
			this.queued.clear();
			return this.nextIdleVisit - now;
		}
		if (now - this.nextCheck >= 0) {
			this.nextCheck = now + PERIOD;
			if (connected) {
				checkPeriodically(now);
			}
		}
		if (connected && !this.queued.isEmpty()) {
			// The dispatcher calls this method after each reply.
			sendQueued(now);
		}
		return this.nextCheck - now;
	}

	private void confirmRecordsWithoutHolder() {
		List<HeldRecord> kept = this.records.withoutHolder().keptKeys();
		List<HeldRecord> detached = this.records.withoutHolder().detachedLocks();
		if (!kept.isEmpty() || !detached.isEmpty()) {
			logger.info("This instance restores its {} kept keys and {} detached locks if Redis has lost them. If Redis"
					+ " has also lost the release of one, it rejects callers until it expires. Release it again"
					+ " through /actuator/locks.", kept.size(), detached.size());
		}
		confirm(kept, (record) -> true);
		confirm(detached, (record) -> true);
	}

	private void checkPeriodically(long now) {
		visitPrimaries();
		release(this.records.takeReleasesToRepeat(now));
		this.deletions.sendDue(now, System.nanoTime() + this.timeout);
		List<HeldRecord> again = List.copyOf(this.unconfirmed);
		again.forEach(this.unconfirmed::remove);
		confirm(again, (record) -> !record.confirming);
		if (this.missingInSample.getAndSet(0) > 1) {
			// The database may have been flushed.
			confirm(this.records.all(), (record) -> isDue(record, now));
		}
		this.records.removeExpired(now);
		this.sampler.startPeriod((record) -> this.records.retain(record, now) && isDue(record, now));
	}

	private CompletableFuture<?> check(List<HeldRecord> sample) {
		long deadline = System.nanoTime() + this.timeout;
		List<Operation<Boolean>> checks = new ArrayList<>();
		for (HeldRecord record : sample) {
			Operation<Boolean> check = this.commands.check(record, deadline);
			check.thenAccept((found) -> checked(record, found));
			checks.add(check);
		}
		this.dispatcher.submitAll(checks);
		return CompletableFuture.allOf(checks.toArray(CompletableFuture<?>[]::new));
	}

	private void checked(HeldRecord record, boolean found) {
		if (!found && !record.confirming && this.records.contains(record)) {
			if (!record.withoutHolder) {
				this.missingInSample.incrementAndGet();
			}
			this.dispatcher.submit(confirmation(record));
		}
	}

	private static boolean isDue(HeldRecord record, long now) {
		return !record.confirming && now - record.foundAt > CHECK_AGE;
	}

	/**
	 * Queues records by bucket, because only those of one bucket can share a call. In a
	 * Cluster, the buckets of the shard whose pause is running come first.
	 */
	private void confirm(Collection<HeldRecord> records, Predicate<HeldRecord> selected) {
		Map<Integer, List<HeldRecord>> byBucket = new HashMap<>();
		for (HeldRecord record : records) {
			if (selected.test(record)) {
				record.confirming = true;
				byBucket
					.computeIfAbsent(this.primaries.dialect().layout().bucket(record.id), (any) -> new ArrayList<>())
					.add(record);
			}
		}
		for (List<HeldRecord> bucket : byBucket.values()) {
			boolean urgent = this.primaries.wasReplacedLast(bucket.get(0).primary);
			bucket.forEach(urgent ? this.queued::addFirst : this.queued::addLast);
		}
	}

	private void sendQueued(long now) {
		List<Operation<?>> operations = new ArrayList<>();
		while (!this.queued.isEmpty() && this.inFlight.get() < CONFIRMATIONS_IN_FLIGHT) {
			HeldRecord record = this.queued.remove();
			if (this.records.retain(record, now)) {
				operations.add(confirmation(record));
			}
		}
		this.dispatcher.submitAll(operations);
	}

	/**
	 * Creates the operation whose result is final: the record exists, or it is lost.
	 */
	private Operation<Boolean> confirmation(HeldRecord record) {
		long deadline = System.nanoTime() + RESTORE_TIMEOUT;
		Operation<Boolean> operation = record.isRestorable(this.primaries) ? this.commands.recover(record, deadline)
				: this.commands.check(record, deadline);
		record.confirming = true;
		this.inFlight.incrementAndGet();
		operation.handle((found, failure) -> {
			this.inFlight.decrementAndGet();
			record.confirming = false;
			if (found == null && this.records.contains(record)) {
				this.unconfirmed.add(record);
			}
			else if (found != null && !found && !record.downgrading && this.records.remove(record)) {
				this.lossReceiver.accept(record.id, record.attempt);
			}
			return null;
		});
		return operation;
	}

	private void release(List<HeldRecord> released) {
		long deadline = System.nanoTime() + RESTORE_TIMEOUT;
		for (HeldRecord record : released) {
			if (this.records.get(record.attempt) == null) {
				this.dispatcher.submit(this.commands.repeatRelease(record, deadline));
			}
		}
	}

}
