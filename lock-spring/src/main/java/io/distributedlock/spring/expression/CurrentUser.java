package io.distributedlock.spring.expression;

import java.lang.reflect.Method;
import java.security.Principal;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.ServerValues.Source;
import io.distributedlock.spring.key.LockUserResolver;
import io.distributedlock.text.KeyText;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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

	static final String AUTHENTICATION = "org.springframework.security.core.Authentication";

	static final List<String> IDS = List.of("userId", "id", "username", "userName");

	private static final String REMEDY = " Declare a LockUserResolver bean that returns the id of the user"
			+ " (in WebFlux, pass an Authentication whose getName() returns it).";

	private static final String FAIL_ON_WARNING = "distributed-lock.audit.fail-on-warning";

	// The text that records, Lombok and IDEs generate for an object ends with a bracket.
	private static final Pattern OBJECT_TEXT = Pattern.compile("(?s).*[)\\]}]");

	private static final Logger logger = LoggerFactory.getLogger(CurrentUser.class);

	private static final @Nullable Method SECURITY_CONTEXT = find(SECURITY, "getContext");

	private static final @Nullable Method REQUEST_ATTRIBUTES = find(REQUESTS, "getRequestAttributes");

	private static final String USER_DETAILS = "org.springframework.security.core.userdetails.UserDetails";

	// The principals whose name Spring Security knows.
	private static final Set<String> NAMED = Set.of(USER_DETAILS,
			"org.springframework.security.core.AuthenticatedPrincipal", Principal.class.getName());

	private final Set<Class<?>> warned = ConcurrentHashMap.newKeySet();

	private final ExpressionSite site;

	CurrentUser(ExpressionSite site) {
		this.site = site;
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
	String id(@Nullable Object[] arguments) {
		Optional<LockUserResolver> resolver = this.site.beans().userResolver();
		if (resolver.isPresent()) {
			return Optional.ofNullable(resolver.get().currentUser())
				.filter(StringUtils::hasText)
				.orElseThrow(
						() -> new EvaluationException("The LockUserResolver returned no user, and callers without a"
								+ " user must not share a lock. Require a login for this method, or"
								+ " return a constant such as \"anonymous\" if the arguments distinguish the callers."));
		}
		return users(arguments).map(this::name)
			.flatMap(Optional::stream)
			.findFirst()
			.orElseThrow(() -> new EvaluationException(users(arguments).findAny().isEmpty()
					? "There is no authenticated user, and callers without a user"
							+ " must not share a lock. Require a login for this method. If the user is not bound to the"
							+ " thread, as in WebFlux, add a java.security.Principal parameter. If the application has its"
							+ " own login, declare a LockUserResolver bean."
					: "The authenticated user has no name, as with a token without a subject." + REMEDY));
	}

	// The request is read lazily, because it may have ended before an asynchronous call.
	private static Stream<Principal> users(@Nullable Object[] arguments) {
		Stream<Object> bound = Stream
			.<Supplier<Optional<Object>>>of(
					() -> Optional.ofNullable(call(invoke(SECURITY_CONTEXT), "getAuthentication")),
					() -> Optional.ofNullable(call(call(invoke(REQUEST_ATTRIBUTES), "getRequest"), "getUserPrincipal")))
			.flatMap((source) -> source.get().stream());
		return Stream.concat(bound, Arrays.stream(arguments))
			.filter(Principal.class::isInstance)
			.map(Principal.class::cast)
			.filter(CurrentUser::isAuthenticated);
	}

	private static boolean isAuthenticated(Principal principal) {
		return !RequestDigest.isA(principal.getClass(),
				"org.springframework.security.authentication.AnonymousAuthenticationToken"::equals)
				&& !Boolean.FALSE.equals(call(principal, "isAuthenticated"));
	}

	private Optional<String> name(Principal principal) {
		Object custom = customPrincipal(principal);
		Optional<String> id = idOf(custom);
		if (custom != null && id.isPresent()) {
			if (!property(custom, "id").isEmpty()) {
				warn("identifies its user by the id", custom, "That may be the id of a token or session." + REMEDY);
			}
			return id;
		}
		Optional<String> name = Optional.ofNullable(principal.getName()).filter(StringUtils::hasText);
		if (name.isPresent() && UnstableText.findIdentity(principal, name.get()) != null) {
			throw new EvaluationException("The name of the authenticated user contains an identity hash code, so"
					+ " each request would get a different lock." + REMEDY);
		}
		if (name.isPresent() && UnstableText.containsDefaultText(principal, name.get())) {
			throw new EvaluationException("The name of the authenticated user consists of a class name and a hash code,"
					+ " so different users could share a lock." + REMEDY);
		}
		if (custom != null) {
			warn("identifies its user by the toString()", custom,
					"It has no property userId, id or username." + REMEDY);
		}
		else if (name.filter(OBJECT_TEXT.asMatchPredicate()).isPresent()
				&& !RequestDigest.isA(principal.getClass(), AUTHENTICATION::equals)) {
			warn("identifies its user by the name", principal, "That may be the toString() of an entity." + REMEDY);
		}
		return name;
	}

	// The startup audit cannot see these values, so its property applies to the call.
	private void warn(String action, Object value, String advice) {
		if (this.warned.contains(value.getClass())) {
			return;
		}
		String message = this.site.location() + " " + action + " of " + value.getClass().getName() + ". " + advice
				+ " Otherwise, a duplicate is not recognized if that value changes.";
		if (String.valueOf(this.site.placeholders().resolveStringValue("${" + FAIL_ON_WARNING + ":false}"))
			.trim()
			.matches("(?i)true|yes|on|1")) {
			throw new EvaluationException(message + " The call is rejected because " + FAIL_ON_WARNING + " is set.");
		}
		if (this.warned.add(value.getClass())) {
			logger.warn("{}", message);
		}
	}

	private boolean isCurrent(Principal principal) {
		return users(new Object[0]).limit(1).anyMatch(principal::equals);
	}

	private boolean isResolved() {
		return this.site.beans().userResolver().isPresent();
	}

	/**
	 * Returns the value that replaces an argument if a resolver identifies the user, and
	 * warns about any other argument that may be the user.
	 */
	Optional<Object> replacement(Object argument, Source source, String id) {
		if (source == Source.CLIENT || KeyText.isScalar(argument.getClass())) {
			return Optional.empty();
		}
		if (argument instanceof Principal principal) {
			if (isResolved() && source == Source.UNKNOWN && !isCurrent(principal)) {
				warn("compares the name", argument,
						"The LockUserResolver does not apply to that argument. Pass the id of the user instead.");
			}
			// The id preserves the released key if the resolver returns the name.
			return (isResolved() && source != Source.UNKNOWN) ? Optional.of(id) : Optional.empty();
		}
		Optional<String> ids = (isResolved() && source == Source.USER) ? idOf(argument) : Optional.empty();
		if (ids.isEmpty()) {
			warn("compares all fields", argument, "If that argument is the user, identify the user with a"
					+ " LockUserResolver bean, and declare a LockKeyConverter bean that returns the id of the argument.");
		}
		return ids.map(Object.class::cast);
	}

	/**
	 * Returns the text that represents a {@link Principal} among the arguments.
	 */
	@Nullable String nameOf(Principal principal) {
		if (isResolved() && isCurrent(principal)) {
			return id(new Object[0]);
		}
		Object custom = customPrincipal(principal);
		return (custom != null) ? idOf(custom).orElse("") : principal.getName();
	}

	/**
	 * Returns the text that represents the current user among the arguments. It
	 * distinguishes users who have the same name, unless a resolver does that.
	 */
	String textOf(@Nullable Object user) {
		return (user != null && !isResolved() && RequestDigest.isA(user.getClass(), USER_DETAILS::equals))
				? idOf(user).orElse("") : "";
	}

	/**
	 * Returns the application's object for the user of this thread, if there is one.
	 */
	static @Nullable Object principal() {
		Object principal = call(call(invoke(SECURITY_CONTEXT), "getAuthentication"), "getPrincipal");
		return (principal == null || principal instanceof Principal || KeyText.isScalar(principal.getClass())) ? null
				: principal;
	}

	/**
	 * Returns the principal of a token whose {@code getName()} falls back on the
	 * {@code toString()} of an object, otherwise null.
	 */
	private static @Nullable Object customPrincipal(Principal token) {
		Method getName = ReflectionUtils.findMethod(token.getClass(), "getName");
		if (getName == null || !getName.getDeclaringClass().getSimpleName().equals("AbstractAuthenticationToken")) {
			return null;
		}
		Object principal = call(token, "getPrincipal");
		return (principal == null || KeyText.isScalar(principal.getClass())
				|| RequestDigest.isA(principal.getClass(), NAMED::contains)) ? null : principal;
	}

	// An id may be unique only within a type of users or a tenant. An unset id can be 0.
	private static Optional<String> idOf(@Nullable Object user) {
		List<String> ids = IDS.stream().map((name) -> property(user, name)).toList();
		if (user == null || ids.stream().allMatch((id) -> id.isEmpty() || id.equals("[0]"))) {
			return Optional.empty();
		}
		return Optional.of(ClassUtils.getUserClass(user).getSimpleName()
				+ List.of(property(user, "tenantId"), property(user, "userType"), ids));
	}

	private static String property(@Nullable Object user, String name) {
		Object value = call(user, "get" + StringUtils.capitalize(name));
		value = (value != null) ? value : call(user, name);
		if (value == null || !KeyText.isScalar(value.getClass()) && KeyText.fields(value.getClass()).isEmpty()) {
			return "";
		}
		// A value in a list is escaped.
		return String.valueOf(KeyText.of(List.of(value), UnaryOperator.identity(), KeyText.MAX_VALUES));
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
