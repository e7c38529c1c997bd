package io.distributedlock.spring.persistence;

import io.distributedlock.LockKey;

/**
 * A library that gives again what a thread has read before.
 */
interface RememberedReads {

	/**
	 * Lets the next read come from the database.
	 * @param resource what Spring has bound to the thread, of this library or of another
	 * @param key the lock that the thread has just been granted
	 * @throws RuntimeException if changes that are not written yet rest on data that
	 * somebody else has changed since
	 */
	void forget(Object resource, LockKey key);

}
