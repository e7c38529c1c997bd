package io.distributedlock.boot.autoconfigure.monitoring;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockOwner;
import io.distributedlock.hook.Internals;

/**
 * What is the same in all reports about one hold, though they may come with different
 * leases. Readers share their token, and leases of this instance only have none, so the
 * owner belongs to it.
 *
 * @param key which lock
 * @param store name of the store
 * @param token its fencing token, zero if it has none
 * @param owner who holds it
 */
public record LeaseId(LockKey key, String store, long token, LockOwner owner) {

	public static LeaseId of(Lease lease) {
		return new LeaseId(Internals.ACCESS.compact(lease.key()), lease.store(), tokenOf(lease), lease.owner());
	}

	public static long tokenOf(Lease lease) {
		return lease.isDegraded() ? 0 : lease.fencingToken();
	}

}
