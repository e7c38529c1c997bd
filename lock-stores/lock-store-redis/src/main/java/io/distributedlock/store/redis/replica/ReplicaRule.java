package io.distributedlock.store.redis.replica;

import java.time.Duration;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;

/**
 * How many replicas must have a grant before it counts (rule R9).
 *
 * @param replicas how many, 0 for none
 * @param timeout how long they may take to say so
 */
public record ReplicaRule(int replicas, Duration timeout) {

	/** No replica is waited for. */
	public static final ReplicaRule NONE = new ReplicaRule(0, Duration.ZERO);

	/**
	 * Tells whether any replica is waited for.
	 */
	public boolean isOn() {
		return this.replicas != 0;
	}

	/**
	 * Returns when WAIT must give up, so that its reply arrives before a deadline.
	 * @param deadline the {@link System#nanoTime()} at which the call times out
	 */
	public static long waitUntil(long deadline) {
		return deadline - Math.max(10_000_000, (deadline - System.nanoTime()) / 10);
	}

	/**
	 * Makes the exception for a grant that too few replicas have.
	 * @param acknowledged how many have it
	 * @param address names the server
	 */
	public StoreException tooFew(int acknowledged, String address) {
		String demand = "The required number is set by distributed-lock.redis.wait-replicas=" + this.replicas + ".";
		return StoreFailures.outcomeUnknownRetryable("Only " + acknowledged + " of " + this.replicas
				+ " Redis replicas acknowledged the lock record within " + this.timeout.toMillis()
				+ " ms, so the command is treated as failed. INFO replication on the primary shows which"
				+ " replicas are missing or lagging. " + demand + " [server " + address + "]", null);
	}

}
