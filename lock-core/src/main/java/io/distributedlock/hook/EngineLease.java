package io.distributedlock.hook;

import io.distributedlock.LockTenantResolver;
import org.jspecify.annotations.Nullable;

/**
 * Connects the owner of a lease to the engine that has created the lease.
 */
public interface EngineLease {

	/** Returns the resolver of the engine, or null if it has none. */
	@Nullable LockTenantResolver tenantResolver();

	/** Reports a missing {@code unlock()} within the rate limit of the engine. */
	void warnOfMissingUnlock();

}
