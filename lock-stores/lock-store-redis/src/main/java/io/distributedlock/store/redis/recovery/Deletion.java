package io.distributedlock.store.redis.recovery;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;

/**
 * A command that has deleted a record which other instances may remember. Each kind
 * identifies that record, so repeating the command does not delete a later one.
 */
public sealed interface Deletion {

	LockKey key();

	/**
	 * The release of a detached lock.
	 *
	 * @param key the lock
	 * @param attempt its holder
	 */
	record Release(LockKey key, AttemptId attempt) implements Deletion {
	}

	/**
	 * A forced release.
	 *
	 * @param key the lock
	 * @param token the fencing token of its holder
	 */
	record ForcedRelease(LockKey key, long token) implements Deletion {
	}

	/**
	 * The clearing of a kept key.
	 *
	 * @param key the lock
	 * @param period the period that a lookup has reported
	 */
	record Clearing(LockKey key, String period) implements Deletion {
	}

}
