package io.distributedlock.store.redis.redlock;

import java.time.Duration;

import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A rolling restart as described in {@code docs/reference/stores/redlock.md}. It takes
 * more than a minute and runs by name only. The system properties
 * {@code lock.test.client}, {@code lock.test.servers} and {@code lock.test.keys} (for
 * each batch) vary it.
 */
class RollingRestartDrill {

	private static final Logger logger = LoggerFactory.getLogger(RollingRestartDrill.class);

	private static final Duration TTL = Duration.ofSeconds(6);

	@Test
	void noLockIsLost() {
		String client = System.getProperty("lock.test.client", "lettuce");
		int servers = Integer.getInteger("lock.test.servers", 3);
		try (RollingRestart restart = new RollingRestart(client, servers, TTL)) {
			RollingRestart.Result result = restart.run(Integer.getInteger("lock.test.keys", 250), TTL.plusSeconds(1),
					Duration.ofSeconds(10), false);
			logger.info("Rolling restart of {} servers with {}: {}", servers, client, result);
			assertThat(result).isEqualTo(new RollingRestart.Result(result.held(), 0, 0));
		}
	}

}
