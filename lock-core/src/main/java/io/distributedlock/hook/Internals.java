package io.distributedlock.hook;

import java.lang.reflect.Constructor;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTenantResolver;
import io.distributedlock.text.KeyForm;
import org.jspecify.annotations.Nullable;

/**
 * Gives the library's other packages access to the package-private methods of
 * {@link LockOwner}, {@link LockKey}, {@link LockRequest}, {@link LockContext} and
 * {@code TenantKeys}. Each method is described by the one with the same name there.
 */
public interface Internals {

	/** The only instance. */
	Internals ACCESS = create();

	// A public factory in the API package would expose these methods again.
	private static Internals create() {
		try {
			Constructor<?> constructor = Class.forName("io.distributedlock.InternalAccess").getDeclaredConstructor();
			constructor.setAccessible(true);
			return (Internals) constructor.newInstance();
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalStateException("The classes of lock-core are incomplete."
					+ " Exclude that artifact from tools that remove unused classes.", ex);
		}
	}

	LockOwner forCall(LockOwner owner, String description);

	LockOwner forTask(LockOwner owner);

	LockOwner forBody(LockOwner owner);

	boolean hasLeftThread(LockOwner owner);

	boolean isPassedOn(LockOwner owner, Lease lease);

	boolean holdsOutsideCall(LockOwner owner, Lease lease);

	void opened(LockOwner owner, Lease lease, boolean work);

	void grouped(LockOwner owner, List<? extends Lease> together);

	void callReturned(LockOwner owner, Lease lease);

	void kept(LockOwner owner, Lease lease);

	List<Lease> keptInCall(LockOwner owner);

	void lost(LockOwner owner, Lease lease);

	void engineClosed(LockOwner owner, Lease lease);

	void closed(LockOwner owner, Lease lease);

	LockKey compact(LockKey key);

	LockKey hashed(String name, String id);

	@Nullable KeyForm form(LockKey key);

	LockRequest asDeclared(LockRequest request);

	boolean isDeclared(LockRequest request);

	LockRequest asManaged(LockRequest request);

	boolean isManaged(LockRequest request);

	LockContext.Scope resume(LockOwner owner);

	LockContext.Scope beginRequest();

	LockRequest scope(@Nullable LockTenantResolver resolver, LockRequest request);

	List<LockRequest> scope(@Nullable LockTenantResolver resolver, Collection<LockRequest> requests);

	List<LockRequest> scope(@Nullable LockTenantResolver resolver, Collection<LockRequest> requests,
			Supplier<@Nullable String> source);

	@Nullable LockRequest scopeLookup(@Nullable LockTenantResolver resolver, LockRequest request);

	boolean needsTenant(LockTenantResolver resolver, LockRequest request);

}
