package io.distributedlock.store.redis.sentinel;

import java.time.Duration;

import org.springframework.data.redis.connection.RedisNode;

/**
 * Passes the reports of three Sentinels to a tracker, for the tests of other packages.
 */
public final class SentinelVotes {

	private SentinelVotes() {
	}

	/** Lets some Sentinels name the primary. The reports do not expire during a test. */
	public static void cast(PrimaryTracker tracker, int votes, int replicas) {
		long now = System.nanoTime() + Duration.ofHours(1).toNanos();
		tracker.connect(3, now);
		tracker.beginSelection(now);
		for (int i = 0; i < votes; i++) {
			tracker.update("sentinel-" + i, new SentinelReport(new RedisNode("a", 1), 1, false, replicas, true), now);
		}
	}

}
