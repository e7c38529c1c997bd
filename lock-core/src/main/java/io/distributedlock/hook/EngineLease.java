package io.distributedlock.hook;

import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.Lease;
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

	/** Records that the next commit must not precede the storage of {@code keepFor}. */
	void requirePeriod();

	/**
	 * Returns whether the lease is held, but its record could expire before the end of
	 * its {@linkplain #requirePeriod() required period}. Sends no command.
	 */
	boolean lacksPeriod();

	/**
	 * Makes the records of leases last until the end of their periods. A release without
	 * {@link Lease#keep()} still frees the keys.
	 * @param leases leases of any engine, including this one
	 * @return completes when none lacks its period, or exceptionally after one ttl
	 */
	CompletableFuture<?> storePeriods(List<EngineLease> leases);

	/**
	 * Records that a commit has passed its checks, so a stored period outlasts a loss.
	 */
	void beginCommit();

	/** Returns whether transactions can occupy all connections that the store may use. */
	boolean lacksReserve();

}
