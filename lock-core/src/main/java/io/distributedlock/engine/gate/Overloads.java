package io.distributedlock.engine.gate;

import java.util.concurrent.atomic.AtomicReferenceArray;

import org.jspecify.annotations.Nullable;

/**
 * Retains the {@link Overload} of a key for its next gate, because in a large fleet an
 * instance often has no caller for a moment. Keys that share a slot replace each other.
 */
public final class Overloads {

	private static final int SLOTS = 1024;

	private final AtomicReferenceArray<@Nullable Entry> entries = new AtomicReferenceArray<>(SLOTS);

	Overload of(StoreGates store, GateId id) {
		Entry entry = this.entries.get(slot(id));
		return (entry != null && entry.store() == store && entry.id().equals(id)) ? entry.overload() : new Overload();
	}

	void retain(StoreGates store, GateId id, Overload overload) {
		this.entries.set(slot(id), new Entry(store, id, overload));
	}

	private static int slot(GateId id) {
		return Math.floorMod(id.keyId().hashCode() + id.kind().ordinal(), SLOTS);
	}

	private record Entry(StoreGates store, GateId id, Overload overload) {
	}

}
