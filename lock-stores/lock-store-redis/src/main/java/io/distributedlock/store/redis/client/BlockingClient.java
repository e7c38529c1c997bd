package io.distributedlock.store.redis.client;

import java.net.InetAddress;
import java.util.Set;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * A connection factory for clients that block, with what a transport has to know of it.
 */
interface BlockingClient extends AutoCloseable {

	/**
	 * Returns the factory whose connections are used.
	 */
	RedisConnectionFactory connections();

	/**
	 * Returns how to listen on a channel.
	 */
	Listening listening(byte[] channel, RedisTransport.Subscriber subscriber);

	/**
	 * Tells whether keys are spread over a cluster.
	 */
	boolean cluster();

	/**
	 * Names the server, for messages.
	 */
	String address();

	/**
	 * Returns how many commands may be under way at once.
	 */
	int parallelism();

	/**
	 * Returns the connections on which calling threads can do their own I/O, or null if
	 * the client does not support that.
	 */
	default @Nullable CallerConnections callerConnections() {
		return null;
	}

	/**
	 * Verifies that a new client can use its server.
	 */
	default void verify(RedisConnection connection) {
		connection.ping();
	}

	/**
	 * Runs a command for a key. In a Cluster, a failure updates the client's topology.
	 */
	default <T> T execute(byte[] key, Supplier<T> command) {
		return command.get();
	}

	/**
	 * Implements {@link RedisTransport#resolve()}.
	 */
	default Set<InetAddress> resolve() {
		return Set.of();
	}

	@Override
	void close();

}
