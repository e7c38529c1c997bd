package io.distributedlock.store.redis.client;

import java.util.List;

import io.distributedlock.store.redis.protocol.ScriptText;

/**
 * Runs scripts and waits for replicas, on connections of its own (rules R1 and R9). WAIT
 * blocks its connection, so the connections of all other commands are never used for it.
 */
public interface ReplicaCalls extends AutoCloseable {

	/** The connections to each primary for acquisitions, and again for renewals. */
	int CONNECTIONS = 4;

	/**
	 * Does what {@link RedisTransport#runAndWait} says.
	 */
	void run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			RedisTransport.ReplicatedAnswer answer);

	/**
	 * The server has not answered for a while.
	 */
	void suspect();

	/**
	 * Checks the idle connections, without blocking.
	 */
	void ping();

	@Override
	void close();

}
