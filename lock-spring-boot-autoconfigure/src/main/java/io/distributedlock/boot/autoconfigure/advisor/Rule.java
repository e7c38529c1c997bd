package io.distributedlock.boot.autoconfigure.advisor;

/**
 * What the advisor looks for, most urgent first, each with what it leads to.
 */
public enum Rule {

	STORE_OUT("critical", "Callers receive a LockStoreException, and held locks are lost when their ttl expires."),

	KEYS_EVICTED("critical", "If a held lock was evicted, two holders may have run concurrently."),

	REPLICAS_NOT_AWAITED("critical",
			"A failover can lose kept keys, detached locks, and the locks of a holder that is paused or cut off."
					+ " Two holders can then run concurrently."),

	SENTINELS_DISAGREE("critical", "Instances that reach different Sentinels can hold the same lock."),

	TTL_BELOW_HOLD("critical",
			"The lock expires while its critical section is running, so the next holder runs concurrently."),

	HOLDER_HANGS("warning",
			"No other caller can acquire the lock until the holder releases it or exceeds its max-hold."),

	NOBODY_SERVED("warning", "Callers of this instance fail until the holder releases the lock."),

	POOL_EXHAUSTED("warning",
			"If waiting callers occupy all connections, the holder cannot"
					+ " obtain one, and all callers block until they time out."),

	DEMAND_ABOVE_CAPACITY("warning",
			"Requests arrive faster than one key can serve them."
					+ " A longer wait time does not help while the overload lasts."),

	WAIT_BELOW_HOLD("warning", "A caller is likely to time out even if only one other caller is ahead of it."),

	MIN_HOLD_ABOVE_SCHEDULE("warning",
			"Runs of the scheduled job are skipped on all instances, because the"
					+ " minimum-hold period of the previous run has not elapsed."),

	TTL_NEAR_PAUSE("warning",
			"A pause of two thirds of the ttl can let the lock expire while its critical section is running."),

	TTL_NEAR_COMMAND_TIMEOUT("warning",
			"Commands are limited to a sixth of the ttl, so a few slow responses can let the lock expire."),

	SLOW_STORE("warning",
			"Each locked call incurs this latency twice, and the throughput of a contended key decreases."),

	EVICTION_POLICY("warning",
			"When its memory is full, the server can evict held locks, so two holders can run concurrently."),

	SERVER_RESTARTED("warning",
			"Holders may have lost their locks, so two holders may have run concurrently. Kept keys and detached"
					+ " locks may also have been lost, unless the server had written them to disk."),

	NEED_NOT_MET("warning", "The lock does not meet the requirements that are declared in its 'needs' properties."),

	TOO_MANY_NAMES("warning",
			"Additional lock names share the metrics of the name 'other', so alerts cannot distinguish them."),

	NO_PERSISTENCE("info",
			"A restart of the server loses the locks, kept keys and detached locks that no running instance"
					+ " restores, for example because it is paused or cut off."),

	NEVER_CONTENDED("info",
			"Either calls rarely overlap, or each call uses a different key and the lock protects nothing.");

	private final String severity;

	private final String consequence;

	Rule(String severity, String consequence) {
		this.severity = severity;
		this.consequence = consequence;
	}

	public String severity() {
		return this.severity;
	}

	public String consequence() {
		return this.consequence;
	}

}
