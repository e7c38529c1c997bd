package io.distributedlock.store.redis.operation;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import io.distributedlock.spi.AttemptId;
import org.jspecify.annotations.Nullable;

/**
 * The latest detached locks and kept keys of this instance that a replica may lack (rule
 * R18). They have no holder that would restore them if that replica were promoted. The
 * monitor guards the map.
 */
final class RecordsWithoutHolder {

	/** Kept keys can last for days, so the oldest records are discarded. */
	static final int CAPACITY = 8192;

	private final Map<AttemptId, HeldRecord> records = new LinkedHashMap<>();

	synchronized void add(HeldRecord record) {
		this.records.remove(record.attempt);
		this.records.put(record.attempt, record);
		if (this.records.size() > CAPACITY) {
			this.records.remove(this.records.keySet().iterator().next());
		}
	}

	/**
	 * Removes a detached lock. A kept key remains, because no release ends it.
	 */
	synchronized @Nullable HeldRecord removeLock(AttemptId attempt) {
		HeldRecord record = this.records.get(attempt);
		return (record != null && record.kind == HeldRecord.EXCLUSIVE) ? this.records.remove(attempt) : null;
	}

	synchronized boolean remove(HeldRecord record) {
		return this.records.remove(record.attempt, record);
	}

	synchronized boolean contains(HeldRecord record) {
		return this.records.get(record.attempt) == record;
	}

	synchronized List<HeldRecord> all() {
		return List.copyOf(this.records.values());
	}

	synchronized boolean isEmpty() {
		return this.records.isEmpty();
	}

}
