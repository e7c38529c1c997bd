package io.distributedlock.compatibility;

import java.io.IOException;
import java.time.Duration;
import java.util.UUID;

import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Redis restarts without data while the release and this version hold locks. Their pauses
 * have different lengths.
 */
@Timeout(300)
class RedisRestartUpgradeTests {

	@Test
	void pauseEndsAndNeitherVersionAcquiresTheLockOfTheOther() throws IOException {
		try (RedisServerProcess redis = RedisServerProcess.start();
				RemoteInstance release = RemoteInstance.ofRelease(redis.port());
				RemoteInstance current = RemoteInstance.ofThisVersion(redis.port())) {
			assertThat(release.call("hold", "old")).isEqualTo("true");
			assertThat(current.call("hold", "new")).isEqualTo("true");
			assertThat(current.call("keep", "payment")).isEqualTo("true");
			redis.kill();
			redis.restart();
			awaitLock(release);
			awaitLock(current);
			assertThat(release.call("hold", "new")).isEqualTo(RemoteInstance.TAKEN);
			assertThat(release.call("hold", "payment")).isEqualTo(RemoteInstance.TAKEN);
			assertThat(current.call("hold", "old")).isEqualTo(RemoteInstance.TAKEN);
		}
	}

	private static void awaitLock(RemoteInstance instance) {
		await().atMost(Duration.ofSeconds(30))
			.until(() -> instance.call("hold", "free" + UUID.randomUUID()).equals("true"));
	}

}
