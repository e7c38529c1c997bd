package io.distributedlock.engine.acquire;

import java.util.concurrent.atomic.AtomicReferenceArray;

import io.distributedlock.LockKey;
import org.jspecify.annotations.Nullable;

/**
 * Finds keys on which concurrent callers have timed out within the last second. A race,
 * or two keys in one slot, can only hide a timeout.
 */
final class RecentTimeouts {

	private static final int SLOTS = 256;

	static final long PERIOD = 1_000_000_000;

	private final AtomicReferenceArray<@Nullable Entry> entries = new AtomicReferenceArray<>(SLOTS);

	void add(LockKey key, long waited, long now) {
		Entry known = find(key);
		long overlapAt = -PERIOD;
		if (known != null) {
			// One caller that retries is no overload.
			overlapAt = (now - waited < known.latest()) ? now : known.overlapAt();
		}
		this.entries.set(slot(key), new Entry(key.id(), overlapAt, now));
	}

	boolean isOverloaded(LockKey key, long now) {
		Entry known = find(key);
		return known != null && now - known.overlapAt() < PERIOD;
	}

	private @Nullable Entry find(LockKey key) {
		Entry entry = this.entries.get(slot(key));
		return (entry != null && entry.keyId().equals(key.id())) ? entry : null;
	}

	private static int slot(LockKey key) {
		return Math.floorMod(key.id().hashCode(), SLOTS);
	}

	private record Entry(String keyId, long overlapAt, long latest) {
	}

}
