package io.distributedlock.hook;

import io.distributedlock.Lease;

/**
 * A lease that can remain held after the application has closed it.
 */
public interface DeferrableLease extends Lease {

	/**
	 * Returns whether an earlier lease of the same owner is open, and excludes at least
	 * the callers that this lease excludes.
	 */
	boolean isCovered();

	/** Returns whether the key would remain taken if this lease were released now. */
	boolean outlastsRelease();

	/** Lets the next call of a release method release the lock. */
	void endDeferral();

	/**
	 * Decides whether a lease remains held when the application closes it.
	 */
	@FunctionalInterface
	interface Deferral {

		/**
		 * Called at most once for each lease, on the thread that closes it.
		 * @return true if the implementation will release the lease later
		 */
		boolean defer(DeferrableLease lease);

	}

}
