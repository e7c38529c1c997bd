package io.distributedlock.spring.key;

import org.jspecify.annotations.Nullable;

/**
 * A bean that identifies the current user for double-submit protection
 * ({@code keyGenerator = DistributedLock.USER_AND_ARGUMENTS}). It replaces the default
 * lookup, which uses Spring Security, the servlet request and {@code Principal}
 * arguments. A {@code Principal} parameter then no longer distinguishes users, so the id
 * must be unique.
 * <p>
 * The default lookup identifies a user by name. If an {@code Authentication} has no name
 * other than the text of a custom principal, the lookup uses the principal's public
 * properties {@code userId}, {@code id}, {@code username} and {@code userName}, with
 * {@code tenantId} and {@code userType}, or else its {@code toString()}.
 * <p>
 * In WebFlux, the user is not bound to the resolver's thread. Pass an
 * {@code Authentication} whose {@code getName()} returns the id instead.
 */
@FunctionalInterface
public interface LockUserResolver {

	/**
	 * Returns the id of the current user.
	 * @return the id, or null if there is no user, in which case the call is rejected
	 */
	@Nullable String currentUser();

}
