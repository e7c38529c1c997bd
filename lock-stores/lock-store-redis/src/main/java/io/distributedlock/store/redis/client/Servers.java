package io.distributedlock.store.redis.client;

import java.util.Objects;

import org.springframework.data.redis.connection.RedisNode;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;

/**
 * Derives the configuration of a single server from a Sentinel configuration. A client
 * with such a configuration never queries a Sentinel, so an outdated Sentinel cannot
 * redirect it when it reconnects.
 */
final class Servers {

	private Servers() {
	}

	static RedisStandaloneConfiguration primary(RedisSentinelConfiguration group, RedisNode node) {
		RedisStandaloneConfiguration server = at(node);
		server.setUsername(group.getUsername());
		server.setPassword(group.getPassword());
		return server;
	}

	static RedisStandaloneConfiguration sentinel(RedisSentinelConfiguration group, RedisNode node) {
		RedisStandaloneConfiguration server = at(node);
		server.setUsername(group.getSentinelUsername());
		server.setPassword(group.getSentinelPassword());
		return server;
	}

	private static RedisStandaloneConfiguration at(RedisNode node) {
		return new RedisStandaloneConfiguration(Objects.requireNonNull(node.getHost()),
				Objects.requireNonNull(node.getPort()));
	}

}
