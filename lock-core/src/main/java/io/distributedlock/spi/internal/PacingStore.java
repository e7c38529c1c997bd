package io.distributedlock.spi.internal;

import io.distributedlock.spi.AttemptId;

/**
 * A store whose queue entries live longer if they are far from the head of their queue,
 * so that a long queue needs fewer re-checks. A notification is still followed by a
 * command immediately.
 */
public interface PacingStore {

	/**
	 * Returns the nanoseconds by which the latest command of an attempt has made its
	 * queue entry outlive the usual ttl. The next re-check can be that much later.
	 */
	long extraEntryNanos(AttemptId attempt);

}
