package io.distributedlock.spi.internal;

import io.distributedlock.LockKey;

/** A store that resends acquisitions, so that a copy can be executed after the reply. */
public interface ResendingStore {

	/** Returns how long such a copy can still acquire the lock, or 0 if none can. */
	long pendingCopyNanos(LockKey key);

}
