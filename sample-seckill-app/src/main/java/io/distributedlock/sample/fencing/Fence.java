package io.distributedlock.sample.fencing;

/**
 * Where a transaction shows the fencing token of its lock, before it reads.
 */
@FunctionalInterface
public interface Fence {

	/**
	 * Lets the current transaction in, unless a later holder of the lock has been here.
	 * @param name name of a lock that the caller holds
	 * @param key the parts of its key
	 * @return the token that was shown
	 */
	long enter(String name, Object... key);

}
