package io.distributedlock.hook;

import io.distributedlock.Lease;
import org.jspecify.annotations.Nullable;

/**
 * A lease that can be released without its {@code minHold} if no code ran under it.
 */
public interface CancellableMinHold {

	/** Must precede the release. The periods of other leases of the lock remain. */
	void cancelMinHold();

	/** Cancels the {@code minHold} of a lease, unless another template has created it. */
	static void cancel(@Nullable Lease unused) {
		if (unused instanceof CancellableMinHold lease) {
			lease.cancelMinHold();
		}
	}

}
