package io.distributedlock.store.redis.client;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;

import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.protocol.RedisErrors;

/**
 * A connection factory of a kind we cannot make a second one of. Its connections are
 * shared with the application.
 */
public final class ForeignClient implements BlockingClient {

	private static final Logger logger = LoggerFactory.getLogger(ForeignClient.class);

	private static final int PARALLELISM = 4;

	private final RedisConnectionFactory connections;

	private final boolean cluster;

	public ForeignClient(RedisConnectionFactory connections) {
		this.connections = connections;
		this.cluster = isCluster(connections);
		// Not a warning, because the size of the pool is unknown.
		logger.info(
				"{} is not a Lettuce or Jedis connection factory, so locks share its connections with the"
						+ " application. They use up to {} connections for each Redis server.",
				connections.getClass().getName(), PARALLELISM + 1);
	}

	private boolean isCluster(RedisConnectionFactory factory) {
		try (RedisConnection connection = factory.getConnection()) {
			return connection instanceof org.springframework.data.redis.connection.RedisClusterConnection;
		}
		catch (RuntimeException ex) {
			StoreException failure = RedisErrors.translate(ex, address());
			throw failure;
		}
	}

	@Override
	public RedisConnectionFactory connections() {
		return this.connections;
	}

	@Override
	public Listening listening(byte[] channel, RedisTransport.Subscriber subscriber) {
		return new ForeignListening(this.connections, channel, subscriber);
	}

	@Override
	public boolean cluster() {
		return this.cluster;
	}

	@Override
	public String address() {
		return this.connections.toString();
	}

	@Override
	public int parallelism() {
		return PARALLELISM;
	}

	@Override
	public void close() {
		// It belongs to the application.
	}

}
