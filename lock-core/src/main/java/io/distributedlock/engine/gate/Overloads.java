package io.distributedlock.engine.gate;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;

import io.distributedlock.LockKey;
import io.distributedlock.engine.time.EngineLog;
import org.jspecify.annotations.Nullable;

/**
 * Retains the {@link Overload} of a key for its next gate, because in a large fleet an
 * instance often has no caller for a moment. Keys that share a slot replace each other.
 */
public final class Overloads {

	private static final int SLOTS = 1024;

	private static final long WARNING_INTERVAL = 60_000_000_000L;

	private final AtomicLongArray nextWarnings = new AtomicLongArray(SLOTS);

	private final AtomicReferenceArray<@Nullable Entry> entries = new AtomicReferenceArray<>(SLOTS);

	Overload of(StoreGates store, GateId id) {
		Entry entry = this.entries.get(slot(id));
		return (entry != null && entry.store() == store && entry.id().equals(id)) ? entry.overload() : new Overload();
	}

	void retain(StoreGates store, GateId id, Overload overload) {
		this.entries.set(slot(id), new Entry(store, id, overload));
	}

	void warn(LockKey key, long now) {
		int slot = Math.floorMod(key.name().hashCode(), SLOTS);
		long due = this.nextWarnings.get(slot);
		if (now >= due && this.nextWarnings.compareAndSet(slot, due, now + WARNING_INTERVAL)) {
			EngineLog.logger.atWarn()
				.addKeyValue("lock.key", key.id())
				.log("Lock '{}' is overloaded: callers give up, the store is slow, or more than {} callers wait here."
						+ " Callers of different instances can overtake each other. If the order matters, limit the"
						+ " concurrent calls, and set waitTime above the time that the whole queue needs. This warning"
						+ " is logged once per minute for each lock name.", key.toDisplayString(), AskSchedule.PLACES);
		}
	}

	private static int slot(GateId id) {
		return Math.floorMod(id.keyId().hashCode() + id.kind().ordinal(), SLOTS);
	}

	private record Entry(StoreGates store, GateId id, Overload overload) {
	}

}
