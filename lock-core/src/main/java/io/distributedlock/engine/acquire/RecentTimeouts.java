package io.distributedlock.engine.acquire;

import java.util.concurrent.atomic.AtomicReferenceArray;

import io.distributedlock.LockKey;
import org.jspecify.annotations.Nullable;

/**
 * Finds keys on which two callers have timed out within the last second. A race, or two
 * keys in one slot, can only hide a timeout.
 */
final class RecentTimeouts {

	private static final int SLOTS = 256;

	private static final long PERIOD = 1_000_000_000;

	private final AtomicReferenceArray<@Nullable Entry> entries = new AtomicReferenceArray<>(SLOTS);

	void add(LockKey key, long now) {
		Entry known = find(key);
		this.entries.set(slot(key), new Entry(key.id(), (known != null) ? known.latest() : -PERIOD, now));
	}

	boolean isOverloaded(LockKey key, long now) {
		Entry known = find(key);
		return known != null && now - known.previous() < PERIOD;
	}

	private @Nullable Entry find(LockKey key) {
		Entry entry = this.entries.get(slot(key));
		return (entry != null && entry.keyId().equals(key.id())) ? entry : null;
	}

	private static int slot(LockKey key) {
		return Math.floorMod(key.id().hashCode(), SLOTS);
	}

	private record Entry(String keyId, long previous, long latest) {
	}

}
