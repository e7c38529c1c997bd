package io.distributedlock.boot.autoconfigure.advisor;

/**
 * What the advisor looks for, most urgent first, each with what it leads to.
 */
public enum Rule {

	STORE_OUT("critical", "Callers get a LockStoreException, and held locks are lost when their ttl is over."),

	KEYS_EVICTED("critical", "Held locks may have been among them, and then two holders ran at once."),

	REPLICAS_NOT_AWAITED("critical", "A failover can lose a grant, and then two holders run at once."),

	TTL_BELOW_HOLD("critical", "The lock ends while its work runs, and the next holder runs beside it."),

	HOLDER_HANGS("warning", "Nobody else gets the key until the holder comes back or its max-hold is over."),

	NOBODY_SERVED("warning", "Callers of this instance fail for as long as the holder keeps the key."),

	POOL_EXHAUSTED("warning", "If waiters keep connections, the holder gets none, and all wait for their timeouts."),

	DEMAND_ABOVE_CAPACITY("warning",
			"More work comes than one key can serve. While that lasts, a longer wait time cannot help."),

	WAIT_BELOW_HOLD("warning", "A caller that meets just one other is likely to be refused."),

	MIN_HOLD_ABOVE_SCHEDULE("warning", "Runs are skipped on all instances, since the last one still keeps the lock."),

	TTL_NEAR_PAUSE("warning", "A pause of two thirds of the ttl can cost the lock while its work goes on."),

	TTL_NEAR_COMMAND_TIMEOUT("warning", "Commands get only a sixth of the ttl, so a few slow answers cost the lock."),

	SLOW_STORE("warning", "Each locked call pays it twice, and a busy key serves fewer callers."),

	EVICTION_POLICY("warning", "When its memory is full it drops held locks, and two holders run at once."),

	SERVER_RESTARTED("warning", "Locks that it had not written to disk were free while their holders worked."),

	NEED_NOT_MET("warning", "The lock does not give what its needs say."),

	TOO_MANY_NAMES("warning", "Further names share the meters of 'other', and alerts cannot tell them apart."),

	NO_PERSISTENCE("info", "After a restart all locks are free, and only fencing tokens stop their old holders."),

	NEVER_CONTENDED("info", "Either calls rarely meet, or the key differs for each call and protects nothing.");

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
