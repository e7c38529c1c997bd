package io.distributedlock.spring.method;

import java.time.Duration;

import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/**
 * Parses the durations in annotations: {@code 10s}, {@code 1m30s} or {@code PT1M}.
 */
public final class DurationText {

	private DurationText() {
	}

	/**
	 * Parses a duration. A number without a unit means milliseconds.
	 * @param text the text of the attribute
	 * @return the duration
	 * @throws IllegalArgumentException if the text is not a duration, or is too large
	 */
	public static Duration parse(String text) {
		return DurationFormatterUtils.detectAndParse(text, DurationFormat.Unit.MILLIS);
	}

}
