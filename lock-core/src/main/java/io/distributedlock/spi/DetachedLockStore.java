package io.distributedlock.spi;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;

/**
 * A store that supports {@link io.distributedlock.DetachedLocks}. It guarantees that an
 * exclusive lock lasts for its ttl even if the acquiring client is closed or crashes, and
 * that any client can renew and release the lock with its attempt id.
 */
public interface DetachedLockStore extends LockStore {

	/**
	 * Reads an exclusive lock of an attempt, without changing it.
	 * @param key the lock
	 * @param holder the attempt, which may come from another client
	 * @param timeout the time after which the command fails without a reply
	 * @return the lock, or empty unless that attempt holds it
	 */
	CompletionStage<Optional<StoredLock>> inspect(LockKey key, AttemptId holder, Duration timeout);

	/**
	 * Discards what this client keeps in memory for an acquired lock, because another
	 * client may release it. The lock remains held.
	 * @param holder the attempt that has acquired a detached lock
	 */
	default void detach(AttemptId holder) {
	}

	/**
	 * Releases a detached lock, which any client may have acquired. Its attempt never
	 * acquires a lock again.
	 * @param command the release
	 * @return the same reply as {@link #release}
	 */
	default CompletionStage<ReleaseReply> releaseDetached(ReleaseCommand command) {
		return release(command);
	}

}
