package io.distributedlock.boot.autoconfigure.endpoint;

import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import org.springframework.aot.hint.annotation.RegisterReflectionForBinding;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.Selector.Match;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.EndpointWebExtension;
import org.springframework.util.MimeType;

/**
 * {@link EndpointWebExtension @EndpointWebExtension} of the {@link LocksEndpoint}: HTTP
 * status, and the name of who asks.
 */
// Spring Boot 3 takes a parameter for optional only with the older @Nullable.
@SuppressWarnings("deprecation")
@EndpointWebExtension(endpoint = LocksEndpoint.class)
public final class LocksEndpointWebExtension {

	private static final int STATUS_CONFLICT = 409;

	private static final MimeType HTML = new MimeType("text", "html", StandardCharsets.UTF_8);

	private final LocksEndpoint delegate;

	/**
	 * Makes the extension.
	 * @param delegate does the work
	 */
	public LocksEndpointWebExtension(LocksEndpoint delegate) {
		this.delegate = delegate;
	}

	/**
	 * Shows the locks of this instance, or the lock with the given id. Servers reject an
	 * encoded slash in a path, but not in a parameter.
	 */
	@ReadOperation
	@RegisterReflectionForBinding({ LocksDescriptor.class, LockDescriptor.class })
	WebEndpointResponse<?> readRoot(@org.springframework.lang.Nullable @Nullable String limit,
			@org.springframework.lang.Nullable @Nullable String id,
			@org.springframework.lang.Nullable @Nullable String store) {
		return explainingErrors(() -> (id != null) ? lock(id, new String[0], store, null)
				: locks(parse("limit", limit, Integer::valueOf)));
	}

	/**
	 * Releases the lock with the given id by force, or clears its kept period.
	 */
	@DeleteOperation
	@RegisterReflectionForBinding({ ForceReleaseDescriptor.class, ClearDescriptor.class })
	WebEndpointResponse<?> deleteById(SecurityContext context, @org.springframework.lang.Nullable @Nullable String id,
			@org.springframework.lang.Nullable @Nullable String token,
			@org.springframework.lang.Nullable @Nullable String period,
			@org.springframework.lang.Nullable @Nullable String store) {
		if (id == null) {
			return badRequest("The parameter 'id' is missing. Specify the lock, as in ?id=stock:42.");
		}
		return explainingErrors(() -> delete(context, id, new String[0], token, period, store, null));
	}

	@DeleteOperation
	WebEndpointResponse<?> deleteByPath(SecurityContext context, @Selector(match = Match.ALL_REMAINING) String[] path,
			@org.springframework.lang.Nullable @Nullable String token,
			@org.springframework.lang.Nullable @Nullable String period,
			@org.springframework.lang.Nullable @Nullable String store,
			@org.springframework.lang.Nullable @Nullable String key) {
		return explainingErrors(
				() -> delete(context, RequestedKeys.name(path), RequestedKeys.parts(path), token, period, store, key));
	}

	// Both operations use DELETE, so that a security rule for one also covers the other.
	private WebEndpointResponse<?> delete(SecurityContext context, String name, String[] parts, @Nullable String token,
			@Nullable String period, @Nullable String store, @Nullable String key) {
		Long fencingToken = parse("token", token, Long::valueOf);
		if (period == null || period.isBlank()) {
			return (fencingToken != null) ? forceRelease(context, name, parts, fencingToken, store, key)
					: badRequest("The parameter 'period' or 'token' is missing. Look up the lock with GET."
							+ " To clear a kept key, pass the value of 'stored.period' as 'period'."
							+ " To release a held lock, pass the value of 'stored.lastToken' as 'token'.");
		}
		if (fencingToken != null) {
			return badRequest("Specify either 'token' to release a held lock, or 'period' to clear a kept key.");
		}
		ClearDescriptor clear = this.delegate.clearKeptKey(name, parts, period, store, key, user(context));
		return new WebEndpointResponse<>(clear, switch (clear.result()) {
			case CLEARED -> WebEndpointResponse.STATUS_OK;
			case PERIOD_MISMATCH -> STATUS_CONFLICT;
			case UNSUPPORTED -> WebEndpointResponse.STATUS_BAD_REQUEST;
			case UNKNOWN -> WebEndpointResponse.STATUS_SERVICE_UNAVAILABLE;
		});
	}

	/** Spring Boot omits the reason for HTTP 400 from its error response by default. */
	private static WebEndpointResponse<?> explainingErrors(Supplier<WebEndpointResponse<?>> operation) {
		try {
			return operation.get();
		}
		catch (InvalidEndpointRequestException ex) {
			return badRequest(ex.getReason());
		}
	}

	private static WebEndpointResponse<?> badRequest(String message) {
		return new WebEndpointResponse<>(Map.of("message", message), WebEndpointResponse.STATUS_BAD_REQUEST);
	}

	private static <N> @Nullable N parse(String parameter, @Nullable String text, Function<String, N> parser) {
		try {
			return (text != null && !text.isBlank()) ? parser.apply(text.strip()) : null;
		}
		catch (NumberFormatException ex) {
			throw LocksEndpoint.invalid("'" + parameter + "' is '" + text + "'. Specify a whole number.");
		}
	}

	private static String user(SecurityContext context) {
		Principal principal = context.getPrincipal();
		return (principal != null) ? principal.getName() : "anonymous";
	}

	/**
	 * Shows what this instance holds and waits for.
	 * @param limit see {@link LocksEndpoint#locks}
	 * @return 200 with this instance's locks, 503 if it has none since there is no store
	 * or the store cannot be reached
	 */
	public WebEndpointResponse<LocksDescriptor> locks(@Nullable Integer limit) {
		LocksDescriptor locks = this.delegate.locks(limit);
		return new WebEndpointResponse<>(locks, (locks.error() != null) ? WebEndpointResponse.STATUS_SERVICE_UNAVAILABLE
				: WebEndpointResponse.STATUS_OK);
	}

	/**
	 * Shows the advice, the page or one lock. An application that has a lock of the same
	 * name keeps the path for that.
	 */
	@ReadOperation
	@RegisterReflectionForBinding(AdviceDescriptor.class)
	WebEndpointResponse<?> read(@Selector(match = Match.ALL_REMAINING) String[] path,
			@org.springframework.lang.Nullable @Nullable String store,
			@org.springframework.lang.Nullable @Nullable String key,
			@org.springframework.lang.Nullable @Nullable String id,
			@org.springframework.lang.Nullable @Nullable String name) {
		boolean ofLock = path.length != 1 || store != null || key != null || this.delegate.hasLockNamed(path[0]);
		if (!ofLock && path[0].equals("advice")) {
			return new WebEndpointResponse<>(this.delegate.advice());
		}
		if (path.length == 1 && path[0].equals("index.html") && (!ofLock || id != null || name != null)) {
			return page(
					new LookupRequest(Objects.toString(id, ""), Objects.toString(name, ""), Objects.toString(key, "")),
					store);
		}
		return explainingErrors(() -> lock(path, store, key));
	}

	private WebEndpointResponse<String> page(LookupRequest lookup, @Nullable String store) {
		// The advisor runs first, because it detects the outage of an idle store.
		AdviceDescriptor advice = this.delegate.advice();
		LocksPage page = new LocksPage(this.delegate.locks(null), advice, this.delegate.incidents());
		return new WebEndpointResponse<>(page.render(lookup, () -> this.delegate.lock(lookup::toKey, store)), HTML);
	}

	/**
	 * Shows one lock.
	 * @param path what the lock protects, and then the parts of its key
	 * @param store name of the store, or null for the default store
	 * @param key instead of the parts, see
	 * {@link LocksEndpoint#lock(String[], String, String)}
	 * @return 200 with the lock, 404 if neither store nor this instance knows it, 503 if
	 * the store gave no answer
	 */
	public WebEndpointResponse<LockDescriptor> lock(String[] path, @Nullable String store, @Nullable String key) {
		return lock(RequestedKeys.name(path), RequestedKeys.parts(path), store, key);
	}

	/**
	 * Shows one lock.
	 * @param name what the lock protects
	 * @param parts the parts of its key
	 * @param store name of the store, or null for the default store
	 * @param key instead of {@code parts}
	 * @return 200, 404 or 503, as above
	 */
	public WebEndpointResponse<LockDescriptor> lock(String name, String[] parts, @Nullable String store,
			@Nullable String key) {
		LockDescriptor lock = this.delegate.lock(name, parts, store, key);
		if (lock.error() != null) {
			return new WebEndpointResponse<>(lock, WebEndpointResponse.STATUS_SERVICE_UNAVAILABLE);
		}
		return new WebEndpointResponse<>(lock,
				lock.isKnown() ? WebEndpointResponse.STATUS_OK : WebEndpointResponse.STATUS_NOT_FOUND);
	}

	/**
	 * Takes a lock away from its holder.
	 * @param context who asks
	 * @param path what the lock protects, and then the parts of its key
	 * @param token a fencing token of the grant that is to end
	 * @param store name of the store, or null for the default store
	 * @param key instead of the parts, see
	 * {@link LocksEndpoint#lock(String[], String, String)}
	 * @return 200 if it was released, 404 if nobody holds it, 409 if it is held with
	 * another token, 503 if the store gave no answer
	 */
	public WebEndpointResponse<ForceReleaseDescriptor> forceRelease(SecurityContext context, String[] path, long token,
			@Nullable String store, @Nullable String key) {
		return forceRelease(context, RequestedKeys.name(path), RequestedKeys.parts(path), token, store, key);
	}

	/**
	 * Takes a lock away from its holder.
	 * @param context who asks
	 * @param name what the lock protects
	 * @param parts the parts of its key
	 * @param token a fencing token of the grant that is to end
	 * @param store name of the store, or null for the default store
	 * @param key instead of {@code parts}
	 * @return 200, 404, 409 or 503, as above
	 */
	public WebEndpointResponse<ForceReleaseDescriptor> forceRelease(SecurityContext context, String name,
			String[] parts, long token, @Nullable String store, @Nullable String key) {
		ForceReleaseDescriptor release = this.delegate.forceRelease(name, parts, token, store, key, user(context));
		return new WebEndpointResponse<>(release, switch (release.result()) {
			case RELEASED -> WebEndpointResponse.STATUS_OK;
			case TOKEN_MISMATCH -> STATUS_CONFLICT;
			case NOT_HELD -> WebEndpointResponse.STATUS_NOT_FOUND;
			case UNKNOWN -> WebEndpointResponse.STATUS_SERVICE_UNAVAILABLE;
		});
	}

}
