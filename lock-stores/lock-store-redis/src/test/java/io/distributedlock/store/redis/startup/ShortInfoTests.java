package io.distributedlock.store.redis.startup;

import java.time.Duration;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.store.redis.server.ServiceProxy;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Scripts find no replication ids in {@code INFO}, as on Azure Cache for Redis (rules R18
 * and R19).
 */
@Tag("gate")
@Execution(ExecutionMode.CONCURRENT)
class ShortInfoTests {

	private static final LockKey KEY = LockKey.of("stock");

	@AutoClose
	private final RedisServerProcess redis = RedisServerProcess.start("--maxmemory", "1gb", "--maxmemory-policy",
			"volatile-lru");

	@AutoClose
	private final ServiceProxy service = new ServiceProxy(List.of(this.redis), ServerModel.REDIS_6_0);

	private final AttemptId holder = AttemptId.random();

	private StoreFixture connect(String client) {
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", this.service.port());
		return StoreFixture
			.of(client.equals("jedis") ? new JedisConnectionFactory(server) : new LettuceConnectionFactory(server));
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void lockSurvivesAnEvictionAndARestart(String client) {
		try (StoreFixture store = connect(client)) {
			store.acquire(KEY, this.holder);
			this.redis.command("CONFIG", "SET", "maxmemory", "1");
			this.redis.command("CONFIG", "SET", "maxmemory", "1gb");
			assertThat(store.acquire(KEY, AttemptId.random())).isInstanceOf(AcquireReply.Refused.class);
			this.redis.kill();
			this.redis.restart();
			await().atMost(Duration.ofSeconds(20))
				.until(() -> this.redis.command("GET", "lock:l:stock").contains(this.holder.toString()));
		}
	}

	@Test
	void policyThatEvictsEveryKeyFailsTheChecksIfOnlyTheClientMayRunInfo() {
		this.redis.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
		String withoutInfo = "if command == 'INFO' then return { err = 'ERR not allowed from script' } end";
		try (ServiceProxy restricted = new ServiceProxy(List.of(this.redis),
				(script) -> ServerModel.intercept(withoutInfo, script));
				StoreFixture store = StoreFixture.lettuce(restricted.port())) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(store.store()::check)
				.withMessageContaining("has maxmemory-policy allkeys-lru");
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void policyThatEvictsEveryKeyFailsTheStartup(String client) {
		this.redis.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> connect(client).close())
			.withMessageContaining("has maxmemory-policy allkeys-lru");
	}

}
