package io.distributedlock.job;

import java.time.Duration;

/**
 * Compares durations.
 */
final class Durations {

	private Durations() {
	}

	static Duration min(Duration one, Duration other) {
		return (one.compareTo(other) < 0) ? one : other;
	}

	static Duration max(Duration one, Duration other) {
		return (one.compareTo(other) > 0) ? one : other;
	}

}
