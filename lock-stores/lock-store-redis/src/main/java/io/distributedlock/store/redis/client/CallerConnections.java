package io.distributedlock.store.redis.client;

import java.util.List;
import java.util.function.BiConsumer;

import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;

/**
 * Open connections on which a calling thread runs a script itself.
 */
interface CallerConnections {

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
	 * Returns the idle connections to their pool, which closes those that stay unused.
	 * Never blocks.
	 */
	void returnIdle();

	/**
	 * Closes the connections, and waits for those that are in use.
	 * @param deadline the {@link System#nanoTime()} at which to stop waiting
	 */
	void close(long deadline) throws InterruptedException;

}
