package io.distributedlock.store.redis.recovery;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

import io.distributedlock.spi.AttemptId;
import org.jspecify.annotations.Nullable;

/**
 * The latest detached locks and kept keys that this instance has written (rule R18). They
 * have no holder that would restore them after a restart or failover. The monitor guards
 * the maps.
 */
final class RecordsWithoutHolder {

	/** Kept keys can last for days, so the oldest records of each kind are discarded. */
	static final int CAPACITY = 8192;

	private final SequencedMap<AttemptId, HeldRecord> detached = new LinkedHashMap<>();

	private final SequencedMap<AttemptId, HeldRecord> kept = new LinkedHashMap<>();

	synchronized void add(HeldRecord record) {
		record.withoutHolder = true;
		SequencedMap<AttemptId, HeldRecord> records = ofSameKind(record);
		records.putLast(record.attempt, record);
		if (records.size() > CAPACITY) {
			records.pollFirstEntry();
		}
	}

	/**
	 * Removes a detached lock. A kept key remains, because no release ends it.
	 */
	synchronized @Nullable HeldRecord removeLock(AttemptId attempt) {
		return this.detached.remove(attempt);
	}

	synchronized void removeKeptKey(String id) {
		this.kept.values().removeIf((record) -> record.id.equals(id));
	}

	synchronized boolean remove(HeldRecord record) {
		return ofSameKind(record).remove(record.attempt, record);
	}

	synchronized boolean contains(HeldRecord record) {
		return ofSameKind(record).get(record.attempt) == record;
	}

	synchronized List<HeldRecord> detachedLocks() {
		return List.copyOf(this.detached.values());
	}

	synchronized List<HeldRecord> keptKeys() {
		return List.copyOf(this.kept.values());
	}

	synchronized boolean isEmpty() {
		return this.detached.isEmpty() && this.kept.isEmpty();
	}

	private SequencedMap<AttemptId, HeldRecord> ofSameKind(HeldRecord record) {
		return (record.kind == HeldRecord.EXCLUSIVE) ? this.detached : this.kept;
	}

}
