package io.distributedlock.boot.autoconfigure.redis;

import java.time.Duration;

import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.health.LockHealth;
import io.distributedlock.spi.Ticker;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests the health status while Redis executes acquisitions that no replica confirms.
 */
@Tag("all")
class MissingReplicaHealthTests {

	@Test
	void healthIsDownUntilTheReplicaReturns() {
		try (RedisServerProcess primary = RedisServerProcess.start("--repl-diskless-sync-delay", "0");
				RedisServerProcess replica = RedisServerProcess.start()) {
			LockHealth health = new LockHealth(Duration.ofMinutes(1), Ticker.SYSTEM);
			replica.command("REPLICAOF", "127.0.0.1", String.valueOf(primary.port()));
			await().atMost(Duration.ofSeconds(30))
				.until(() -> primary.command("INFO", "replication").contains("state=online"));
			new ApplicationContextRunner()
				.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class,
						RedisLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class))
				.withBean(LockHealth.class, () -> health)
				.withPropertyValues("spring.data.redis.host=127.0.0.1", "spring.data.redis.port=" + primary.port(),
						"distributed-lock.redis.wait-replicas=1", TestTimes.TIMEOUT_PROPERTY,
						"distributed-lock.wait-time=0s", "distributed-lock.ttl=5m")
				.run((context) -> {
					LockTemplate locks = context.getBean(LockTemplate.class);
					replica.command("REPLICAOF", "NO", "ONE");
					assertThatExceptionOfType(LockStoreException.class)
						.isThrownBy(() -> locks.acquire(LockRequest.of("stock", 42)));
					await().during(Duration.ofSeconds(4))
						.atMost(Duration.ofSeconds(15))
						.until(() -> health.report().state() == LockHealth.State.DOWN);
					replica.command("REPLICAOF", "127.0.0.1", String.valueOf(primary.port()));
					await().atMost(Duration.ofSeconds(30)).until(() -> health.report().state() == LockHealth.State.UP);
					await().untilAsserted(
							() -> assertThat(primary.command("KEYS", "*")).doesNotContain("distributed-lock-probe"));
				});
		}
	}

}
