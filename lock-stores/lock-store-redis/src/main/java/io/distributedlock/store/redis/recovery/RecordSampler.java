package io.distributedlock.store.redis.recovery;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;

import io.distributedlock.store.redis.protocol.KeyLayout;

/**
 * Checks a sample of the records in each period (rule R18).
 * <p>
 * The sample is limited in calls and bytes, so its cost does not depend on the number of
 * records, buckets or primaries. No sample is sent while the previous one is unanswered.
 * One thread starts the periods.
 */
final class RecordSampler {

	/** In a Cluster, each bucket needs a separate call. */
	static final int CALLS_PER_PERIOD = 3;

	static final int BYTES_PER_PERIOD = 4096;

	/** Limits the search for records that are due, in each collection. */
	static final int EXAMINED_PER_PERIOD = 512;

	/** The bytes of a key in addition to its lock id, with the default prefix. */
	private static final int KEY_OVERHEAD = 24;

	/** With this size, the records of one bucket always fit into one call. */
	private static final int ARGUMENT_BYTES = 40;

	private static final int KEYS_OF_A_SHARE = 3;

	private final KeyLayout layout;

	private final List<RecordCursor> cursors;

	private final Function<List<HeldRecord>, CompletableFuture<?>> checks;

	private CompletableFuture<?> replies = CompletableFuture.completedFuture(true);

	/**
	 * Creates the sampler.
	 * @param checks sends the checks of a sample, and completes when all have ended
	 */
	RecordSampler(KeyLayout layout, HeldRecords records, Function<List<HeldRecord>, CompletableFuture<?>> checks) {
		this.layout = layout;
		this.cursors = records.cursors();
		this.checks = checks;
	}

	/**
	 * Sends the next sample. The collections take turns, so that many kept keys cannot
	 * displace the checks of a few held locks.
	 * @param due selects the records that need a check
	 */
	void startPeriod(Predicate<HeldRecord> due) {
		if (!this.replies.isDone()) {
			return;
		}
		Sample sample = new Sample();
		List<RecordCursor> open = new ArrayList<>(this.cursors);
		open.forEach(RecordCursor::resume);
		for (int i = 0; i < EXAMINED_PER_PERIOD; i++) {
			open.removeIf((cursor) -> !cursor.advance((record) -> !due.test(record) || sample.add(record)));
		}
		this.replies = this.checks.apply(sample.records);
	}

	private final class Sample {

		private final List<HeldRecord> records = new ArrayList<>();

		private final Set<Integer> buckets = new HashSet<>();

		private int bytes;

		/**
		 * Adds a record if it fits. The first record always fits.
		 */
		boolean add(HeldRecord record) {
			int bucket = RecordSampler.this.layout.bucket(record.id);
			int size = ARGUMENT_BYTES + (record.isShare() ? KEYS_OF_A_SHARE : 1) * (KEY_OVERHEAD + record.id.length());
			boolean tooManyCalls = this.buckets.size() == CALLS_PER_PERIOD && !this.buckets.contains(bucket);
			boolean tooLarge = !this.records.isEmpty() && this.bytes + size > BYTES_PER_PERIOD;
			if (tooManyCalls || tooLarge) {
				return false;
			}
			this.buckets.add(bucket);
			this.bytes += size;
			this.records.add(record);
			return true;
		}

	}

}
