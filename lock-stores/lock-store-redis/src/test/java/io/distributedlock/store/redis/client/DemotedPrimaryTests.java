package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.DowngradeCommand;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * A primary behind a name or a proxy that becomes a replica: its connections stay open,
 * and new ones lead to the next primary.
 */
@Tag("gate")
class DemotedPrimaryTests {

	private static final Duration TTL = Duration.ofMinutes(10);

	private static final Duration TIMEOUT = Duration.ofSeconds(3);

	@ParameterizedTest
	@CsvSource({ "lettuce,0", "lettuce,1", "jedis,0", "jedis,1" })
	@Tag("long")
	void connectionsToADemotedPrimaryAreReplaced(String client, int replicas) {
		try (RedisGroup redis = RedisGroup.start(1); TcpProxy proxy = new TcpProxy(redis.servers().get(0).port())) {
			try (StoreFixture jvm = new StoreFixture(
					RedisLockStore.builder(connections(client, proxy.port())).waitReplicas(replicas).build())) {
				LockKey key = LockKey.of("moved", 1);
				AttemptId before = AttemptId.random();
				assertThat(jvm.acquire(key, before)).isInstanceOf(AcquireReply.Granted.class);
				jvm.release(key, before);
				RedisServerProcess old = redis.servers().get(0);
				RedisServerProcess next = redis.servers().get(1);
				next.command("REPLICAOF", "NO", "ONE");
				old.command("REPLICAOF", "127.0.0.1", String.valueOf(next.port()));
				RedisGroup.awaitFollowers(next, 1);
				proxy.redirectTo(next.port());
				AttemptId retried = AttemptId.random();
				await().atMost(Duration.ofSeconds(10))
					.ignoreExceptions()
					.until(() -> jvm.acquireAgain(key, retried) instanceof AcquireReply.Granted);
			}
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void everyCommandFailsOnAReplicaEvenIfItWouldNotWrite(String client) {
		try (RedisServerProcess redis = RedisServerProcess.start();
				TcpProxy unreachable = new TcpProxy(redis.port());
				RedisLockStore store = RedisLockStore.builder(connections(client, redis.port())).build()) {
			LockKey held = LockKey.of("held");
			AttemptId holder = AttemptId.random();
			StoreFixture.get(store.acquire(new AcquireCommand(held, holder, TTL, 1, false, TIMEOUT)));
			unreachable.disconnect();
			redis.command("REPLICAOF", "127.0.0.1", String.valueOf(unreachable.port()));
			for (LockKey key : List.of(held, LockKey.of("free"))) {
				for (AttemptId attempt : List.of(holder, AttemptId.random())) {
					// Replacing the connections can cause other failures in between.
					commands(store, key, attempt).forEach((command) -> await().pollDelay(Duration.ZERO)
						.untilAsserted(() -> assertThatExceptionOfType(StoreException.class)
							.isThrownBy(() -> StoreFixture.get(command.get()))
							.withMessageContaining("is a replica")
							.matches(StoreException::isRetryable)));
				}
			}
		}
	}

	private static List<Supplier<CompletionStage<?>>> commands(RedisLockStore store, LockKey key, AttemptId attempt) {
		AcquireCommand acquire = new AcquireCommand(key, attempt, TTL, 1, true, TIMEOUT);
		List<RenewCommand> renew = List.of(new RenewCommand(key, attempt, TTL, TIMEOUT));
		ExtendCommand extend = new ExtendCommand(key, attempt, TTL, 1, TIMEOUT);
		ReleaseCommand release = new ReleaseCommand(key, attempt, Duration.ZERO, TIMEOUT);
		AbandonCommand abandon = new AbandonCommand(key, attempt, TIMEOUT);
		return List.of(() -> store.acquire(acquire), () -> store.acquireInOrder(List.of(acquire)),
				() -> store.acquireShared(new SharedAcquireCommand(key, attempt, Share.READERS, TTL, false, TIMEOUT)),
				() -> store.renew(renew).thenAccept(DemotedPrimaryTests::throwFailure),
				() -> store.renewShared(renew).thenAccept(DemotedPrimaryTests::throwFailure),
				() -> store.extend(extend), () -> store.extendShared(extend), () -> store.release(release),
				() -> store.releaseShared(release), () -> store.releaseInOrder(release, TTL),
				() -> store.releaseAndEnqueue(release, new Successor(AttemptId.random(), TTL, 1)),
				() -> store.downgrade(new DowngradeCommand(key, attempt, AttemptId.random(), TTL, TIMEOUT)),
				() -> store.abandon(abandon), () -> store.abandonShared(abandon), () -> store.inspect(key, TIMEOUT),
				() -> store.inspect(key, attempt, TIMEOUT), () -> store.forceRelease(key, 1, TIMEOUT));
	}

	private static void throwFailure(List<RenewReply> replies) {
		if (replies.get(0) instanceof RenewReply.Failed failed) {
			throw failed.cause();
		}
	}

	private static RedisConnectionFactory connections(String client, int port) {
		return client.equals("jedis") ? new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", port))
				: StoreFixture.lettuceFactory(port);
	}

}
