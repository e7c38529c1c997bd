package io.distributedlock.store.redis.replica;

import java.time.Duration;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;

/**
 * How many replicas must have a grant before it counts (rule R9).
 *
 * @param replicas how many, 0 for none, or {@link #ONLINE}
 * @param timeout how long they may take to say so
 */
public record ReplicaRule(int replicas, Duration timeout) {

	/** No replica is waited for. */
	public static final ReplicaRule NONE = new ReplicaRule(0, Duration.ZERO);

	/** The replicas that are online and acknowledge, which may be none. */
	public static final int ONLINE = -1;

	public boolean followsOnlineReplicas() {
		return this.replicas == ONLINE;
	}

	/**
	 * Returns whether a grant fails without a certain number of replicas.
	 */
	public boolean isStrict() {
		return this.replicas > 0;
	}

	/**
	 * Returns when WAIT must give up. By default, a grant counts after that, so the reply
	 * must arrive in time even from a distant server.
	 * @param deadline the {@link System#nanoTime()} at which the call times out
	 */
	public long waitUntil(long deadline) {
		return isStrict() ? lastMoment(deadline) : deadline - (deadline - System.nanoTime()) * 2 / 5;
	}

	static long lastMoment(long deadline) {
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
