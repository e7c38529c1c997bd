package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

import io.lettuce.core.RedisCredentialsProvider;
import org.junit.jupiter.api.Test;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisNode;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link LettuceCredentials}. No connection is opened.
 */
class LettuceCredentialsTests {

	@Test
	void credentialsFactoryReceivesTheSentinelConfiguration() {
		List<RedisConfiguration> received = new CopyOnWriteArrayList<>();
		RedisCredentialsProviderFactory credentials = new RedisCredentialsProviderFactory() {

			@Override
			public RedisCredentialsProvider createCredentialsProvider(RedisConfiguration servers) {
				received.add(servers);
				return RedisCredentialsProviderFactory.super.createCredentialsProvider(servers);
			}

		};
		RedisSentinelConfiguration sentinels = new RedisSentinelConfiguration("primary", Set.of("127.0.0.1:1"));
		LettuceConnectionFactory application = new LettuceConnectionFactory(sentinels,
				LettuceClientConfiguration.builder().redisCredentialsProviderFactory(credentials).build());
		new LettuceClient(Destination.of(application).at(new RedisNode("127.0.0.1", 2)), Duration.ofSeconds(1)).close();
		assertThat(received).containsOnly(sentinels);
	}

}
