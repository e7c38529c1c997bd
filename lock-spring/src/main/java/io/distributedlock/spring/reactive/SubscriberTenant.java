package io.distributedlock.spring.reactive;

import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.LockTenantResolver;
import io.distributedlock.TenantKeys;
import io.distributedlock.spring.tenant.ReactiveLockTenantResolver;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Scopes the requests of one subscription to its tenant. Both methods must be called at
 * subscription time, on the subscribing thread.
 */
public final class SubscriberTenant {

	private SubscriberTenant() {
	}

	public static <T> Mono<T> one(LockTemplate locks, List<LockRequest> requests,
			Function<List<LockRequest>, Mono<T>> section) {
		LockTenantResolver resolver = locks.tenantResolver();
		return (resolver != null) ? scope(resolver, requests).flatMap(section) : section.apply(requests);
	}

	public static <T> Flux<T> many(LockTemplate locks, List<LockRequest> requests,
			Function<List<LockRequest>, Flux<T>> section) {
		LockTenantResolver resolver = locks.tenantResolver();
		return (resolver != null) ? scope(resolver, requests).flatMapMany(section) : section.apply(requests);
	}

	private static Mono<List<LockRequest>> scope(LockTenantResolver resolver, List<LockRequest> requests) {
		if (!(resolver instanceof ReactiveLockTenantResolver reactive)
				|| requests.stream().noneMatch((request) -> TenantKeys.needsTenant(resolver, request))) {
			return Mono.just(TenantKeys.scope(resolver, requests));
		}
		// When the Mono completes, any thread, including this one, may carry the tenant
		// of
		// an unrelated caller.
		Supplier<@Nullable String> ofThread = captureCurrentTenant(resolver);
		return Mono.defer(reactive::subscriberTenant)
			.<Supplier<@Nullable String>>map((tenant) -> () -> tenant)
			.onErrorResume(RuntimeException.class, (ex) -> Mono.just(failing(ex)))
			.defaultIfEmpty(ofThread)
			.map((tenant) -> TenantKeys.scope(resolver, requests, tenant));
	}

	private static Supplier<@Nullable String> captureCurrentTenant(LockTenantResolver resolver) {
		try {
			String tenant = resolver.currentTenant();
			return () -> tenant;
		}
		catch (RuntimeException ex) {
			return failing(ex);
		}
	}

	private static Supplier<@Nullable String> failing(RuntimeException failure) {
		return () -> {
			throw failure;
		};
	}

}
