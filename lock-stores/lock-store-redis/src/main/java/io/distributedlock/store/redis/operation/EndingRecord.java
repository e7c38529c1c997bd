package io.distributedlock.store.redis.operation;

import java.time.Duration;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.recovery.HeldRecord;
import io.distributedlock.store.redis.recovery.HeldRecords;
import org.jspecify.annotations.Nullable;

/**
 * The record of a lock whose release is in progress. A record that is to become a kept
 * key is restored until the server has confirmed that, because the engine repeats such a
 * release.
 *
 * @param context the store
 * @param record the record, or null if this instance does not keep it
 * @param keepFor how long the release keeps the key
 */
record EndingRecord(StoreContext context, @Nullable HeldRecord record, Duration keepFor) {

	static EndingRecord begin(StoreContext context, AttemptId attempt, Duration keepFor) {
		HeldRecords records = context.records();
		return new EndingRecord(context, isPositive(keepFor) ? records.get(attempt) : records.remove(attempt), keepFor);
	}

	static EndingRecord none(StoreContext context) {
		return new EndingRecord(context, null, Duration.ZERO);
	}

	private static boolean isPositive(Duration keepFor) {
		return keepFor.compareTo(Duration.ZERO) > 0;
	}

	boolean kept() {
		return isPositive(this.keepFor);
	}

	void released() {
		if (kept() && this.record != null) {
			this.context.records().remove(this.record);
			this.context.keepWithoutHolder(this.record.kept(System.nanoTime(), this.keepFor));
		}
		else {
			this.context.records().released(this.record);
		}
	}

	void failed() {
		if (!kept()) {
			released();
		}
	}

}
