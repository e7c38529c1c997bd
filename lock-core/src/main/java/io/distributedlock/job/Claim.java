package io.distributedlock.job;

/**
 * Decides among the instances which one runs a call of a job. One thread calls
 * {@link #claim}, then {@link #start} if the job's locks were acquired, and always
 * {@link #close}.
 */
public sealed interface Claim extends AutoCloseable permits TriggerClaim, IntervalClaim {

	/**
	 * Acquires the markers of the call.
	 * @throws io.distributedlock.LockStoreException if the store stays unavailable
	 */
	Result claim();

	/**
	 * Records that the run begins, so that it is not repeated even if it fails.
	 */
	void start();

	/**
	 * Stops excluding further runs, because the run has lost its lock, for example at its
	 * {@code maxHold}. Any thread may call this method, which does not block.
	 */
	void abandon();

	/**
	 * Releases the markers. If the run has not started, another instance can claim it.
	 */
	@Override
	void close();

	/**
	 * The result of a claim.
	 */
	enum Result {

		/** This call may run. */
		CLAIMED,

		/** Another call has started the run. */
		TAKEN,

		/** Another instance has claimed the run, but has not acquired its locks yet. */
		PENDING,

		/** The previous run has not ended. */
		OVERLAPPING,

		/** This instance has already started a run in the current interval. */
		COVERED

	}

}
