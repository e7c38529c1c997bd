package io.distributedlock.engine.gate;

import java.util.ArrayList;
import java.util.List;

import io.distributedlock.LockOwner;
import org.jspecify.annotations.Nullable;

/**
 * The additional state of a {@link Hold} that has been re-entered. Guarded by the gate's
 * mutex.
 */
final class NestedLeases {

	/** The open nested leases, outermost first. */
	final List<NestedLease> open = new ArrayList<>(1);

	/** The closed lease whose keep period ends last, or null if none was kept. */
	@Nullable NestedLease kept;

	/**
	 * The owner of the outermost open lease, or null while the first lease of the hold is
	 * open. Read without the mutex.
	 */
	volatile @Nullable LockOwner successor;

	/**
	 * Removes a lease.
	 * @return false if it was closed before
	 */
	boolean close(NestedLease lease) {
		if (lease.isKept() && (this.kept == null || lease.keepEnd > this.kept.keepEnd)) {
			this.kept = lease;
		}
		return this.open.remove(lease);
	}

}
