package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.LockStore;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.RedlockFixture;
import io.distributedlock.store.redis.RedlockLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Locks stay in their database if the application selects another one on its connection
 * factory (rule R1).
 */
@Tag("gate")
@ParameterizedClass
@ValueSource(strings = { "lettuce", "jedis" })
class SelectedDatabaseTests {

	@Parameter
	String client;

	@Test
	void newConnectionsKeepTheDatabaseAndUseARotatedPassword() {
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			redis.command("ACL", "SETUSER", "locks", "on", ">old", "+@all", "~*", "&*");
			RedisStandaloneConfiguration server = configuration(redis);
			server.setUsername("locks");
			server.setPassword("old");
			try (RedisLockStore store = StoreFixture.builder(factory(server)).build()) {
				server.setDatabase(2);
				assertLocksInTheFirstDatabase(store, redis);
				redis.command("ACL", "SETUSER", "locks", "resetpass", ">new");
				server.setPassword("new");
				store.suspend();
				store.resume();
				assertLocksInTheFirstDatabase(store, redis);
			}
		}
	}

	@Test
	@Tag("long")
	void connectionsThatWaitForReplicasBehindSentinelsKeepTheDatabase() {
		try (RedisGroup redis = RedisGroup.startWithSentinels(1)) {
			RedisSentinelConfiguration group = new RedisSentinelConfiguration().master("main");
			redis.sentinels().forEach((sentinel) -> group.sentinel("127.0.0.1", sentinel.port()));
			group.setDatabase(1);
			try (RedisLockStore store = StoreFixture
				.builder(this.client.equals("jedis") ? new JedisConnectionFactory(group)
						: new LettuceConnectionFactory(group))
				.waitReplicas(1)
				.build()) {
				group.setDatabase(2);
				store.suspend();
				store.resume();
				assertLocksInTheFirstDatabase(store, redis.servers().get(0));
			}
		}
	}

	@Test
	@Tag("long")
	void deferredStartupKeepsTheDatabase() {
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			RedisStandaloneConfiguration server = configuration(redis);
			redis.kill();
			try (RedisLockStore store = StoreFixture.builder(factory(server))
				.buildEvenIfUnavailable(UnaryOperator.identity())) {
				server.setDatabase(2);
				redis.restart();
				await().atMost(Duration.ofSeconds(30)).until(() -> store.startupFailure() == null);
				assertLocksInTheFirstDatabase(store, redis);
			}
		}
	}

	@Test
	void redlockKeepsTheDatabases() {
		try (RedlockFixture redlock = new RedlockFixture(3)) {
			List<RedisStandaloneConfiguration> servers = redlock.servers()
				.stream()
				.map(SelectedDatabaseTests::configuration)
				.toList();
			RedlockLockStore store = redlock
				.connect(RedlockLockStore.builder(servers.stream().map(this::factory).toList()));
			servers.forEach((server) -> server.setDatabase(2));
			store.suspend();
			store.resume();
			assertLocksInTheFirstDatabase(store, redlock.server(0));
		}
	}

	private static RedisStandaloneConfiguration configuration(RedisServerProcess redis) {
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", redis.port());
		server.setDatabase(1);
		return server;
	}

	private RedisConnectionFactory factory(RedisStandaloneConfiguration server) {
		return this.client.equals("jedis") ? new JedisConnectionFactory(server) : new LettuceConnectionFactory(server);
	}

	private static void assertLocksInTheFirstDatabase(LockStore store, RedisServerProcess redis) {
		redis.command("FLUSHALL");
		await().ignoreExceptions().pollDelay(Duration.ZERO).until(() -> {
			AttemptId attempt = AttemptId.random();
			StoreFixture.acquireEventually(store, LockKey.of("stock", attempt.toString()), attempt);
			return redis.command("INFO", "keyspace").contains("keys=");
		});
		assertThat(redis.command("INFO", "keyspace").lines().filter((line) -> line.contains("keys="))).singleElement()
			.asString()
			.startsWith("db1:");
	}

}
