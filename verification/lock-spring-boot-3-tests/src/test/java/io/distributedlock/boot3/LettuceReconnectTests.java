package io.distributedlock.boot3;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Lettuce 6.5 and earlier resend unanswered commands after a reconnect. The store must
 * prevent that.
 */
@Tag("gate")
class LettuceReconnectTests {

	@Test
	void unansweredScriptFailsAndIsNotSentAgain() {
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			assertNotSentAgain(new LettuceConnectionFactory("127.0.0.1", redis.port()), List.of(redis));
		}
	}

	@Test
	void unansweredScriptFailsAndIsNotSentAgainInACluster() {
		try (RedisClusterGroup cluster = RedisClusterGroup.start()) {
			assertNotSentAgain(cluster.connections("lettuce"), cluster.nodes());
		}
	}

	private static void assertNotSentAgain(RedisConnectionFactory connections, List<RedisServerProcess> servers) {
		try (RedisLockStore store = RedisLockStore.builder(connections)
			.commandTimeout(Duration.ofSeconds(30))
			.build()) {
			assertThat(acquire(store, "warm-up").join()).isInstanceOf(AcquireReply.Granted.class);
			servers.forEach((server) -> server.command("CLIENT", "PAUSE", "60000", "WRITE"));
			CompletableFuture<AcquireReply> unanswered = acquire(store, "stock");
			await().until(() -> servers.stream().anyMatch(LettuceReconnectTests::holdsScript));
			servers.forEach((server) -> server.command("CLIENT", "KILL", "TYPE", "normal"));
			servers.forEach((server) -> server.command("CLIENT", "UNPAUSE"));
			assertThat(unanswered).failsWithin(Duration.ofSeconds(10))
				.withThrowableOfType(ExecutionException.class)
				.havingCause()
				.isInstanceOfSatisfying(StoreException.class, (ex) -> assertThat(ex.mayHaveExecuted()).isTrue());
			// A repeated script would arrive first, and would take the lock.
			await().ignoreExceptions().until(() -> acquire(store, "stock").join() instanceof AcquireReply.Granted);
		}
	}

	private static boolean holdsScript(RedisServerProcess server) {
		return server.command("CLIENT", "LIST")
			.lines()
			.anyMatch((client) -> client.contains(" flags=b ") && client.contains("cmd=eval"));
	}

	private static CompletableFuture<AcquireReply> acquire(RedisLockStore store, String name) {
		return store
			.acquire(new AcquireCommand(LockKey.of(name), AttemptId.random(), Duration.ofMinutes(1), 1, false,
					Duration.ofSeconds(30)))
			.toCompletableFuture();
	}

}
