package io.distributedlock.boot.autoconfigure.properties;

import java.time.Duration;

/**
 * Writes durations as people type them into properties, and checks such properties.
 */
public final class Times {

	private Times() {
	}

	public static String text(Duration time) {
		long millis = time.toMillis();
		return (millis < 10_000 && millis % 1000 != 0 || millis == 0) ? millis + "ms" : time.toSeconds() + "s";
	}

	public static void requirePositive(String property, Duration value) {
		if (value.isNegative() || value.isZero()) {
			throw new IllegalArgumentException(property + " is " + value.toMillis() + "ms. It must be greater than 0.");
		}
	}

}
