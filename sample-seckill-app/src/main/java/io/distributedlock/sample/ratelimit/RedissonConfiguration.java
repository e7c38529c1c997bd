package io.distributedlock.sample.ratelimit;

import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/**
 * Connects Redisson to the Redis of {@code spring.data.redis.*}, when it is first needed.
 */
@Configuration(proxyBeanMethods = false)
class RedissonConfiguration {

	@Lazy
	@Bean(destroyMethod = "shutdown")
	RedissonClient redisson(DataRedisConnectionDetails redis) {
		DataRedisConnectionDetails.Standalone server = redis.getStandalone();
		if (server == null || redis.getSentinel() != null || redis.getCluster() != null
				|| redis.getMasterReplica() != null || redis.getSslBundle() != null) {
			throw new IllegalStateException(
					"The sample's rate limiter supports only a standalone Redis without TLS. Set spring.data.redis.host, or configure your servers in RedissonConfiguration.");
		}
		Config config = new Config().setUsername(redis.getUsername())
			.setPassword(redis.getPassword())
			.setLazyInitialization(true)
			.setNettyThreads(2);
		config.useSingleServer()
			.setAddress("redis://" + server.getHost() + ":" + server.getPort())
			.setDatabase(server.getDatabase())
			.setConnectionMinimumIdleSize(1);
		return Redisson.create(config);
	}

}
