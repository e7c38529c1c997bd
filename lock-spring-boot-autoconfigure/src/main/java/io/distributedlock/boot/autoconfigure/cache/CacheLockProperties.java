package io.distributedlock.boot.autoconfigure.cache;

import java.util.Set;

import io.distributedlock.spring.cache.LockingCaches;
import io.distributedlock.spring.cache.OnLockFailure;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of caches whose values are loaded once in the whole cluster.
 *
 * @param enabled Whether to enable a distributed lock for each cache key, so that only
 * one instance loads the value of a @Cacheable(sync = true) method.
 * @param name Lock name of all cache locks. The cache name and the cache key form the key
 * of a lock.
 * @param names Names of the caches to lock. If empty, all caches that are shared between
 * instances are locked.
 * @param onFailure Behavior when a caller needs to load a value and cannot acquire the
 * lock.
 */
// The metadata processor matches @param tags by prefix, so name must precede names.
@ConfigurationProperties("distributed-lock.cache")
public record CacheLockProperties(@DefaultValue("false") boolean enabled, @DefaultValue Set<String> names,
		@DefaultValue(LockingCaches.DEFAULT_NAME) String name, @DefaultValue("load") OnLockFailure onFailure) {

	/**
	 * Copies the names.
	 */
	public CacheLockProperties {
		names = Set.copyOf(names);
	}

}
