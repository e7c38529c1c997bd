package io.distributedlock.spring.expression;

import java.lang.reflect.Method;
import java.security.Principal;
import java.util.Arrays;
import java.util.Optional;

import io.distributedlock.spring.key.LockUserResolver;
import org.jspecify.annotations.Nullable;

import org.springframework.expression.EvaluationException;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Finds the user of a call. Spring Security and the Servlet API are optional, so they are
 * called by reflection.
 */
final class CurrentUser {

	static final String SECURITY = "org.springframework.security.core.context.SecurityContextHolder";

	static final String REQUESTS = "org.springframework.web.context.request.RequestContextHolder";

	private static final @Nullable Method SECURITY_CONTEXT = find(SECURITY, "getContext");

	private static final @Nullable Method REQUEST_ATTRIBUTES = find(REQUESTS, "getRequestAttributes");

	private CurrentUser() {
	}

	private static @Nullable Method find(String type, String method) {
		ClassLoader loader = CurrentUser.class.getClassLoader();
		return ClassUtils.isPresent(type, loader)
				? ReflectionUtils.findMethod(ClassUtils.resolveClassName(type, loader), method) : null;
	}

	/**
	 * Returns the id of the user.
	 * @throws EvaluationException if there is none
	 */
	static String of(KeyBeans beans, @Nullable Object[] arguments) {
		Optional<LockUserResolver> resolver = beans.userResolver();
		if (resolver.isPresent()) {
			return Optional.ofNullable(resolver.get().currentUser())
				.filter(StringUtils::hasText)
				.orElseThrow(
						() -> new EvaluationException("The LockUserResolver returned no user, and callers without a"
								+ " user must not share a lock. Require a login for this method, or"
								+ " return an id for anonymous callers, such as their session id."));
		}
		return name(call(invoke(SECURITY_CONTEXT), "getAuthentication"))
			.or(() -> name(call(call(invoke(REQUEST_ATTRIBUTES), "getRequest"), "getUserPrincipal")))
			.or(() -> Arrays.stream(arguments).flatMap((argument) -> name(argument).stream()).findFirst())
			.orElseThrow(() -> new EvaluationException("There is no authenticated user, and callers without a user"
					+ " must not share a lock. Require a login for this method. If the user is not bound to the"
					+ " thread, as in WebFlux, add a java.security.Principal parameter. If the application has its"
					+ " own login, declare a LockUserResolver bean."));
	}

	private static Optional<String> name(@Nullable Object candidate) {
		if (!(candidate instanceof Principal principal)
				|| RequestDigest.isA(principal.getClass(),
						"org.springframework.security.authentication.AnonymousAuthenticationToken"::equals)
				|| Boolean.FALSE.equals(call(principal, "isAuthenticated"))) {
			return Optional.empty();
		}
		Optional<String> name = Optional.ofNullable(principal.getName()).filter(StringUtils::hasText);
		// Spring Security falls back on the toString() of a custom principal.
		if (name.isPresent() && UnstableText.findIdentity(principal, name.get()) != null) {
			throw new EvaluationException("The name of the authenticated user contains an identity hash code, so"
					+ " each request would get a different lock. Declare a LockUserResolver bean that returns the id"
					+ " of the user.");
		}
		if (name.isPresent() && UnstableText.containsDefaultText(principal, name.get())) {
			throw new EvaluationException("The name of the authenticated user consists of a class name and a hash code,"
					+ " so different users could share a lock. Declare a LockUserResolver bean that returns the id of"
					+ " the user.");
		}
		return name;
	}

	private static @Nullable Object invoke(@Nullable Method method) {
		return (method != null) ? ReflectionUtils.invokeMethod(method, null) : null;
	}

	/**
	 * Calls a public method without parameters.
	 * @return the result, or null if there is no target or no such method
	 */
	static @Nullable Object call(@Nullable Object target, String name) {
		Method method = (target != null) ? ClassUtils.getMethodIfAvailable(target.getClass(), name, new Class<?>[0])
				: null;
		if (target == null || method == null) {
			return null;
		}
		Method accessible = ClassUtils.getInterfaceMethodIfPossible(method, target.getClass());
		ReflectionUtils.makeAccessible(accessible);
		return ReflectionUtils.invokeMethod(accessible, target);
	}

}
