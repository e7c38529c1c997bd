package io.distributedlock.store.redis.redlock;

import java.time.Duration;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule R15: the short version of {@link RollingRestartDrill}.
 */
@Tag("all")
class RollingRestartFailoverTests {

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void noLockIsLostWhileAllServersAreRestartedWithoutTheirData(String client) {
		try (RollingRestart restart = new RollingRestart(client, 3, Duration.ofSeconds(4))) {
			assertThat(restart.run(5, Duration.ZERO, Duration.ofSeconds(10), true))
				.isEqualTo(new RollingRestart.Result(20, 0, 0));
		}
	}

}
