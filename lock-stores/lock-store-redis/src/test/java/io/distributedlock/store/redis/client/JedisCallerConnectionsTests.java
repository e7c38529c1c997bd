package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.function.BooleanSupplier;

import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests which connections the heartbeat takes away from commands.
 */
@Tag("gate")
class JedisCallerConnectionsTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	@AutoClose
	private final RedisServerProcess redis = RedisServerProcess.start();

	@AutoClose("destroy")
	private final JedisConnectionFactory factory = new JedisConnectionFactory(
			new RedisStandaloneConfiguration("127.0.0.1", this.redis.port()));

	private final JedisCallerConnections connections = new JedisCallerConnections(this.factory, "redis", TIMEOUT);

	@BeforeEach
	void start() {
		this.factory.afterPropertiesSet();
	}

	@AfterEach
	void close() throws InterruptedException {
		this.connections.close(System.nanoTime() + TIMEOUT.toNanos());
	}

	@Test
	void commandsNeedNotWaitForTheHeartbeat() {
		occupy(4, () -> true);
		this.redis.command("CLIENT", "PAUSE", "1000");
		this.connections.ping();
		assertThat(occupy(2, () -> false)).isEqualTo(2);
	}

	@Test
	void halfOfTheConnectionsOfABurstReturnToThePool() throws InterruptedException {
		// These are all connections of the default pool.
		occupy(8, () -> true);
		this.connections.ping();
		long deadline = System.nanoTime() + TIMEOUT.toNanos();
		JedisCallerConnections others = new JedisCallerConnections(this.factory, "redis", TIMEOUT);
		try {
			assertThat(occupy(others, 4, () -> deadline - System.nanoTime() > 0)).isEqualTo(4);
			assertThat(occupy(4, () -> false)).isEqualTo(4);
		}
		finally {
			others.close(deadline);
		}
	}

	@Test
	void onlyConnectionIsPingedOnceItIsUnused() {
		occupy(1, () -> true);
		this.redis.command("CONFIG", "RESETSTAT");
		await().atMost(TIMEOUT).until(() -> {
			this.connections.ping();
			return this.redis.command("INFO", "commandstats").contains("cmdstat_ping");
		});
		await().ignoreExceptions().until(() -> occupy(1, () -> false) == 1);
	}

	private int occupy(int count, BooleanSupplier waits) {
		return occupy(this.connections, count, waits);
	}

	/** Uses several connections at the same time, and returns their number. */
	private static int occupy(JedisCallerConnections from, int count, BooleanSupplier waits) {
		return (count == 0) ? 0 : from.whenAvailable(waits, (connection) -> 1 + occupy(from, count - 1, waits));
	}

}
