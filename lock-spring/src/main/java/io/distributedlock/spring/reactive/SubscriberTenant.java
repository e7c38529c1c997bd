package io.distributedlock.spring.reactive;

import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Supplier;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.LockTenantResolver;
import io.distributedlock.hook.CancellableMinHold;
import io.distributedlock.hook.Internals;
import io.distributedlock.spring.async.CallerTenant;
import io.distributedlock.spring.async.CallerTenant.Propagation;
import io.distributedlock.spring.held.HeldLocks;
import io.distributedlock.spring.tenant.ReactiveLockTenantResolver;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Scopes the requests of one subscription to its tenant. {@link #one} and {@link #many}
 * must be called at subscription time, on the subscribing thread.
 */
public final class SubscriberTenant {

	private SubscriberTenant() {
	}

	public static <T> Mono<T> one(LockTemplate locks, List<LockRequest> requests,
			BiFunction<List<LockRequest>, CallerTenant, Mono<T>> section) {
		LockTenantResolver resolver = locks.tenantResolver();
		CallerTenant ofThread = CallerTenant.capture(resolver);
		return (resolver != null)
				? scope(resolver, requests, ofThread).flatMap((scoped) -> section.apply(scoped, ofThread))
				: section.apply(requests, ofThread);
	}

	public static <T> Flux<T> many(LockTemplate locks, List<LockRequest> requests,
			BiFunction<List<LockRequest>, CallerTenant, Flux<T>> section) {
		LockTenantResolver resolver = locks.tenantResolver();
		CallerTenant ofThread = CallerTenant.capture(resolver);
		return (resolver != null)
				? scope(resolver, requests, ofThread).flatMapMany((scoped) -> section.apply(scoped, ofThread))
				: section.apply(requests, ofThread);
	}

	/**
	 * Checks the tenant of the thread that is about to run locked code. Code that has not
	 * run starts no minimum-hold period.
	 * @throws IllegalStateException if it is not the subscriber's tenant
	 */
	public static void require(CallerTenant tenant, String code, Propagation propagation, HeldLocks held) {
		try {
			tenant.requireOnCurrentThread(code, propagation);
		}
		catch (IllegalStateException ex) {
			held.leases().forEach(CancellableMinHold::cancel);
			throw ex;
		}
	}

	private static Mono<List<LockRequest>> scope(LockTenantResolver resolver, List<LockRequest> requests,
			CallerTenant ofThread) {
		if (!(resolver instanceof ReactiveLockTenantResolver reactive)
				|| requests.stream().noneMatch((request) -> Internals.ACCESS.needsTenant(resolver, request))) {
			return Mono.just(Internals.ACCESS.scope(resolver, requests, ofThread::resolve));
		}
		// When the Mono completes, any thread may carry the tenant of an unrelated
		// caller.
		return Mono.defer(reactive::subscriberTenant)
			.<Supplier<@Nullable String>>map((tenant) -> () -> tenant)
			.onErrorResume(RuntimeException.class, (ex) -> Mono.just(failing(ex)))
			.defaultIfEmpty(ofThread::resolve)
			.map((tenant) -> Internals.ACCESS.scope(resolver, requests, tenant));
	}

	private static Supplier<@Nullable String> failing(RuntimeException failure) {
		return () -> {
			throw failure;
		};
	}

}
