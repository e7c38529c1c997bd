package io.distributedlock.boot.autoconfigure.advisor;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * Measures pauses of this JVM by how late a thread wakes up, which shows collections,
 * throttling and frozen machines alike. One thread ticks, any may read.
 */
final class Pauses {

	static final Duration TICK = Duration.ofMillis(200);

	private static final long MEMORY = Duration.ofHours(1).toNanos();

	private @Nullable Long ticked;

	private long longestAt;

	private volatile long longest;

	void tick() {
		long now = System.nanoTime();
		long late = (this.ticked != null) ? now - this.ticked - TICK.toNanos() : 0;
		this.ticked = now;
		if (late >= this.longest || now - this.longestAt > MEMORY) {
			this.longest = Math.max(0, late);
			this.longestAt = now;
		}
	}

	/** Returns the longest pause, which is forgotten after an hour. */
	Duration longest() {
		return Duration.ofNanos(this.longest);
	}

}
