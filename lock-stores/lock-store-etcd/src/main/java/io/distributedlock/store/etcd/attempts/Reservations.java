package io.distributedlock.store.etcd.attempts;

import java.time.Duration;

import io.distributedlock.store.etcd.client.RecentEntries;

/**
 * Reservations, and windows that have no margin, and since when this JVM has seen them.
 * One that did not change while its time passed on this JVM's own monotonic clock may be
 * taken away, if who should do that does not: no clocks of two hosts are ever compared.
 * If an entry is evicted, its time starts again, so nothing ends early.
 */
public final class Reservations {

	private static final int CAPACITY = 16_384;

	private final RecentEntries<String, Seen> seen = new RecentEntries<>(CAPACITY);

	/**
	 * Notes a reservation or a cooling that an answer has shown.
	 * @param time how long it lasts, by its record
	 * @return how long it lasts from now, zero or less if it may be taken away
	 */
	public long left(String keyId, long revision, Duration time) {
		long now = System.nanoTime();
		Seen first = this.seen.merge(keyId, new Seen(revision, now, time.toNanos()),
				(before, current) -> (before.revision == revision) ? before : current);
		return first.at + first.time - now;
	}

	public void forget(String keyId) {
		this.seen.remove(keyId);
	}

	private record Seen(long revision, long at, long time) {
	}

}
