package io.distributedlock;

import java.util.Optional;

import org.jspecify.annotations.Nullable;

/**
 * Exclusive locks that belong to a token instead of a thread or an instance. Any instance
 * can renew, check or release such a lock with the token. It is not renewed
 * automatically, survives a restart, and expires after its ttl. It excludes the callers
 * of {@link LockTemplate} and of annotated methods with the same name and key.
 * <p>
 * Pass an equal request to all methods, because it determines the key, the tenant and the
 * store. All methods block until the store replies or the command times out, and throw
 * {@link IllegalArgumentException} if the store does not support detached locks.
 * Implementations are thread-safe.
 */
public interface DetachedLocks {

	/**
	 * Acquires a lock if it is free. Does not wait for another holder, and is not
	 * reentrant. Of the configured settings, only the ttl and the store apply.
	 * <p>
	 * If the call fails although the store has created the lock, this instance removes
	 * the lock, unless it stops first. If Jedis resends the command after a lost
	 * connection, a successful call returns after the command timeout or half the ttl,
	 * whichever is shorter.
	 * @param request the lock
	 * @return the lock with a new token
	 * @throws LockNotAcquiredException if the lock is in use, or this instance is
	 * shutting down
	 * @throws LockStoreException if the store is unavailable
	 * @throws IllegalArgumentException if the lock is a semaphore, or the request
	 * specifies something that a detached lock cannot do, such as a wait time
	 */
	DetachedLock acquire(LockRequest request);

	/**
	 * Restarts the ttl with which the lock was acquired. Never revives an expired lock.
	 * @param request the lock; its ttl is not used
	 * @param token the token, which may be untrusted input
	 * @return the renewed lock, or empty if the token does not hold it
	 * @throws LockStoreException if the outcome is unknown; the call can be repeated
	 */
	Optional<DetachedLock> renew(LockRequest request, @Nullable String token);

	/**
	 * Queries the store for whether a token holds a lock, without changing the lock.
	 * <p>
	 * Repeat a failed renewal instead of checking it. This method does not wait for
	 * replicas, so it can show a renewal that a failover would undo.
	 * @param request the lock
	 * @param token the token, which may be untrusted input
	 * @return the lock, or empty if the token does not hold it
	 * @throws LockStoreException if the state is unknown; the call can be repeated
	 */
	Optional<DetachedLock> check(LockRequest request, @Nullable String token);

	/**
	 * Releases a lock and wakes its waiting callers.
	 * <p>
	 * A crash or failover of the store can undo a release. The token then holds the lock
	 * again until it expires.
	 * @param request the lock
	 * @param token the token, which may be untrusted input
	 * @return false if the token does not hold the lock, as in a repeated release.
	 * Concurrent releases with the same token can all return true
	 * @throws LockStoreException if the outcome is unknown; the call can be repeated
	 */
	boolean release(LockRequest request, @Nullable String token);

}
