package io.distributedlock.boot.autoconfigure.cache;

import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Supplier;

import io.distributedlock.spring.cache.LockingCaches;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.util.LambdaSafe;
import org.springframework.cache.Cache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.util.ClassUtils;

/**
 * Finds the meters of the cache that a decorated cache decorates. Spring Boot chooses
 * meters by the class of a cache, and knows no meters for ours.
 *
 * @param <P> what Spring Boot calls somebody who knows meters; each of its major versions
 * has another class for them
 */
public final class LockedCacheMeters<P> {

	private static final boolean TRANSACTIONS_PRESENT = ClassUtils.isPresent(
			"org.springframework.cache.transaction.TransactionAwareCacheDecorator",
			LockedCacheMeters.class.getClassLoader());

	private final Class<P> type;

	private final Supplier<List<? extends P>> providers;

	/**
	 * Makes a finder.
	 * @param type what the others are
	 * @param providers gives all of them, of which the caller may be one
	 */
	public LockedCacheMeters(Class<P> type, Supplier<List<? extends P>> providers) {
		this.type = type;
		this.providers = providers;
	}

	/**
	 * Finds the meters of a cache.
	 * @param caller is not asked
	 * @param cache perhaps a decorated one
	 * @param ask gives what one of the others knows
	 * @return the meters, null if it is not decorated, or has none
	 */
	public @Nullable MeterBinder find(P caller, Cache cache, BiFunction<P, Cache, @Nullable MeterBinder> ask) {
		Cache target = LockingCaches.undecorated(cache);
		if (target == cache) {
			return null;
		}
		Cache measured = TRANSACTIONS_PRESENT ? Transactions.undecorated(target) : target;
		List<? extends P> others = this.providers.get().stream().filter((provider) -> provider != caller).toList();
		return LambdaSafe.callbacks(this.type, others, measured)
			.withLogger(LockedCacheMeters.class)
			.invokeAnd((provider) -> ask.apply(provider, measured))
			.filter(Objects::nonNull)
			.findFirst()
			.orElse(null);
	}

	/**
	 * Of a cache that takes part in transactions, Spring Boot measures the one below.
	 */
	private static final class Transactions {

		static Cache undecorated(Cache cache) {
			return (cache instanceof TransactionAwareCacheDecorator decorator) ? decorator.getTargetCache() : cache;
		}

	}

}
