package io.distributedlock.hook;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * What is known of the hold times of a lock name whose ttl follows them.
 *
 * @param name what the lock protects
 * @param holds how many holds have ended
 * @param quantile 99.9 % of the recent ones did not take longer; at most 9 % too high
 * @param ttl the ttl of new leases, or null while the configured one counts
 */
public record ObservedHoldTime(String name, long holds, Duration quantile, @Nullable Duration ttl) {
}
