package io.distributedlock.boot3.autoconfigure;

import io.distributedlock.boot.autoconfigure.cache.CacheLockAutoConfiguration;
import io.distributedlock.spring.cache.LockingCaches;
import io.micrometer.core.instrument.binder.MeterBinder;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.metrics.cache.CacheMeterBinderProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.cache.Cache;
import org.springframework.context.annotation.Bean;

/**
 * {@link EnableAutoConfiguration Auto-configuration} of the meters of caches that load
 * values once in the whole cluster.
 */
@AutoConfiguration(after = CacheLockAutoConfiguration.class)
@ConditionalOnClass({ Cache.class, CacheMeterBinderProvider.class, MeterBinder.class })
@ConditionalOnBean(LockingCaches.class)
public final class CacheLockMetersAutoConfiguration {

	@Bean
	LockedCacheMeterBinderProvider lockedCacheMeterBinderProvider(
			ObjectProvider<CacheMeterBinderProvider<?>> providers) {
		return new LockedCacheMeterBinderProvider(() -> providers.orderedStream().toList());
	}

}
