package io.distributedlock.hook;

import java.util.concurrent.CompletableFuture;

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

	/**
	 * Returns whether the lease is held, but its store has not confirmed it recently
	 * enough for a commit. Sends no command.
	 */
	boolean needsConfirmation();

	/**
	 * Requests a confirmation from the store.
	 * @return completes when no confirmation is needed, or exceptionally after one ttl
	 */
	CompletableFuture<?> confirm();

}
