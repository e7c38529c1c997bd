package io.distributedlock.boot.autoconfigure.redis;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;

/**
 * Auto-configuration that makes a lock holder wait for its writes to a Redis cache. The
 * conditions match if Spring Data Redis can write asynchronously, as it does since 4.0.
 */
@AutoConfiguration
@ConditionalOnClass(name = { "org.springframework.data.redis.cache.RedisCacheWriter$RedisCacheWriterConfigurer",
		"io.netty.util.concurrent.FastThreadLocalThread", "reactor.core.publisher.Mono" })
public final class RedisCacheWritesAutoConfiguration {

	private RedisCacheWritesAutoConfiguration() {
	}

	@Bean
	static RedisCacheWrites distributedLockRedisCacheWrites() {
		return new RedisCacheWrites();
	}

}
