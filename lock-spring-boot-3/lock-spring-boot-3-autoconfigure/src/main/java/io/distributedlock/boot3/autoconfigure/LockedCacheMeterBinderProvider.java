package io.distributedlock.boot3.autoconfigure;

import java.util.List;
import java.util.function.Supplier;

import io.distributedlock.boot.autoconfigure.cache.LockedCacheMeters;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.metrics.cache.CacheMeterBinderProvider;
import org.springframework.cache.Cache;

/**
 * Gives a decorated cache the meters of the cache that it decorates.
 */
@SuppressWarnings({ "rawtypes", "unchecked" })
final class LockedCacheMeterBinderProvider implements CacheMeterBinderProvider<Cache> {

	private final LockedCacheMeters<CacheMeterBinderProvider> meters;

	/**
	 * Makes a provider.
	 * @param providers gives all providers, of which this may be one
	 */
	LockedCacheMeterBinderProvider(Supplier<List<CacheMeterBinderProvider<?>>> providers) {
		this.meters = new LockedCacheMeters<>(CacheMeterBinderProvider.class, providers::get);
	}

	@Override
	public @Nullable MeterBinder getMeterBinder(Cache cache, Iterable<Tag> tags) {
		return this.meters.find(this, cache, (provider, target) -> provider.getMeterBinder(target, tags));
	}

}
