package io.distributedlock.store.redis.client;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.api.StatefulConnection;
import org.jspecify.annotations.Nullable;

/**
 * The Cluster connections of a client, which must be closed before the client is. The
 * client would close each node connection twice, directly and through the Cluster
 * connection that owns it, and log a warning for each.
 */
final class LettuceClusterConnections {

	private final Set<StatefulConnection<?, ?>> connections = ConcurrentHashMap.newKeySet();

	<C extends StatefulConnection<?, ?>> C add(C connection) {
		this.connections.removeIf(LettuceClusterConnections::isClosed);
		this.connections.add(connection);
		return connection;
	}

	/**
	 * Closes the connections. The result completes normally in any case, because the
	 * client closes whatever remains.
	 */
	CompletableFuture<@Nullable Void> close() {
		return CompletableFuture
			.allOf(this.connections.stream()
				.filter((connection) -> !isClosed(connection))
				.map(StatefulConnection::closeAsync)
				.toArray(CompletableFuture<?>[]::new))
			.orTimeout(1, TimeUnit.SECONDS)
			.handle((closed, failure) -> null);
	}

	/**
	 * {@code isOpen()} is not the opposite: it is also false during a reconnect.
	 */
	private static boolean isClosed(StatefulConnection<?, ?> connection) {
		return connection instanceof RedisChannelHandler<?, ?> handler && handler.isClosed();
	}

}
