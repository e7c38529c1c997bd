package io.distributedlock.store.zookeeper.session;

import java.time.Duration;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How long sessions are asked for.
 */
@Tag("gate")
class SessionsTests {

	@Test
	void sessionsAreRoundedUpByASixteenthAtMost() {
		for (long millis = 500; millis < 100_000; millis += 37) {
			long rounded = Sessions.rounded(Duration.ofMillis(millis)).toMillis();
			assertThat(rounded).isBetween(millis, millis + millis / 16 + 1);
		}
		assertThat(Sessions.rounded(Duration.ofSeconds(34))).isEqualTo(Sessions.rounded(Duration.ofMillis(34_100)));
	}

}
