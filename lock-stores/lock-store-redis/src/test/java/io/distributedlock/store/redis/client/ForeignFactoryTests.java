package io.distributedlock.store.redis.client;

import java.time.Duration;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.spring.data.connection.RedissonConnectionFactory;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisServerProcess;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Redisson's starter provides a connection factory whose connections are the
 * application's, and whose subscriptions return at once.
 */
@Tag("all")
class ForeignFactoryTests {

	private static final Duration A_WHILE = Duration.ofMillis(1500);

	private static RedissonClient redisson(RedisServerProcess redis) {
		Config config = new Config();
		config.useSingleServer()
			.setAddress("redis://127.0.0.1:" + redis.port())
			.setConnectionMinimumIdleSize(1)
			.setConnectionPoolSize(8)
			.setSubscriptionConnectionMinimumIdleSize(1)
			.setSubscriptionConnectionPoolSize(2);
		return Redisson.create(config);
	}

	@Test
	void aSubscriptionThatReturnsAtOnceIsOpenedOnceAndClosedWithTheStore() {
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			RedissonClient client = redisson(redis);
			try {
				try (StoreFixture one = StoreFixture.of(new RedissonConnectionFactory(client));
						StoreFixture two = StoreFixture.of(new RedissonConnectionFactory(client))) {
					one.awaitSignals("one");
					two.awaitSignals("two");
					long subscribed = System.nanoTime();
					await().until(() -> System.nanoTime() - subscribed > A_WHILE.toNanos());
					LockKey key = LockKey.of("stock", 42);
					AttemptId holder = AttemptId.random();
					AttemptId waiter = AttemptId.random();
					one.acquire(key, holder);
					two.enqueue(key, waiter);
					one.release(key, holder);
					await().until(() -> two.reserved().contains(waiter));
					// Each listener too many would have heard of it as well.
					assertThat(two.reserved()).containsExactly(waiter);
				}
				await().untilAsserted(() -> assertThat(redis.command("PUBSUB", "CHANNELS", "lock:*")).isEmpty());
			}
			finally {
				client.shutdown();
			}
		}
	}

}
