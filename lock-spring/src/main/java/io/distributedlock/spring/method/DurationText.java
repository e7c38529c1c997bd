package io.distributedlock.spring.method;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the durations in annotations: {@code 10s}, {@code 1m30s} or {@code PT1M}. The
 * syntax is that of Spring's {@code DurationFormatterUtils}, which Spring Boot 3.2 and
 * 3.3 do not have.
 */
public final class DurationText {

	private static final List<String> SUFFIXES = List.of("d", "h", "m", "s", "ms", "us", "ns");

	private static final List<ChronoUnit> UNITS = List.of(ChronoUnit.DAYS, ChronoUnit.HOURS, ChronoUnit.MINUTES,
			ChronoUnit.SECONDS, ChronoUnit.MILLIS, ChronoUnit.MICROS, ChronoUnit.NANOS);

	private static final Pattern SINGLE_UNIT = Pattern.compile("([+-]?\\d+)((?i)[dhms]|[mun]s)?");

	/** Has one group for each of the units, in their order. */
	private static final Pattern SEVERAL_UNITS = Pattern
		.compile("[+-]?\\(?\\s?(?:(\\d+)" + String.join(")?\\s?(?:(\\d+)", SUFFIXES) + ")?\\)?");

	private DurationText() {
	}

	/**
	 * Parses a duration. A number without a unit means milliseconds.
	 * @param text the text of the attribute
	 * @return the duration
	 * @throws IllegalArgumentException if the text is not a duration, or is too large
	 */
	public static Duration parse(String text) {
		Matcher single = SINGLE_UNIT.matcher(text);
		Matcher several = SEVERAL_UNITS.matcher(text);
		try {
			if (single.matches()) {
				String suffix = (single.group(2) != null) ? single.group(2).toLowerCase(Locale.ROOT) : "ms";
				return Duration.of(Long.parseLong(single.group(1)), UNITS.get(SUFFIXES.indexOf(suffix)));
			}
			if (!text.isBlank() && several.matches()) {
				return text.startsWith("-") ? sum(several).negated() : sum(several);
			}
			return Duration.parse(text);
		}
		catch (DateTimeException | ArithmeticException ex) {
			throw new IllegalArgumentException("'" + text + "' is not a valid duration", ex);
		}
	}

	private static Duration sum(Matcher amounts) {
		Duration sum = Duration.ZERO;
		for (int i = 0; i < UNITS.size(); i++) {
			String amount = amounts.group(i + 1);
			if (amount != null) {
				sum = sum.plus(Long.parseLong(amount), UNITS.get(i));
			}
		}
		return sum;
	}

}
