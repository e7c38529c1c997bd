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
	SEMAPHORE,

	/** A semaphore with so many permits that the store can limit its throughput. */
	LARGE_SEMAPHORE;

	/**
	 * Returns how many callers can hold the lock together.
	 */
	public int permits() {
		return switch (this) {
			case ORDINARY, FAIR -> 1;
			case SEMAPHORE -> 3;
			case LARGE_SEMAPHORE -> 50;
		};
	}

}
