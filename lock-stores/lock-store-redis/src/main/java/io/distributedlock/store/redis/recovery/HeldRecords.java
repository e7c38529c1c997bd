package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.primary.Primaries;
import org.jspecify.annotations.Nullable;

/**
 * The records that this instance holds, and those that it has just released (rule R18).
 * An operation adds a record before its caller learns of the lock, and removes it before
 * the release is sent. A restoration that has begun earlier can still write the record,
 * so that release is repeated.
 */
public final class HeldRecords {

	/** The number of releases that are repeated on a new primary; a power of two. */
	static final int RECENT_RELEASES = 1024;

	static final int SWEPT_PER_CALL = 512;

	private final Map<AttemptId, HeldRecord> held = new ConcurrentHashMap<>();

	private final RecordsWithoutHolder withoutHolder = new RecordsWithoutHolder();

	private final AtomicReferenceArray<@Nullable HeldRecord> released = new AtomicReferenceArray<>(RECENT_RELEASES);

	private final AtomicInteger releases = new AtomicInteger();

	private final Queue<HeldRecord> releasedWhileRestored = new ConcurrentLinkedQueue<>();

	private final List<RecordCursor> sweeps = cursors();

	/**
	 * Adds a record, or prolongs it if the attempt was granted before.
	 */
	public void add(HeldRecord record, @Nullable String primary, long sentAt, Duration ttl) {
		record.primary = primary;
		record.prolong(sentAt, ttl);
		HeldRecord known = this.held.putIfAbsent(record.attempt, record);
		if (known != null && known.firstToken == record.firstToken) {
			known.prolong(sentAt, ttl);
			known.confirmed(record.confirmedUntil);
		}
		else if (known != null) {
			this.held.put(record.attempt, record);
		}
	}

	/**
	 * Remembers a detached lock or a kept key, if it could be restored.
	 */
	public void addWithoutHolder(HeldRecord record, Primaries primaries) {
		if (record.isRestorable(primaries)) {
			this.withoutHolder.add(record);
		}
	}

	public void removeKeptKey(String id) {
		this.withoutHolder.removeKeptKey(id);
	}

	public @Nullable HeldRecord get(AttemptId attempt) {
		return this.held.get(attempt);
	}

	public @Nullable HeldRecord remove(AttemptId attempt) {
		HeldRecord record = this.held.remove(attempt);
		return (record != null) ? record : this.withoutHolder.removeLock(attempt);
	}

	public boolean remove(HeldRecord record) {
		return this.held.remove(record.attempt, record) || this.withoutHolder.remove(record);
	}

	boolean contains(HeldRecord record) {
		return this.held.get(record.attempt) == record || this.withoutHolder.contains(record);
	}

	Collection<HeldRecord> all() {
		return this.held.values();
	}

	/**
	 * Returns a new cursor for each collection of records.
	 */
	List<RecordCursor> cursors() {
		return List.of(new RecordCursor(this::all), new RecordCursor(this.withoutHolder::detachedLocks),
				new RecordCursor(this.withoutHolder::keptKeys));
	}

	/**
	 * Examines a portion of the records, and removes those whose deadline has passed.
	 * Only one thread may call this method.
	 */
	void removeExpired(long now) {
		for (RecordCursor cursor : this.sweeps) {
			cursor.resume();
			for (int i = 0; i < SWEPT_PER_CALL; i++) {
				cursor.advance((record) -> {
					retain(record, now);
					return true;
				});
			}
		}
	}

	/**
	 * Removes a record if its deadline has passed.
	 * @return whether the record is still kept
	 */
	boolean retain(HeldRecord record, long now) {
		if (record.remaining(now) <= 0) {
			remove(record);
		}
		return contains(record);
	}

	RecordsWithoutHolder withoutHolder() {
		return this.withoutHolder;
	}

	/**
	 * Remembers a removed record that must not return.
	 */
	public void released(@Nullable HeldRecord record) {
		if (record == null) {
			return;
		}
		this.released.lazySet(this.releases.getAndIncrement() & (RECENT_RELEASES - 1), record);
		if (record.restorableUntil - System.nanoTime() > 0) {
			this.releasedWhileRestored.add(record);
		}
	}

	/**
	 * Returns the latest releases, which a new primary may have missed.
	 */
	List<HeldRecord> recentReleases(long now) {
		List<HeldRecord> recent = new ArrayList<>();
		for (int i = 0; i < RECENT_RELEASES; i++) {
			HeldRecord record = this.released.get(i);
			if (record != null && record.remaining(now) > 0) {
				recent.add(record);
			}
		}
		return recent;
	}

	/**
	 * Removes and returns the releases whose concurrent restoration can no longer run.
	 */
	List<HeldRecord> takeReleasesToRepeat(long now) {
		List<HeldRecord> due = new ArrayList<>();
		this.releasedWhileRestored.removeIf((record) -> record.restorableUntil - now <= 0 && due.add(record));
		return due;
	}

	boolean isIdle() {
		return this.held.isEmpty() && this.releasedWhileRestored.isEmpty() && this.withoutHolder.isEmpty();
	}

}
