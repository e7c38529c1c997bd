package io.distributedlock.sample.catalog;

import java.time.Duration;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.serializer.JacksonJsonRedisSerializer;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;

/**
 * The cache of pages, in Redis.
 */
@Configuration(proxyBeanMethods = false)
@EnableCaching
class CacheConfiguration {

	@Bean
	RedisCacheManager cacheManager(RedisConnectionFactory redis, @Value("${seckill.cache-prefix}") String prefix) {
		RedisCacheConfiguration pages = RedisCacheConfiguration.defaultCacheConfig()
			.prefixCacheNameWith(prefix)
			.entryTtl(Duration.ofMinutes(1))
			.serializeValuesWith(SerializationPair.fromSerializer(new JacksonJsonRedisSerializer<>(ProductPage.class)));
		return RedisCacheManager.builder(redis).withCacheConfiguration(CatalogService.PAGES, pages).build();
	}

}
