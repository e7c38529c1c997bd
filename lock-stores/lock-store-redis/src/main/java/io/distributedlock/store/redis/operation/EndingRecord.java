package io.distributedlock.store.redis.operation;

import java.time.Duration;

import io.distributedlock.spi.AttemptId;
import org.jspecify.annotations.Nullable;

/**
 * The record of a lock whose release is in progress. A record that is to become a kept
 * key is restored until the server has confirmed that, because the engine repeats such a
 * release.
 *
 * @param records the records of the store
 * @param record the record, or null if this instance does not keep it
 * @param kept whether the release keeps the key
 */
record EndingRecord(HeldRecords records, @Nullable HeldRecord record, boolean kept) {

	static EndingRecord begin(StoreContext context, AttemptId attempt, Duration keepFor) {
		HeldRecords records = context.records();
		boolean kept = keepFor.compareTo(Duration.ZERO) > 0;
		return new EndingRecord(records, kept ? records.get(attempt) : records.remove(attempt), kept);
	}

	static EndingRecord none(StoreContext context) {
		return new EndingRecord(context.records(), null, false);
	}

	void released() {
		if (this.kept && this.record != null) {
			this.records.remove(this.record);
		}
		else {
			this.records.released(this.record);
		}
	}

	void failed() {
		if (!this.kept) {
			released();
		}
	}

}
