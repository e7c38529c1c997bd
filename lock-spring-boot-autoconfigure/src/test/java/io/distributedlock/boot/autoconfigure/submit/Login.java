package io.distributedlock.boot.autoconfigure.submit;

import java.security.Principal;
import java.util.AbstractList;
import java.util.Collection;
import java.util.List;
import java.util.function.BiFunction;

import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;

/**
 * The kinds of principals. Each is created for every request from the user's id and
 * current balance, as with stateless authentication.
 */
enum Login {

	USER_NAME((id, balance) -> "user-" + id),

	USER_ID((id, balance) -> id),

	SPRING_USER((id, balance) -> User.withUsername("user-" + id).password("x").roles("LEVEL_" + balance).build()),

	USER_DETAILS_WITH_ENTITY((id, balance) -> new SignedIn(id, List.of(balance))),

	USER_DETAILS_WITH_LAZY_COLLECTION((id, balance) -> new SignedIn(id, new Lazy())),

	JAVA_PRINCIPAL(JavaPrincipal::new),

	AUTHENTICATED_PRINCIPAL(OAuthUser::new),

	RECORD_WITH_ID((id, balance) -> new Customer(id, "Ann", balance)),

	BEAN_WITH_USER_ID(LoginUser::new),

	RECORD_WITH_USERNAME_AND_LAZY_COLLECTION((id, balance) -> new Subscriber("user-" + id, new Lazy())),

	/** Identified by a {@code LockUserResolver}. */
	RESOLVED(Opaque::new);

	private final BiFunction<Long, Integer, Object> principal;

	Login(BiFunction<Long, Integer, Object> principal) {
		this.principal = principal;
	}

	Object principal(long id, int balance) {
		return this.principal.apply(id, balance);
	}

	record SignedIn(long number, List<?> details) implements UserDetails {

		@Override
		public String getUsername() {
			return "user-" + this.number;
		}

		@Override
		public String getPassword() {
			return "x";
		}

		@Override
		public Collection<GrantedAuthority> getAuthorities() {
			return List.of();
		}

	}

	record JavaPrincipal(long number, int balance) implements Principal {

		@Override
		public String getName() {
			return "user-" + this.number;
		}

	}

	record OAuthUser(long number, int balance) implements AuthenticatedPrincipal {

		@Override
		public String getName() {
			return "user-" + this.number;
		}

	}

	record Customer(long id, String name, int balance) {
	}

	record Subscriber(String username, List<?> addresses) {

		// Spring MVC calls this method after each request.
		@Override
		public String toString() {
			return this.username;
		}

	}

	record Opaque(long number, int balance) {
	}

	static class LoginUser {

		private final long userId;

		private final int balance;

		LoginUser(long userId, int balance) {
			this.userId = userId;
			this.balance = balance;
		}

		public long getUserId() {
			return this.userId;
		}

		@Override
		public String toString() {
			return "LoginUser(" + this.userId + ", " + this.balance + ")";
		}

	}

	/**
	 * Fails like a lazy collection outside of its session.
	 */
	static class Lazy extends AbstractList<String> {

		@Override
		public String get(int index) {
			throw new IllegalStateException("No session");
		}

		@Override
		public int size() {
			throw new IllegalStateException("No session");
		}

	}

}
