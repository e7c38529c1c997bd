package io.distributedlock.store.redis.replica;

import java.util.concurrent.CompletionStage;

/**
 * A connection to a primary that never reconnects, and has one user at a time. No method
 * blocks.
 */
interface ReplicaConnection {

	/**
	 * Returns false if the connection is known to be lost.
	 */
	boolean isOpen();

	/**
	 * Writes the scripts of a batch and its WAIT, and reports all replies to the batch.
	 */
	void send(ReplicaBatch batch);

	/**
	 * Sends PING.
	 * @return a stage that fails if the connection is unusable
	 */
	CompletionStage<?> ping();

	/**
	 * Interrupts the current use, if the client can do that.
	 */
	void abort();

	/**
	 * Closes a connection that is not in use.
	 */
	void close();

}
