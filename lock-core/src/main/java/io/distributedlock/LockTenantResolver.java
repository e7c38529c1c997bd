package io.distributedlock;

import org.jspecify.annotations.Nullable;

/**
 * Supplies the tenant that every lock key is scoped to, so that two tenants with the same
 * key hold different locks. Declare one bean of this type, or pass it to the builder of
 * the engine:
 *
 * <pre>{@code
 * LockTenantResolver resolver = TenantContext::currentTenantId;
 * }</pre>
 *
 * A lock that needs a tenant and has none is rejected with an
 * {@link IllegalStateException}. Adding a resolver changes the keys in the store, so
 * instances with and without it share only their global locks.
 * <p>
 * Implementations must be thread-safe, and must neither block nor acquire locks.
 *
 * @see LockRequest#asGlobal()
 * @see LockRequest#forTenant(String)
 */
@FunctionalInterface
public interface LockTenantResolver {

	/**
	 * Returns the tenant of the calling thread. This method is called once for each
	 * acquisition, before the caller waits, and when code looks up a lease by its key. It
	 * is also called on each thread that an asynchronous call passes until its body runs.
	 * @return the tenant, or {@code null} if the thread has none
	 */
	@Nullable String currentTenant();

	/**
	 * Returns whether all tenants share the locks with a name. Such locks need no tenant.
	 * The result must be the same for every call and on every instance.
	 * @param lockName the name of a lock
	 * @return {@code false} by default
	 */
	default boolean isGlobal(String lockName) {
		return false;
	}

}
