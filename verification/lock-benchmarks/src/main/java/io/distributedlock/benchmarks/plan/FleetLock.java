package io.distributedlock.benchmarks.plan;

/**
 * The kind of lock that a fleet uses.
 */
public enum FleetLock {

	/** The library's default lock. */
	ORDINARY,

	/** A lock that is granted in the order of arrival. */
	FAIR,

	/** A semaphore. */
	SEMAPHORE;

	/**
	 * Returns how many callers can hold the lock together.
	 */
	public int permits() {
		return (this == SEMAPHORE) ? 3 : 1;
	}

}
