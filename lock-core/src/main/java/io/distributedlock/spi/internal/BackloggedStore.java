package io.distributedlock.spi.internal;

/**
 * A store that queues its commands, and can therefore report a {@link BacklogException}.
 */
public interface BackloggedStore {

	/**
	 * Returns whether the server is answering commands that have had to wait for long.
	 */
	boolean hasBacklog();

}
