package io.distributedlock;

import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;

import io.distributedlock.hook.Internals;
import io.distributedlock.text.KeyForm;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Internals}, which finds this class by its name.
 */
final class InternalAccess implements Internals {

	@Override
	public LockOwner forCall(LockOwner owner, String description) {
		return owner.forCall(description);
	}

	@Override
	public LockOwner forTask(LockOwner owner) {
		return owner.forTask();
	}

	@Override
	public LockOwner forBody(LockOwner owner) {
		return owner.forBody();
	}

	@Override
	public boolean hasLeftThread(LockOwner owner) {
		return owner.hasLeftThread();
	}

	@Override
	public boolean isPassedOn(LockOwner owner, Lease lease) {
		return owner.isPassedOn(lease);
	}

	@Override
	public boolean holdsOutsideCall(LockOwner owner, Lease lease) {
		return owner.holdsOutsideCall(lease);
	}

	@Override
	public void opened(LockOwner owner, Lease lease, boolean work) {
		owner.opened(lease, work);
	}

	@Override
	public void grouped(LockOwner owner, List<? extends Lease> together) {
		owner.grouped(together);
	}

	@Override
	public void callReturned(LockOwner owner, Lease lease) {
		owner.callReturned(lease);
	}

	@Override
	public void kept(LockOwner owner, Lease lease) {
		owner.kept(lease);
	}

	@Override
	public List<Lease> keptInCall(LockOwner owner) {
		return owner.keptInCall();
	}

	@Override
	public void lost(LockOwner owner, Lease lease) {
		owner.lost(lease);
	}

	@Override
	public void engineClosed(LockOwner owner, Lease lease) {
		owner.engineClosed(lease);
	}

	@Override
	public void closed(LockOwner owner, Lease lease) {
		owner.closed(lease);
	}

	@Override
	public LockKey compact(LockKey key) {
		return key.compact();
	}

	@Override
	public LockKey hashed(String name, String id) {
		return LockKey.hashed(name, id);
	}

	@Override
	public @Nullable KeyForm form(LockKey key) {
		return key.form();
	}

	@Override
	public LockRequest asDeclared(LockRequest request) {
		return request.asDeclared();
	}

	@Override
	public boolean isDeclared(LockRequest request) {
		return request.isDeclared();
	}

	@Override
	public LockRequest asManaged(LockRequest request) {
		return request.asManaged();
	}

	@Override
	public boolean isManaged(LockRequest request) {
		return request.isManaged();
	}

	@Override
	public LockContext.Scope resume(LockOwner owner) {
		return LockContext.resume(owner);
	}

	@Override
	public LockContext.Scope beginRequest() {
		return LockContext.beginRequest();
	}

	@Override
	public LockRequest scope(@Nullable LockTenantResolver resolver, LockRequest request) {
		return TenantKeys.scope(resolver, request);
	}

	@Override
	public List<LockRequest> scope(@Nullable LockTenantResolver resolver, Collection<LockRequest> requests) {
		return (resolver != null) ? TenantKeys.scope(resolver, requests, resolver::currentTenant)
				: List.copyOf(requests);
	}

	@Override
	public List<LockRequest> scope(@Nullable LockTenantResolver resolver, Collection<LockRequest> requests,
			Supplier<@Nullable String> source) {
		return TenantKeys.scope(resolver, requests, source);
	}

	@Override
	public @Nullable LockRequest scopeLookup(@Nullable LockTenantResolver resolver, LockRequest request) {
		return TenantKeys.scopeLookup(resolver, request);
	}

	@Override
	public boolean needsTenant(LockTenantResolver resolver, LockRequest request) {
		return TenantKeys.needsTenant(resolver, request);
	}

}
