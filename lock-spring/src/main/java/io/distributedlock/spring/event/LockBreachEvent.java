package io.distributedlock.spring.event;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import io.distributedlock.LockKey;

/**
 * What was found out about a lock that was lost while its holder worked. Published on a
 * thread of the library, after the {@link LockLostEvent}, once the store has been asked.
 *
 * @param key which lock
 * @param store name of the store
 * @param fencingToken token of the lost lease
 * @param owner the thread or the owner that held it
 * @param noticedAt when the loss was noticed
 * @param cause why it was lost
 * @param explanation the evidence for the cause, and what to do
 * @param otherHolders the instances that were seen to have the lock while the work still
 * ran. One that came and went between two questions to the store is not among them
 * @param overlap for how long, at least, the work ran beside theirs
 * @param running whether the work still ran when this was found out
 */
public record LockBreachEvent(LockKey key, String store, long fencingToken, String owner, Instant noticedAt,
		Cause cause, String explanation, List<String> otherHolders, Duration overlap, boolean running) {

	/**
	 * Why a lock was lost.
	 */
	public enum Cause {

		/** The server was started again without it. */
		RESTART,

		/** Another server, which did not have it, took the place of the one that had. */
		FAILOVER,

		/** The server dropped keys since its memory was full. */
		EVICTION,

		/** The server was told to delete all keys. */
		FLUSH,

		/** The server shows no other cause, so its record was deleted. */
		DELETED,

		/** It was not renewed in time. */
		EXPIRED,

		/** It was held for longer than its max-hold. */
		MAX_HOLD,

		/** An operator released it by force. */
		FORCE_RELEASED,

		/** The store forgot it and does not tell why. */
		UNKNOWN

	}

}
