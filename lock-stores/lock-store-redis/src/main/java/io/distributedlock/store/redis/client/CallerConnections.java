package io.distributedlock.store.redis.client;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;

/**
 * Open connections on which a calling thread runs a script itself.
 */
interface CallerConnections {

	/**
	 * Returns whether the client's connections can be borrowed. An application can
	 * replace the pool of Jedis with a custom provider.
	 * @param nativeConnection the native connection of the client
	 * @return false if the other methods must not be used
	 */
	boolean supports(Object nativeConnection);

	/**
	 * Runs a script on the current thread if a connection is idle. Never connects.
	 * @param script the script
	 * @param withSource whether to send its text instead of its digest
	 * @param keys its keys
	 * @param arguments its arguments
	 * @param deadline the {@link System#nanoTime()} at which to stop waiting for the
	 * reply
	 * @param answer receives the reply or the error before this method returns
	 * @return false if nothing was sent
	 */
	boolean run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments, long deadline,
			BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer);

	/**
	 * Runs a script on the next connection that becomes available.
	 * @param script the script
	 * @param withSource whether to send its text instead of its digest
	 * @param keys its keys
	 * @param arguments its arguments
	 * @param wanted whether to continue waiting for a connection
	 * @return the reply
	 */
	List<byte[]> runWhenAvailable(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted);

	/**
	 * Publishes a message on the next connection that becomes available.
	 * @param channel the channel
	 * @param message the message
	 */
	void publish(byte[] channel, byte[] message);

	/**
	 * Runs {@code INFO} on the next connection that becomes available.
	 * @param section the section
	 * @return the reply
	 */
	String info(String section);

	/**
	 * Checks the connections that commands do not need, and returns them to their pool,
	 * which closes those that stay unused. Keeps at least one. Never blocks.
	 */
	void ping();

	/**
	 * Closes the connections, and waits for those that are in use.
	 * @param deadline the {@link System#nanoTime()} at which to stop waiting
	 */
	void close(long deadline) throws InterruptedException;

}
