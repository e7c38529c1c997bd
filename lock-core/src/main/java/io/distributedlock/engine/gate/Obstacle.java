package io.distributedlock.engine.gate;

import org.jspecify.annotations.Nullable;

/**
 * Who or what keeps a caller from its lock.
 *
 * @param text what the caller reads, empty if nothing is known
 * @param holder the instance, or the owner in this one, that has the lock; null if none
 * is known
 * @param kept whether the lock is known to be in its minimum-hold period
 */
record Obstacle(String text, @Nullable String holder, boolean kept) {

	static final Obstacle UNKNOWN = new Obstacle("", null, false);

	/** The stores do not all report how much of the period remains. */
	static final Obstacle KEPT = new Obstacle("kept after its release because of minHold or keepFor", null, true);

}
