package io.distributedlock.store.redis.startup;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.RedlockLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.SocketOptions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests for connections that are dropped during startup, or whose setup is slow. The
 * connect timeout is far longer than any test waits.
 */
@Tag("all")
class ConnectionSetupTests {

	private static final Duration CONNECT_TIMEOUT = Duration.ofMinutes(1);

	private static final Duration LIMIT = Duration.ofSeconds(25);

	private final RedisServerProcess redis = RedisServerProcess.start();

	private final TcpProxy proxy = new TcpProxy(this.redis.port());

	@AfterEach
	void stop() {
		this.proxy.close();
		this.redis.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void startupSurvivesADroppedConnection(String client) {
		for (int forwarded = 0; forwarded < 5; forwarded++) {
			this.proxy.dropConnection(this.proxy.acceptedConnections() + 1, forwarded);
			try (RedisLockStore store = RedisLockStore.builder(factory(client, this.proxy.port())).build()) {
				assertThat(store.check()).isEmpty();
			}
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void connectTimeoutAppliesAtStartupAndToAReconnectDuringTheCheck(String client) {
		this.proxy.delaySetup(Duration.ofMillis(1300));
		try (RedisLockStore store = RedisLockStore.builder(factory(client, this.proxy.port())).build()) {
			this.proxy.disconnect();
			this.proxy.restore();
			assertThat(store.check()).isEmpty();
			awaitLock(store);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void setupThatHangsDelaysNeitherCallsNorAFailover(String client) {
		try (TcpProxy hanging = new TcpProxy(this.redis.port());
				RedisLockStore store = RedisLockStore.builder(factory(client, this.proxy.port())).build()) {
			hanging.holdTraffic();
			this.proxy.redirectTo(hanging.port());
			this.redis.command("CLIENT", "KILL", "TYPE", "normal");
			assertThat(acquire(store)).failsWithin(LIMIT).withThrowableThat().withCauseInstanceOf(StoreException.class);
			await().until(hanging::hasOpenConnections);
			this.proxy.redirectTo(this.redis.port());
			awaitLock(store);
		}
	}

	@Test
	void redlockStartsWithoutAServerThatHangsAndUsesItLater() {
		this.proxy.holdTraffic();
		long start = System.nanoTime();
		try (RedisServerProcess b = RedisServerProcess.start();
				RedisServerProcess c = RedisServerProcess.start();
				RedlockLockStore store = RedlockLockStore
					.builder(Stream.of(this.proxy.port(), b.port(), c.port())
						.map((port) -> factory("lettuce", port))
						.toList())
					.commandTimeout(Duration.ofMillis(500))
					.build()) {
			assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(LIMIT);
			this.proxy.resume();
			b.kill();
			awaitLock(store);
		}
	}

	@Test
	void clusterNodeThatHangsDoesNotDelayTheTopologyByTheConnectTimeout() {
		this.proxy.holdTraffic();
		try (RedisServerProcess node = RedisServerProcess.start("--cluster-enabled", "yes", "--cluster-announce-ip",
				"127.0.0.1")) {
			node.command("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
			await().atMost(LIMIT).until(() -> node.command("CLUSTER", "INFO").contains("state:ok"));
			RedisClusterConfiguration nodes = new RedisClusterConfiguration(
					List.of(this.proxy.address(), "127.0.0.1:" + node.port()));
			long start = System.nanoTime();
			RedisLockStore.builder(new LettuceConnectionFactory(nodes, lettuceSettings())).build().close();
			assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(LIMIT);
		}
	}

	private static void awaitLock(LockStore store) {
		await().atMost(LIMIT).ignoreExceptions().until(() -> acquire(store).get() instanceof AcquireReply.Granted);
	}

	private static CompletableFuture<AcquireReply> acquire(LockStore store) {
		AttemptId attempt = AttemptId.random();
		return store.acquire(StoreFixture.command(LockKey.of("order", attempt.toString()), attempt, 1, false))
			.toCompletableFuture();
	}

	private static RedisConnectionFactory factory(String client, int port) {
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", port);
		return client.equals("lettuce") ? new LettuceConnectionFactory(server, lettuceSettings())
				: new JedisConnectionFactory(server,
						JedisClientConfiguration.builder().connectTimeout(CONNECT_TIMEOUT).build());
	}

	private static LettuceClientConfiguration lettuceSettings() {
		SocketOptions socket = SocketOptions.builder().connectTimeout(CONNECT_TIMEOUT).build();
		return LettuceClientConfiguration.builder()
			.clientOptions(ClientOptions.builder().socketOptions(socket).build())
			.build();
	}

}
