package io.distributedlock.store.redis.operation;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

import io.distributedlock.store.redis.dispatch.Dispatcher;

/**
 * Checks a sample of the records in each period (rule R18).
 * <p>
 * In a Cluster, each bucket needs a separate call. A period starts only as many calls as
 * do not delay other callers, and each reply sends the next call until the period ends.
 * One thread starts the periods. The threads that deliver replies share only the queue
 * and the number of the period with it.
 */
final class RecordSampler {

	/** Limits the load that many held locks cause. */
	static final int HELD_PER_PERIOD = 512;

	/** No transaction waits for the result of these checks. */
	static final int UNREPLICATED_PER_PERIOD = 128;

	private final StoreContext context;

	private final Dispatcher dispatcher;

	private final long timeout;

	private final BiConsumer<HeldRecord, Boolean> receiver;

	private final List<Cursor> cursors;

	/** The records of each bucket whose check has not been sent yet. */
	private final Queue<List<HeldRecord>> pending = new ConcurrentLinkedQueue<>();

	private volatile int period;

	/**
	 * Creates the sampler.
	 * @param timeout the command timeout in nanoseconds
	 * @param receiver receives each record, and whether it was found
	 */
	RecordSampler(StoreContext context, Dispatcher dispatcher, long timeout, BiConsumer<HeldRecord, Boolean> receiver) {
		this.context = context;
		this.dispatcher = dispatcher;
		this.timeout = timeout;
		this.receiver = receiver;
		this.cursors = List.of(new Cursor(context.records()::all, HELD_PER_PERIOD),
				new Cursor(context.records().unreplicated()::all, UNREPLICATED_PER_PERIOD));
	}

	/**
	 * Starts a period, which continues the previous sample if that is incomplete.
	 * @param due selects the records that need a check
	 */
	void startPeriod(Predicate<HeldRecord> due) {
		int current = this.period + 1;
		this.period = current;
		if (this.pending.isEmpty()) {
			this.pending.addAll(nextSample(due));
		}
		for (int i = 0; i < this.dispatcher.backgroundCalls(); i++) {
			sendNext(current);
		}
	}

	private Collection<List<HeldRecord>> nextSample(Predicate<HeldRecord> due) {
		Map<Integer, List<HeldRecord>> byBucket = new LinkedHashMap<>();
		for (Cursor cursor : this.cursors) {
			for (HeldRecord record : cursor.next()) {
				if (due.test(record)) {
					int bucket = this.context.layout().bucket(record.id);
					byBucket.computeIfAbsent(bucket, (any) -> new ArrayList<>()).add(record);
				}
			}
		}
		return byBucket.values();
	}

	private void sendNext(int sendingPeriod) {
		List<HeldRecord> bucket = (sendingPeriod == this.period) ? this.pending.poll() : null;
		if (bucket == null) {
			return;
		}
		long deadline = System.nanoTime() + this.timeout;
		List<CheckOperation> checks = new ArrayList<>();
		for (HeldRecord record : bucket) {
			CheckOperation check = new CheckOperation(this.context, record, deadline);
			check.thenAccept((found) -> this.receiver.accept(record, found));
			checks.add(check);
		}
		CompletableFuture.allOf(checks.toArray(CheckOperation[]::new)).thenRun(() -> sendNext(sendingPeriod));
		this.dispatcher.submitAll(checks);
	}

	/**
	 * Passes through a collection in portions, and then starts again.
	 */
	private static final class Cursor {

		private final Supplier<Collection<HeldRecord>> records;

		private final int portion;

		private Iterator<HeldRecord> position = Collections.emptyIterator();

		Cursor(Supplier<Collection<HeldRecord>> records, int portion) {
			this.records = records;
			this.portion = portion;
		}

		List<HeldRecord> next() {
			if (!this.position.hasNext()) {
				this.position = this.records.get().iterator();
			}
			List<HeldRecord> next = new ArrayList<>();
			while (next.size() < this.portion && this.position.hasNext()) {
				next.add(this.position.next());
			}
			return next;
		}

	}

}
