package io.distributedlock;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

import io.distributedlock.hook.EngineLease;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

/**
 * Applies a {@link LockTenantResolver} to requests, and finds the leases of tenants by
 * the keys that the application wrote.
 * <p>
 * A request is scoped once, by the first layer that receives it, because only that layer
 * knows the caller. The layers below it compare and store the key like any other key.
 */
final class TenantKeys {

	private TenantKeys() {
	}

	/**
	 * Scopes a request to the tenant of the calling thread.
	 * @throws IllegalStateException if a tenant is required and there is none
	 */
	static LockRequest scope(@Nullable LockTenantResolver resolver, LockRequest request) {
		return (resolver == null || request.isScopedBy(resolver)) ? request
				: scope(resolver, List.of(request), resolver::currentTenant).get(0);
	}

	/**
	 * Scopes requests to a tenant, or leaves them unchanged if there is no resolver.
	 * @param source supplies the tenant, and is called at most once
	 * @throws IllegalStateException if a tenant is required and there is none
	 */
	static List<LockRequest> scope(@Nullable LockTenantResolver resolver, Collection<LockRequest> requests,
			Supplier<@Nullable String> source) {
		if (resolver == null) {
			return List.copyOf(requests);
		}
		List<LockRequest> scoped = new ArrayList<>(requests.size());
		String tenant = null;
		for (LockRequest request : requests) {
			LockKey key = request.key();
			if (request.isScopedBy(resolver)) {
				scoped.add(request);
			}
			else if (needsTenant(resolver, request)) {
				tenant = (tenant != null) ? tenant : require(source, key);
				scoped.add(request.scoped(key.scoped(tenant), resolver));
			}
			else {
				// A global name is one lock, even for a request that specifies a tenant.
				boolean global = key.isScoped() && resolver.isGlobal(key.name());
				scoped.add(request.scoped((global ? key.withoutTenant() : key).escaped(), resolver));
			}
		}
		return scoped;
	}

	/**
	 * Returns whether the tenant of a request must come from the resolver.
	 * @return {@code false} if the request is global or already has a tenant
	 */
	static boolean needsTenant(LockTenantResolver resolver, LockRequest request) {
		return !request.isGlobal() && !request.key().isScoped() && !resolver.isGlobal(request.key().name());
	}

	private static String require(Supplier<@Nullable String> source, LockKey key) {
		String tenant;
		try {
			tenant = source.get();
		}
		catch (RuntimeException ex) {
			throw noTenant(key, "failed", ex);
		}
		if (tenant == null || tenant.isBlank()) {
			throw noTenant(key, (tenant != null) ? "returned a blank tenant" : "returned no tenant", null);
		}
		return tenant;
	}

	private static IllegalStateException noTenant(LockKey key, String outcome, @Nullable Throwable cause) {
		return new IllegalStateException("Lock '" + key.toDisplayString() + "' requires a tenant, but the"
				+ " LockTenantResolver " + outcome + " on thread '" + Printable.of(Thread.currentThread().getName())
				+ "'. Set the tenant before the call. To pass it to @Async methods and to methods that return a"
				+ " future, declare a TaskDecorator bean that copies it. To read it from the Reactor context,"
				+ " implement ReactiveLockTenantResolver. If all tenants share this lock, as for a scheduled job,"
				+ " use @DistributedLock(global = true) or LockRequest.asGlobal().", cause);
	}

	/**
	 * Scopes a request that looks up or unlocks a lease. Unlike an acquisition, this does
	 * not require a tenant: without one, the leases of the owner determine it.
	 * @return a request for the key that is used in the store, or {@code null} if there
	 * is neither a tenant nor a matching lease
	 */
	static @Nullable LockRequest scopeLookup(@Nullable LockTenantResolver resolver, LockRequest request) {
		if (resolver == null || !needsTenant(resolver, request)) {
			return scope(resolver, request);
		}
		String tenant = tenantOrNull(resolver);
		if (tenant != null) {
			return request.scoped(request.key().scoped(tenant), resolver);
		}
		LockOwner owner = (request.owner() != null) ? request.owner() : LockContext.owner();
		List<Lease> leases = new ArrayList<>(owner.leasesInScope(null));
		leases.addAll(owner.keptInCall());
		LockKey held = find(request.key(), leases);
		return (held != null) ? request.scoped(held, resolver) : null;
	}

	/**
	 * Returns the scoped key that the running code means by a key. Leases of another
	 * tenant than that of the calling thread are ignored. If the thread has no tenant, as
	 * in a reactive operator, the leases of any tenant match.
	 * @return the key of one of the leases, or {@code null} if no scoped key matches
	 */
	static @Nullable LockKey find(LockKey key, List<Lease> leases) {
		return only(key, scopedFrom(key, leases, TenantKeys::isOfCurrentTenant));
	}

	/**
	 * Returns whether a lease has exactly this key. An unscoped key does not match a
	 * scoped one that it only imitates.
	 */
	static boolean isExact(LockKey key, Lease lease) {
		return lease.key().equals(key) && lease.key().isScoped() == key.isScoped();
	}

	/**
	 * Returns the key of the innermost lease that has exactly this key or its scoped
	 * form.
	 * @param leases the leases, outermost first
	 * @return the scoped key, or else the given one
	 */
	static LockKey innermost(LockKey key, List<Lease> leases) {
		int start = leases.size();
		while (start > 0 && !isExact(key, leases.get(start - 1))) {
			start--;
		}
		LockKey scoped = find(key, leases.subList(start, leases.size()));
		return (scoped != null) ? scoped : key;
	}

	/**
	 * Returns the distinct keys of the selected leases that result from scoping a key.
	 */
	static List<LockKey> scopedFrom(LockKey key, List<Lease> leases, Predicate<Lease> selected) {
		return key.isScoped() ? List.of()
				: leases.stream()
					.filter((lease) -> lease.key().isScoped() && lease.key().withoutTenant().equals(key))
					.filter(selected)
					.map(Lease::key)
					.distinct()
					.toList();
	}

	static @Nullable LockKey only(LockKey key, List<LockKey> scoped) {
		if (scoped.size() > 1) {
			throw new IllegalStateException("Lock '" + key.toDisplayString() + "' is held for several tenants: "
					+ scoped.stream().map(LockKey::toDisplayString).toList()
					+ ". Select one with LockKey.forTenant(...) or LockRequest.forTenant(...).");
		}
		return scoped.isEmpty() ? null : scoped.get(0);
	}

	private static boolean isOfCurrentTenant(Lease lease) {
		LockKey key = lease.key();
		LockTenantResolver resolver = (lease instanceof EngineLease own) ? own.tenantResolver() : null;
		String current = (resolver != null && key.tenant() != null) ? tenantOrNull(resolver) : null;
		return current == null || current.equals(key.tenant());
	}

	private static @Nullable String tenantOrNull(LockTenantResolver resolver) {
		try {
			String tenant = resolver.currentTenant();
			return (tenant != null && !tenant.isBlank()) ? tenant : null;
		}
		catch (RuntimeException ex) {
			// Many resolvers throw outside a request, and that must not prevent unlock().
			return null;
		}
	}

}
