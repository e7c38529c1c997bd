package io.distributedlock.store.redis.replica;

import java.time.Duration;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;

/**
 * How many replicas must have a grant before it counts (rule R9).
 *
 * @param replicas how many, 0 for none, or {@link #ALL}
 * @param timeout how long they may take to say so
 */
public record ReplicaRule(int replicas, Duration timeout) {

	/** No replica is waited for. */
	public static final ReplicaRule NONE = new ReplicaRule(0, Duration.ZERO);

	/** All replicas that are known; how many that is, {@code replicas.lua} says. */
	public static final int ALL = -1;

	/**
	 * Tells whether any replica is waited for.
	 */
	public boolean isOn() {
		return this.replicas != 0;
	}

	boolean all() {
		return this.replicas == ALL;
	}

	/**
	 * Makes the exception for a grant that too few replicas have.
	 * @param acknowledged how many have it
	 * @param demanded how many have to
	 * @param key where the number of known replicas is kept
	 * @param address names the server
	 */
	public StoreException tooFew(int acknowledged, int demanded, String key, String address) {
		String demand = all() ? "At least one replica is required, and so are all replicas that were online before"
				+ " (distributed-lock.redis.wait-replicas=all). If a replica was removed permanently, SET the" + " key "
				+ key + " to 0 on the primary. If this Redis is not meant to have replicas, remove wait-replicas."
				: "The required number is set by distributed-lock.redis.wait-replicas=" + demanded + ".";
		return StoreFailures.outcomeUnknownRetryable("Only " + acknowledged + " of " + demanded
				+ " Redis replicas acknowledged the lock record within " + this.timeout.toMillis()
				+ " ms, so the command is treated as failed. INFO replication on the primary shows which"
				+ " replicas are missing or lagging. " + demand + " [server " + address + "]", null);
	}

}
