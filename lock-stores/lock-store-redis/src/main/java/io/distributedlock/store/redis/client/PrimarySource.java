package io.distributedlock.store.redis.client;

import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisNode;

/**
 * Knows which server is the primary.
 */
public interface PrimarySource extends AutoCloseable {

	/**
	 * Returns a source for the server that the application's connection factory names.
	 */
	static PrimarySource configured() {
		Term term = new Term(null, false);
		return () -> term;
	}

	/**
	 * Returns the current term, without blocking. Every change results in a new object.
	 */
	Term current();

	/**
	 * Waits until the primary is known.
	 * @param listener called on any thread after the term has changed; must not block
	 */
	default void start(Runnable listener) {
	}

	@Override
	default void close() {
	}

	/**
	 * A period in which the primary does not change. Terms are compared by identity,
	 * because the same server can be the primary again later.
	 *
	 * @param primary the server, or null for the one that the connection factory names
	 * @param paused whether a replica is being promoted to replace the server
	 */
	record Term(@Nullable RedisNode primary, boolean paused) {
	}

}
