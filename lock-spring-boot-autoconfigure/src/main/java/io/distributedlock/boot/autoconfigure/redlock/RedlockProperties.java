package io.distributedlock.boot.autoconfigure.redlock;

import java.time.Duration;
import java.util.List;

import io.distributedlock.boot.autoconfigure.properties.RedisPrefix;
import io.distributedlock.boot.autoconfigure.properties.Times;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the Redlock store.
 *
 * @param enabled Whether to enable the Redlock store when nodes are configured. By
 * default, it is enabled unless distributed-lock.store is "memory".
 * @param nodes Independent Redis servers, each as "host:port" or as a "redis://" or
 * "rediss://" URL. At least three are required, and an odd number is recommended.
 * @param username Login user of the nodes whose URL contains no credentials.
 * @param password Login password of the nodes whose URL contains no credentials.
 * @param prefix Prefix of all Redis keys.
 * @param nodeTimeout Maximum time to wait for the response of one node. After this time,
 * the remaining nodes determine the result.
 * @param ssl SSL settings of the connections to the nodes.
 */
@ConfigurationProperties("distributed-lock.redlock")
record RedlockProperties(@Nullable Boolean enabled, @DefaultValue List<String> nodes, @Nullable String username,
		@Nullable String password, @DefaultValue("lock:") String prefix, @Nullable Duration nodeTimeout,
		@DefaultValue Ssl ssl) {

	RedlockProperties {
		nodes = List.copyOf(nodes);
		if (!nodes.isEmpty()) {
			RedlockNode.check(nodes);
		}
		if (nodeTimeout != null) {
			Times.requirePositive("distributed-lock.redlock.node-timeout", nodeTimeout);
		}
		RedisPrefix.check("distributed-lock.redlock.prefix", prefix);
	}

	/**
	 * TLS to the nodes.
	 *
	 * @param bundle SSL bundle name. Enables TLS for all nodes. If not set, "rediss" URLs
	 * use the default certificates of the JVM.
	 */
	record Ssl(@Nullable String bundle) {
	}

}
