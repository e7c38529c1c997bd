package io.distributedlock.spi.internal;

import java.util.concurrent.CompletionStage;

import io.distributedlock.spi.AttemptId;

/**
 * A store whose server can lose a held lock in a restart or failover, and then grants it
 * to no other caller for a moment. A recent confirmation therefore proves that the lock
 * has no other holder.
 */
public interface ConfirmingStore {

	/**
	 * Checks without a command whether no other server can have granted a lock.
	 * @param attempt the holder
	 * @return whether the latest confirmation is still valid
	 */
	boolean isConfirmed(AttemptId attempt);

	/**
	 * Requests a confirmation without blocking.
	 * @param attempt the holder
	 * @return completes within the command timeouts, even if the lock was not confirmed
	 */
	CompletionStage<?> requestConfirmation(AttemptId attempt);

}
