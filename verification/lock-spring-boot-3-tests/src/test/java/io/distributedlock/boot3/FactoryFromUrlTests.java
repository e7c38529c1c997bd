package io.distributedlock.boot3;

import java.time.Duration;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.FreePorts;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.Test;

import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The store reads a field of the factory, which the oldest supported version must have.
 */
class FactoryFromUrlTests {

	@Test
	void locksUseTheServerAndTheDatabaseOfTheUrl() {
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			LettuceConnectionFactory factory = new LettuceConnectionFactory(
					LettuceConnectionFactory.createRedisConfiguration("redis://127.0.0.1:" + redis.port() + "/3"));
			// A fault must not reach a Redis on the default port.
			factory.getStandaloneConfiguration().setPort(FreePorts.reserve());
			try (RedisLockStore store = RedisLockStore.builder(factory).commandTimeout(TestTimes.TIMEOUT).build()) {
				store
					.acquire(new AcquireCommand(LockKey.of("payout", 7), AttemptId.random(), Duration.ofMinutes(1), 1,
							false, TestTimes.TIMEOUT))
					.toCompletableFuture()
					.join();
			}
			assertThat(redis.command("INFO", "keyspace")).containsPattern("db3:keys=\\d+,expires=[1-9]")
				.doesNotContain("db0:");
		}
	}

}
