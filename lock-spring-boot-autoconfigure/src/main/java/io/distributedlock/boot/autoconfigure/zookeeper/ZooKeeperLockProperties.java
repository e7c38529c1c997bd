package io.distributedlock.boot.autoconfigure.zookeeper;

import java.time.Duration;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.properties.Times;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the ZooKeeper store.
 *
 * @param enabled Whether to enable the ZooKeeper store when ZooKeeper is configured. By
 * default, it is enabled unless distributed-lock.store is "memory".
 * @param connectString Comma-separated list of the servers of the ensemble, for example
 * "zk-1:2181,zk-2:2181,zk-3:2181".
 * @param namespace Path of the parent node of all locks.
 * @param connectionTimeout Maximum time to wait for the initial connection.
 * @param tickTime Value of "tickTime" on the servers, or a longer time. The session
 * timeout is the ttl plus two ticks.
 * @param auth Authentication settings. If credentials are set, only that user can access
 * the locks.
 */
@ConfigurationProperties("distributed-lock.zookeeper")
record ZooKeeperLockProperties(@Nullable Boolean enabled, @Nullable String connectString,
		@DefaultValue("distributed-lock") String namespace, @DefaultValue("15s") Duration connectionTimeout,
		@DefaultValue("2s") Duration tickTime, @DefaultValue Auth auth) {

	ZooKeeperLockProperties {
		if (connectString != null && connectString.isBlank()) {
			throw new IllegalArgumentException("distributed-lock.zookeeper.connect-string is blank."
					+ " Use a comma-separated list of host:port pairs, for example zk-1:2181,zk-2:2181,zk-3:2181.");
		}
		if (connectString != null && connectString.contains("/")) {
			throw new IllegalArgumentException("distributed-lock.zookeeper.connect-string contains a path."
					+ " Specify the path in distributed-lock.zookeeper.namespace instead.");
		}
		if (connectString != null && Stream.of(connectString.split(",")).anyMatch(ZooKeeperLockProperties::hasNoPort)) {
			throw new IllegalArgumentException("distributed-lock.zookeeper.connect-string contains an invalid port."
					+ " Use host:port with a port up to 65535, for example zk-1:2181.");
		}
		if (namespace.isBlank() || namespace.startsWith("/") || namespace.endsWith("/") || namespace.contains("//")) {
			throw new IllegalArgumentException("distributed-lock.zookeeper.namespace is '" + namespace
					+ "'. Use a path without leading, trailing or repeated"
					+ " slashes, for example \"distributed-lock\".");
		}
		Times.requirePositive("distributed-lock.zookeeper.connection-timeout", connectionTimeout);
		Times.requirePositive("distributed-lock.zookeeper.tick-time", tickTime);
	}

	// Without a colon the port is 2181; more than one belong to an address of IPv6.
	private static boolean hasNoPort(String server) {
		int colon = server.lastIndexOf(':');
		if (colon < 0 || server.indexOf(':') != colon && !server.contains("]:")) {
			return false;
		}
		String port = server.substring(colon + 1).trim();
		return !port.matches("\\d{1,5}") || Integer.parseInt(port) > 65_535;
	}

	/**
	 * How to log in.
	 *
	 * @param scheme Authentication scheme.
	 * @param credentials Credentials in the format of the scheme, for example
	 * "user:password" for "digest". If not set, the client does not authenticate.
	 */
	record Auth(@DefaultValue("digest") String scheme, @Nullable String credentials) {

		Auth {
			if (scheme.equals("digest") && credentials != null && credentials.indexOf(':') < 1) {
				throw new IllegalArgumentException(
						"distributed-lock.zookeeper.auth.credentials must be user:password for the scheme digest.");
			}
		}

	}

}
