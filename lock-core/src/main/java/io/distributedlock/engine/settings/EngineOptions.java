package io.distributedlock.engine.settings;

import io.distributedlock.engine.time.Clock;
import io.distributedlock.policy.TtlDivisors;

/**
 * How the engine works, in nanoseconds where it is a time.
 *
 * @param recheck how often a waiting JVM asks the store again
 * @param commandTimeout longest time for a store command
 * @param deadlockThreshold after which wait a deadlock is looked for, {@link Clock#NEVER}
 * for none
 * @param maxWaiters how many callers may wait for the locks of one store
 */
public record EngineOptions(long recheck, long commandTimeout, long deadlockThreshold, int maxWaiters) {

	private static final long GRACE = 50_000_000;

	/**
	 * A command that takes longer than a sixth of the ttl leaves too few tries for a
	 * renewal.
	 */
	public long commandTimeout(long ttl) {
		return Math.min(this.commandTimeout, ttl / TtlDivisors.COMMAND_TIMEOUT);
	}

	/**
	 * Returns for how long a caller waits beyond its limit for the store's own words.
	 */
	public long lastAnswer(long ttl) {
		return commandTimeout(ttl) + GRACE;
	}

}
