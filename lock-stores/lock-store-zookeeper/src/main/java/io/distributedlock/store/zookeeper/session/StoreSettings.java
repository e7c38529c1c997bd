package io.distributedlock.store.zookeeper.session;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.store.zookeeper.node.Layout;

/**
 * How a store was configured.
 *
 * @param name under which it is shown
 * @param connectString hosts and ports of the servers
 * @param layout where its nodes are
 * @param options what all stores have
 * @param scheme as whom it speaks to ZooKeeper, or null
 * @param credentials for that scheme
 * @param connectionTimeout how long to wait for a connection
 * @param tickTime that of the servers, or longer
 * @param ttl that of most locks
 */
public record StoreSettings(String name, String connectString, Layout layout, StoreOptions options,
		@Nullable String scheme, byte[] credentials, Duration connectionTimeout, Duration tickTime, Duration ttl) {
}
