package io.distributedlock.store.redis.client;

import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.RedisErrors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisClusterOperationException;

import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnection;

/**
 * Runs commands with the Cluster client of Jedis, so that a failure is reported without a
 * delay, names its node, and updates the slots.
 */
final class JedisClusterCalls {

	private static final Logger logger = LoggerFactory.getLogger(JedisClusterCalls.class);

	/**
	 * With more attempts, Jedis sleeps between them, often for longer than the command
	 * timeout. With two, it reads the slots again and reports the error.
	 */
	private static final int ATTEMPTS = 2;

	/** Each attempt discards one connection, and several in a pool can be stale. */
	private static final int REPETITIONS = 2;

	private JedisClusterCalls() {
	}

	/**
	 * Returns a copy of the application's configuration for the store's client.
	 */
	static RedisClusterConfiguration configure(RedisClusterConfiguration application) {
		RedisClusterConfiguration copy = new RedisClusterConfiguration();
		copy.setClusterNodes(application.getClusterNodes());
		copy.setUsername(application.getUsername());
		copy.setPassword(application.getPassword());
		copy.setMaxRedirects(ATTEMPTS);
		return copy;
	}

	static <T> T execute(JedisClient client, byte[] key, Supplier<T> command) {
		for (int repetitions = 0;; repetitions++) {
			try {
				return command.get();
			}
			catch (RuntimeException ex) {
				RuntimeException failure = lastAttempt(ex);
				RedisErrors kind = RedisErrors.of(failure);
				if (kind == RedisErrors.CLUSTERDOWN) {
					provokeRedirection(client, key);
				}
				if (kind != RedisErrors.CONNECTION || repetitions == REPETITIONS) {
					throw failure;
				}
			}
		}
	}

	/**
	 * Jedis 5 attaches the error of the last attempt as a suppressed exception, and later
	 * versions as the cause.
	 */
	private static RuntimeException lastAttempt(RuntimeException failure) {
		for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
			if (cause instanceof JedisClusterOperationException) {
				Throwable[] suppressed = cause.getSuppressed();
				Throwable last = (suppressed.length > 0) ? suppressed[0] : cause.getCause();
				return (last instanceof RuntimeException known) ? known : failure;
			}
		}
		return failure;
	}

	/**
	 * A node that was removed from the Cluster replies with CLUSTERDOWN, but Jedis reads
	 * the slots only after a redirection or a connection failure. A random node is
	 * therefore queried for the key.
	 */
	@SuppressWarnings("deprecation")
	private static void provokeRedirection(JedisClient client, byte[] key) {
		byte[] route = Ascii.bytes(ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE));
		try (RedisConnection connection = client.connections().getConnection()) {
			UnifiedJedis cluster = (UnifiedJedis) Objects.requireNonNull(connection.getNativeConnection());
			cluster.sendCommand(route, Command.PTTL, key);
		}
		catch (RuntimeException ex) {
			logger.debug("Could not update the slots of the Redis Cluster at {}", client.address(), ex);
		}
	}

}
