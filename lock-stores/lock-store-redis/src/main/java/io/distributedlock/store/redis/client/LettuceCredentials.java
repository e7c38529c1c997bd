package io.distributedlock.store.redis.client;

import io.lettuce.core.RedisCredentialsProvider;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;

/**
 * Passes the application's Sentinel configuration to its credentials factory, although
 * the store connects directly to the primary.
 *
 * @param factory the factory of the application
 * @param configured the servers as the application has configured them
 */
record LettuceCredentials(RedisCredentialsProviderFactory factory,
		RedisConfiguration configured) implements RedisCredentialsProviderFactory {

	@Override
	public @Nullable RedisCredentialsProvider createCredentialsProvider(RedisConfiguration servers) {
		return this.factory.createCredentialsProvider(
				(this.configured instanceof RedisSentinelConfiguration) ? this.configured : servers);
	}

	@Override
	public RedisCredentialsProvider createSentinelCredentialsProvider(RedisSentinelConfiguration sentinels) {
		return this.factory.createSentinelCredentialsProvider(sentinels);
	}

}
