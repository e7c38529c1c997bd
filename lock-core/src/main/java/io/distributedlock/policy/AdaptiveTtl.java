package io.distributedlock.policy;

import java.time.Duration;

import io.distributedlock.LockSettings;

/**
 * How the ttl of leases without renewal follows the time for which the lock is held: the
 * 99.9th percentile of recent hold times of this JVM, times a margin, within bounds.
 *
 * @param min never less than this; at least {@link LockSettings#MIN_TTL}
 * @param max never more than this, so that nobody waits longer for a dead holder
 * @param margin what the percentile is multiplied with, from 1.1 to 100: leases must
 * outlive slower holds than have been seen
 */
public record AdaptiveTtl(Duration min, Duration max, double margin) {

	/**
	 * Checks the settings.
	 * @throws IllegalArgumentException if one is out of range; the message says what to
	 * type
	 */
	public AdaptiveTtl {
		if (min.compareTo(LockSettings.MIN_TTL) < 0) {
			throw new IllegalArgumentException("adaptive-ttl.min is " + min.toMillis() + "ms, but it must be at least "
					+ LockSettings.MIN_TTL.toMillis() + "ms. For example, set min = 1s.");
		}
		if (max.compareTo(min) < 0 || max.compareTo(LockSettings.MAX_DURATION) > 0) {
			throw new IllegalArgumentException(
					"adaptive-ttl.max is " + max.toMillis() + "ms, but it must be between adaptive-ttl.min ("
							+ min.toMillis() + "ms) and " + LockSettings.MAX_DURATION.toDays() + "d.");
		}
		if (!(margin >= 1.1 && margin <= 100)) {
			throw new IllegalArgumentException(
					"adaptive-ttl.margin is " + margin + ", but it must be between 1.1 and 100. A margin of 2 sets"
							+ " the ttl to twice the 99.9th percentile of the hold time.");
		}
	}

}
