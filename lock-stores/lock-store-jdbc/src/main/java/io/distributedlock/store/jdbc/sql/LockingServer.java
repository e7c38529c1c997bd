package io.distributedlock.store.jdbc.sql;

import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

/**
 * Remembers the server on which the latest transaction locked its rows. A proxy can send
 * a snapshot to another server, which may be behind although it accepts writes.
 */
final class LockingServer {

	/** Single statements do not reveal that a proxy has selected another writer. */
	private static final long VALIDITY = TimeUnit.MINUTES.toNanos(1);

	private volatile Observation latest = new Observation(null, 0);

	void observe(@Nullable String server, long nanoTime) {
		this.latest = new Observation(server, nanoTime);
	}

	/**
	 * Returns whether a snapshot from a writable server is current.
	 * @param server {@code null} if all replicas of the database are read-only
	 */
	boolean isCurrent(@Nullable String server, long nanoTime) {
		Observation known = this.latest;
		return server == null || (server.equals(known.server()) && nanoTime - known.nanoTime() < VALIDITY);
	}

	private record Observation(@Nullable String server, long nanoTime) {
	}

}
