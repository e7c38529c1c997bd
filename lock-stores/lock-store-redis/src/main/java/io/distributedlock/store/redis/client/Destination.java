package io.distributedlock.store.redis.client;

import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisNode;

/**
 * The server and the database that a client connects to.
 *
 * @param application the connection factory whose settings are used
 * @param database the database that the factory had selected when the store was built,
 * because the application can select another one later
 * @param primary the server that the Sentinels name, or null for that of the factory
 * @param lastAddresses shared by all clients of a store, because they are replaced
 */
public record Destination(RedisConnectionFactory application, int database, @Nullable RedisNode primary,
		LastAddresses lastAddresses) {

	public Destination(RedisConnectionFactory application, int database, @Nullable RedisNode primary) {
		this(application, database, primary, new LastAddresses());
	}

	/**
	 * Returns the default database on the server of a factory.
	 */
	public static Destination of(RedisConnectionFactory application) {
		return new Destination(application, 0, null);
	}

	public Destination at(@Nullable RedisNode primary) {
		return new Destination(this.application, this.database, primary, this.lastAddresses);
	}

}
