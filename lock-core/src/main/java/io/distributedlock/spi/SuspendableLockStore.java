package io.distributedlock.spi;

/**
 * A store that can do without open connections while the application is stopped, for
 * example for a checkpoint of the JVM. Both methods may be called repeatedly, may block
 * for a few command timeouts, and do not throw if the server is unavailable.
 */
public interface SuspendableLockStore extends LockStore {

	/**
	 * Closes the connections and stops using the server in the background. Commands still
	 * work, on a temporary connection, so that a lock that is still held can be renewed
	 * and released. Signals do not arrive.
	 */
	void suspend();

	/**
	 * Reopens the connections and subscribes to signals again.
	 */
	void resume();

}
