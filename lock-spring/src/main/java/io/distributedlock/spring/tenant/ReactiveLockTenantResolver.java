package io.distributedlock.spring.tenant;

import io.distributedlock.LockTenantResolver;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A {@link LockTenantResolver} that reads the tenant from the context of a subscriber. It
 * applies to {@code ReactiveLockTemplate}, to methods that return a reactive type, and to
 * suspend functions. It does not require automatic context propagation.
 *
 * <pre>{@code
 * ReactiveLockTenantResolver resolver = () -> Mono.deferContextual((context) -> Mono.justOrEmpty(context.getOrEmpty("tenant")));
 * }</pre>
 *
 * Override {@link #currentTenant()} as well if the application also makes blocking calls
 * or calls that return a future.
 * <p>
 * If the {@code Mono} is empty, the result of {@code currentTenant()} at subscription
 * applies. If it completes on another thread, the call is not nested in a blocking method
 * that subscribed to it.
 */
@FunctionalInterface
public interface ReactiveLockTenantResolver extends LockTenantResolver {

	/**
	 * Returns the tenant of a subscriber. The result is subscribed to once for each
	 * acquisition, with the context of the caller.
	 * @return the tenant, or an empty {@code Mono} to use {@link #currentTenant()}
	 */
	Mono<String> subscriberTenant();

	@Override
	default @Nullable String currentTenant() {
		return null;
	}

}
