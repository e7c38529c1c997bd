package io.distributedlock.store.redis;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.server.RedisServerProcess;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Connections that break again and again, and a server that becomes a replica and a
 * primary again, leave nothing behind.
 */
@Tag("all")
@Tag("release")
class DayInAMinuteTests {

	private static final Logger logger = LoggerFactory.getLogger(DayInAMinuteTests.class);

	private static final int ROUNDS = Integer.getInteger("lock.test.rounds", 20);

	private static final int JVMS = 10;

	private static final int CHANGE_ROLE_EACH = 10;

	private static final Duration LONG = Duration.ofSeconds(60);

	private static RedisConnectionFactory connections(String client, RedisServerProcess redis) {
		return client.equals("lettuce") ? StoreFixture.lettuceFactory(redis.port())
				: new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", redis.port()));
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	@Tag("timing")
	void nothingIsLeftOfAllThatBroke(String client) {
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			List<StoreFixture> jvms = IntStream.range(0, JVMS)
				.mapToObj((i) -> StoreFixture.of(connections(client, redis)))
				.toList();
			try {
				for (int i = 0; i < CHANGE_ROLE_EACH; i++) {
					spoil(redis, i);
					awaitAll(redis, jvms);
				}
				Remains before = Remains.of(redis);
				for (int i = 0; i < ROUNDS; i++) {
					spoil(redis, i);
					awaitAll(redis, jvms);
				}
				// Connections and threads that nobody uses go after a while.
				await().atMost(LONG).untilAsserted(() -> {
					Remains now = Remains.of(redis);
					logger.info("{}: {} after {} times {}, before {}", client, now, ROUNDS, JVMS, before);
					assertThat(now.threads).isLessThanOrEqualTo(before.threads + 2);
					assertThat(now.connections).isLessThanOrEqualTo(before.connections + 2);
					assertThat(now.heapKilobytes).isLessThan(before.heapKilobytes + 2048);
				});
			}
			finally {
				jvms.forEach(StoreFixture::close);
			}
		}
	}

	private static void spoil(RedisServerProcess redis, int round) {
		if (round % CHANGE_ROLE_EACH == 0) {
			// Nobody is there, and locks are refused for now.
			redis.command("REPLICAOF", "127.0.0.1", "1");
		}
		redis.command("CLIENT", "KILL", "TYPE", "pubsub");
		redis.command("CLIENT", "KILL", "TYPE", "normal");
		if (round % CHANGE_ROLE_EACH == 0) {
			redis.command("REPLICAOF", "NO", "ONE");
		}
	}

	private static void awaitAll(RedisServerProcess redis, List<StoreFixture> jvms) {
		for (StoreFixture jvm : jvms) {
			LockKey key = LockKey.of("day", jvm.store().instanceId());
			AttemptId attempt = AttemptId.random();
			await().atMost(LONG).pollInterval(Duration.ofMillis(10)).ignoreExceptions().until(() -> {
				boolean granted = jvm.acquireAgain(key, attempt) instanceof AcquireReply.Granted;
				jvm.release(key, attempt);
				return granted;
			});
		}
		await().atMost(LONG)
			.pollInterval(Duration.ofMillis(10))
			.until(() -> redis.command("PUBSUB", "CHANNELS", "lock:*").lines().count() == JVMS);
	}

	private record Remains(int threads, long connections, long heapKilobytes) {

		static Remains of(RedisServerProcess redis) {
			System.gc();
			return new Remains(ManagementFactory.getThreadMXBean().getThreadCount(),
					redis.command("CLIENT", "LIST").lines().filter((line) -> line.contains("id=")).count(),
					ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() / 1024);
		}

	}

}
