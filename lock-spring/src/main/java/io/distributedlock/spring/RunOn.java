package io.distributedlock.spring;

/**
 * The instances that run a method with {@code @Scheduled}.
 *
 * @see DistributedLock#runOn
 */
public enum RunOn {

	/**
	 * A cron job runs on one instance, unless the lock has {@code minHold} or
	 * {@code keepFor}, or is a read lock or a semaphore. Startup fails if the intent is
	 * ambiguous, as with {@code fixedRate}, {@code fixedDelay}, or a {@code waitTime}
	 * above zero.
	 */
	DEFAULT,

	/**
	 * One instance runs each cron trigger, or each interval of a {@code fixedRate} or
	 * {@code fixedDelay}. The others skip it without an error. The method must be
	 * synchronous.
	 */
	ONE_INSTANCE,

	/**
	 * Every instance runs the method, one after the other. Unless {@code waitTime} is
	 * set, a synchronous method waits for its turn until its next trigger, and at most
	 * for {@code maxHold}.
	 */
	EVERY_INSTANCE

}
