package io.distributedlock.spring.key;

import org.jspecify.annotations.Nullable;

/**
 * A bean that identifies the current user for double-submit protection
 * ({@code keyGenerator = DistributedLock.USER_AND_ARGUMENTS}). It replaces the default
 * lookup, which uses Spring Security, the servlet request and {@code Principal}
 * arguments. A {@code Principal} parameter then no longer distinguishes users, so the id
 * must be unique.
 */
@FunctionalInterface
public interface LockUserResolver {

	/**
	 * Returns the id of the current user.
	 * @return the id, or null if there is no user, in which case the call is rejected
	 */
	@Nullable String currentUser();

}
