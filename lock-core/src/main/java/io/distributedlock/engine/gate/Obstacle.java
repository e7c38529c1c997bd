package io.distributedlock.engine.gate;

import org.jspecify.annotations.Nullable;

/**
 * Who or what keeps a caller from its lock.
 *
 * @param text what the caller reads, empty if nothing is known
 * @param holder the instance, or the owner in this one, that has the lock; null if none
 * is known
 */
record Obstacle(String text, @Nullable String holder) {

	static final Obstacle UNKNOWN = new Obstacle("", null);

}
