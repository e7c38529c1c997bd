package io.distributedlock.boot.autoconfigure.topology;

import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.redis.RedisLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.redlock.RedlockStoreAutoConfiguration;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.data.redis.connection.RedisNode;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * The arrangements of Redis servers that the library supports.
 */
enum RedisTopology {

	SINGLE, SENTINEL, CLUSTER, REDLOCK;

	static final List<String> CLIENTS = List.of("lettuce", "jedis");

	/**
	 * Starts the servers. Except with Redlock, each primary has a replica.
	 */
	Servers start() {
		return switch (this) {
			case SINGLE -> {
				RedisGroup group = RedisGroup.start(1);
				yield new Servers(group.servers(), group::close, "spring.data.redis.host=127.0.0.1",
						"spring.data.redis.port=" + group.servers().get(0).port());
			}
			case SENTINEL -> {
				RedisGroup group = RedisGroup.startWithSentinels(1);
				Collection<RedisNode> sentinels = ((LettuceConnectionFactory) group.behindSentinels("lettuce"))
					.getSentinelConfiguration()
					.getSentinels();
				yield new Servers(group.servers(), group::close, "spring.data.redis.sentinel.master=main",
						"spring.data.redis.sentinel.nodes=" + addresses(sentinels.stream().map(RedisNode::getPort)));
			}
			case CLUSTER -> {
				RedisClusterGroup group = RedisClusterGroup.start();
				yield new Servers(group.nodes(), group::close, "spring.data.redis.cluster.nodes="
						+ addresses(group.nodes().stream().map(RedisServerProcess::port)));
			}
			case REDLOCK -> {
				List<RedisServerProcess> nodes = Stream.generate(RedisServerProcess::start).limit(3).toList();
				yield new Servers(nodes, () -> nodes.forEach(RedisServerProcess::close),
						"management.health.redis.enabled=false",
						"distributed-lock.redlock.nodes=" + addresses(nodes.stream().map(RedisServerProcess::port)));
			}
		};
	}

	private static String addresses(Stream<Integer> ports) {
		return ports.map((port) -> "127.0.0.1:" + port).collect(Collectors.joining(","));
	}

	/**
	 * Running servers.
	 *
	 * @param nodes the servers that store data
	 * @param stop stops all servers
	 * @param properties what an application needs to find them
	 */
	record Servers(List<RedisServerProcess> nodes, Runnable stop, String... properties) implements AutoCloseable {

		ApplicationContextRunner application(String client) {
			return Applications.runner()
				.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class,
						RedisLockStoreAutoConfiguration.class, RedlockStoreAutoConfiguration.class))
				.withPropertyValues(this.properties)
				.withPropertyValues("spring.data.redis.client-type=" + client);
		}

		@Override
		public void close() {
			this.stop.run();
		}

	}

}
