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
		Entry entry = find(key);
		if (entry == null || !entry.add(now - waited, now)) {
			this.entries.set(slot(key), new Entry(key.id(), now));
		}
	}

	@Nullable Entry find(LockKey key) {
		Entry entry = this.entries.get(slot(key));
		return (entry != null && entry.keyId.equals(key.id())) ? entry : null;
	}

	private static int slot(LockKey key) {
		return Math.floorMod(key.id().hashCode(), SLOTS);
	}

	/**
	 * A lock that is acquired first stays unused while the other locks are requested. The
	 * timeouts that this causes do not count, or the overload would sustain itself.
	 */
	static final class Entry {

		private static final int MAX_BALANCE = 8;

		private static final int MIN_BALANCE = -1024;

		/** Up to this multiple of the shortest unused time, a difference is jitter. */
		private static final double UNDELAYED = 1.15;

		private final String keyId;

		private long latest;

		private long overlapAt = -PERIOD;

		/** The timeouts, less a call and its retry for each unused hold time. */
		private double balance;

		private long averageHold;

		private long shortestUnused = Long.MAX_VALUE;

		Entry(String keyId, long now) {
			this.keyId = keyId;
			this.latest = now;
		}

		/** Returns false if the timeout is unrelated to the earlier ones. */
		synchronized boolean add(long enteredAt, long now) {
			long gap = enteredAt - this.latest;
			// One caller that retries is no overload.
			this.overlapAt = (gap < 0) ? now : this.overlapAt;
			this.balance = Math.min(this.balance + 1, MAX_BALANCE);
			this.latest = now;
			return gap < PERIOD;
		}

		synchronized boolean isOverloaded(long now) {
			return now - this.overlapAt < PERIOD && this.balance > 0;
		}

		synchronized void served(long unused, long held) {
			this.averageHold = (this.averageHold > 0) ? (7 * this.averageHold + held) / 8 : held;
			// Longer times come from a congested store, which the usual order would slow.
			this.shortestUnused = Math.min(this.shortestUnused, unused);
			double calls = Math.min(unused, 2.0 * this.shortestUnused) / Math.max(1, this.averageHold);
			// A store that replies without delay gains little from fewer commands.
			calls += (unused < UNDELAYED * this.shortestUnused) ? 2 : 0;
			this.balance = Math.max(this.balance - 2 * calls, MIN_BALANCE);
		}

	}

}
