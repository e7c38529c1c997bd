package io.distributedlock.boot.autoconfigure.cache;

import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.adapter.AdapterLockName;
import io.distributedlock.boot.autoconfigure.properties.VirtualThreads;
import io.distributedlock.boot.autoconfigure.spelling.ConditionalOnLockSwitches;
import io.distributedlock.spring.async.MethodThreads;
import io.distributedlock.spring.cache.LockingCaches;
import io.micrometer.core.instrument.binder.MeterBinder;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.cache.metrics.CacheMeterBinderProvider;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cache.CacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/**
 * {@link EnableAutoConfiguration Auto-configuration} of caches whose values are loaded
 * once in the whole cluster. Off unless the application asks for it.
 * <p>
 * Asynchronous loaders run on up to 64 threads named {@code lock-cache-n}, or on
 * unlimited virtual threads if those are enabled. {@code Cache.ValueRetrievalException}
 * always indicates a failure of the loader, never of the lock.
 * <p>
 * Metrics such as {@code cache.gets} come from the underlying cache, so one load can
 * record several misses. {@code lock.acquire} counts the callers that found no value.
 */
@AutoConfiguration(after = DistributedLockAutoConfiguration.class)
@ConditionalOnClass(CacheManager.class)
@ConditionalOnLockSwitches(onByDefault = "enabled", offByDefault = "cache.enabled")
@EnableConfigurationProperties(CacheLockProperties.class)
public final class CacheLockAutoConfiguration {

	private static final String THREADS = "lock-cache-";

	@Bean
	@ConditionalOnMissingBean
	static LockingCaches lockingCaches(@Lazy LockTemplate locks, CacheLockProperties properties,
			Environment environment) {
		// On the application's threads, callers that wait for a value could keep its
		// loader from getting a thread.
		return new LockingCaches(locks, properties.name(), properties.names(), properties.onFailure(),
				MethodThreads.executor(THREADS, VirtualThreads.areWanted(environment)));
	}

	@Bean
	AdapterLockName cacheLockName(CacheLockProperties properties) {
		return new AdapterLockName(properties.name());
	}

	@Bean
	static CacheManagerPostProcessor lockingCacheManagerPostProcessor(ObjectProvider<LockingCaches> caches) {
		return new CacheManagerPostProcessor(caches);
	}

	/**
	 * Meters of decorated caches, where caches have meters.
	 */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ CacheMeterBinderProvider.class, MeterBinder.class })
	static class Meters {

		@Bean
		LockedCacheMeterBinderProvider lockedCacheMeterBinderProvider(
				ObjectProvider<CacheMeterBinderProvider<?>> providers) {
			return new LockedCacheMeterBinderProvider(() -> providers.orderedStream().toList());
		}

	}

}
