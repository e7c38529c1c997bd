package io.distributedlock.spring.method;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;

import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.format.datetime.standard.DurationFormatterUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link DurationText}.
 */
class DurationTextTests {

	private static final List<String> PIECES = List.of("0", "1", "30", "1d", "2h", "5m", "45s", "500ms", "7us", "9ns",
			"9223372036854775807", "d", "h", "m", "s", "S", "MS", "x", " ", "+", "-", "(", ")", ".", "P", "PT", "pt");

	@ParameterizedTest
	@CsvSource({ "10s, PT10S", "500MS, PT0.5S", "1m30s, PT1M30S", "1h 5ms, PT1H0.005S", "-(1d2h), PT-26H", "0, PT0S",
			"PT1M, PT1M" })
	void parsesEachStyle(String text, Duration expected) {
		assertThat(DurationText.parse(text)).isEqualTo(expected);
	}

	@Test
	void acceptsAndRejectsTheSameTextsAsSpring() {
		Random random = new Random(Seeds.fixed(1));
		int accepted = 0;
		for (int i = 0; i < 20_000; i++) {
			StringBuilder pieces = new StringBuilder();
			random.ints(random.nextInt(5), 0, PIECES.size()).mapToObj(PIECES::get).forEach(pieces::append);
			String text = pieces.toString();
			Optional<Duration> expected = parse(DurationFormatterUtils::detectAndParse, text);
			assertThat(parse(DurationText::parse, text)).as("'%s'", text).isEqualTo(expected);
			accepted += expected.isPresent() ? 1 : 0;
		}
		assertThat(accepted).isGreaterThan(1000);
	}

	private static Optional<Duration> parse(Function<String, Duration> parser, String text) {
		try {
			return Optional.of(parser.apply(text));
		}
		catch (IllegalArgumentException ex) {
			return Optional.empty();
		}
	}

}
