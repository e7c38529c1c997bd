package io.distributedlock.spring.job;

/**
 * What an instance has done with a trigger of a job.
 */
public enum JobOutcome {

	/** This instance has started the run, which has not failed. */
	RAN_HERE,

	/** Another instance has started the run. */
	RAN_ELSEWHERE,

	/** The lock was busy, so this instance has not started the run. */
	SKIPPED_AS_BUSY,

	/** The store was unavailable, or the run on this instance threw an exception. */
	FAILED

}
