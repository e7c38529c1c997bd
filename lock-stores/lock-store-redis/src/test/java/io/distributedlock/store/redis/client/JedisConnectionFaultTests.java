package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.RedlockLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests for Jedis connections that the server has closed or does not accept.
 */
@Tag("gate")
class JedisConnectionFaultTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	@Test
	@Tag("long")
	void callWithoutWaitTimeSucceedsAfterARestart() throws Exception {
		try (RedisServerProcess redis = RedisServerProcess.start();
				LockEngine engine = engine(store(factory(redis.port())).build())) {
			lockConcurrently(engine);
			redis.kill();
			redis.restart();
			assertThat(engine.acquire(request(0)).release()).isTrue();
		}
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 1 })
	@Tag("long")
	void acquireAndReleaseSucceedOnStaleConnections(int replicas) throws Exception {
		try (RedisGroup group = RedisGroup.start(replicas);
				LockEngine engine = engine(store(group.standalone("jedis")).waitReplicas(replicas).build())) {
			lockOnStaleConnections(engine, group.servers());
		}
	}

	@Test
	@Tag("long")
	void redlockSucceedsOnStaleConnections() throws Exception {
		try (RedisServerProcess a = RedisServerProcess.start();
				RedisServerProcess b = RedisServerProcess.start();
				RedisServerProcess c = RedisServerProcess.start();
				LockEngine engine = engine(
						RedlockLockStore.builder(List.of(factory(a.port()), factory(b.port()), factory(c.port())))
							.commandTimeout(TIMEOUT)
							.nodeTimeout(TIMEOUT)
							.build())) {
			lockOnStaleConnections(engine, List.of(a, b, c));
		}
	}

	@ParameterizedTest
	@ValueSource(ints = { 0, 1 })
	@Tag("long")
	void callsUseTheOpenConnectionsAtMaxclients(int replicas) throws Exception {
		try (RedisGroup group = RedisGroup.start(replicas);
				LockEngine engine = engine(store(group.standalone("jedis")).waitReplicas(replicas).build())) {
			engine.acquire(request(0)).close();
			assertThat(group.servers().get(0).command("CONFIG", "SET", "maxclients", "1")).isEqualTo("+OK");
			lockConcurrently(engine);
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void releaseWhoseReplyWasLostHasAnUnknownOutcome(boolean reachable) {
		try (RedisServerProcess redis = RedisServerProcess.start();
				TcpProxy inner = new TcpProxy(redis.port());
				TcpProxy proxy = new TcpProxy(inner.port());
				RedisLockStore store = store(factory(proxy.port())).build()) {
			LockKey key = LockKey.of("job", "nightly");
			AttemptId attempt = AttemptId.random();
			StoreFixture.get(store.acquire(new AcquireCommand(key, attempt, Duration.ofMinutes(2), 1, false, TIMEOUT)));
			assertThat(redis.command("EVAL", "return #redis.call('KEYS', '*nightly*')", "0")).isEqualTo(":1");
			// Loads the script for releases.
			StoreFixture.get(store.release(new ReleaseCommand(key, AttemptId.random(), Duration.ZERO, TIMEOUT)));
			// A background check can occupy the only connection, so a new one must still
			// open.
			inner.discardRepliesFrom("1h" + attempt);
			CompletionStage<ReleaseReply> reply = store
				.release(new ReleaseCommand(key, attempt, Duration.ZERO, TIMEOUT));
			await().until(() -> redis.command("EVAL", "return #redis.call('KEYS', '*nightly*')", "0").equals(":0"));
			if (reachable) {
				proxy.redirectTo(redis.port());
			}
			inner.disconnect();
			assertThatExceptionOfType(StoreException.class).isThrownBy(() -> StoreFixture.get(reply))
				.matches(StoreException::mayHaveExecuted);
		}
	}

	@Test
	void renewalWithoutAReplyHasAnUnknownOutcome() {
		try (RedisServerProcess redis = RedisServerProcess.start();
				TcpProxy inner = new TcpProxy(redis.port());
				TcpProxy proxy = new TcpProxy(inner.port());
				RedisLockStore store = store(factory(proxy.port())).build()) {
			LockKey key = LockKey.of("job", "nightly");
			AttemptId attempt = AttemptId.random();
			StoreFixture.get(store.acquire(new AcquireCommand(key, attempt, Duration.ofHours(1), 1, false, TIMEOUT)));
			inner.discardRepliesFrom(attempt + "7200000");
			CompletionStage<List<RenewReply>> reply = store
				.renew(List.of(new RenewCommand(key, attempt, Duration.ofHours(2), TIMEOUT)));
			await().until(() -> Long.parseLong(redis.command("TTL", "lock:l:" + key.id()).substring(1)) > 3600);
			proxy.redirectTo(redis.port());
			inner.disconnect();
			assertThat(StoreFixture.get(reply)).singleElement()
				.matches((renewal) -> renewal instanceof RenewReply.Failed failed && failed.cause().mayHaveExecuted());
		}
	}

	private static void lockOnStaleConnections(LockEngine engine, List<RedisServerProcess> servers) throws Exception {
		lockConcurrently(engine);
		servers.forEach((server) -> server.command("CLIENT", "KILL", "TYPE", "normal"));
		Lease lease = engine.acquire(request(-1));
		servers.forEach((server) -> server.command("CLIENT", "KILL", "TYPE", "normal"));
		assertThat(lease.release()).isTrue();
	}

	private static void lockConcurrently(LockEngine engine) throws Exception {
		ExecutorService threads = Executors.newFixedThreadPool(8);
		try {
			List<Future<Boolean>> calls = IntStream.range(0, 200)
				.mapToObj((id) -> threads.submit(() -> engine.acquire(request(id)).release()))
				.toList();
			for (Future<Boolean> call : calls) {
				assertThat(call.get()).isTrue();
			}
		}
		finally {
			threads.shutdownNow();
		}
	}

	private static LockRequest request(int id) {
		return LockRequest.of("job", id).withWaitTime(Duration.ZERO).withTtl(Duration.ofMinutes(2));
	}

	private static RedisConnectionFactory factory(int port) {
		return new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", port));
	}

	private static RedisLockStore.Builder store(RedisConnectionFactory factory) {
		return RedisLockStore.builder(factory).commandTimeout(TIMEOUT).replicaTimeout(TIMEOUT.dividedBy(2));
	}

	private static LockEngine engine(LockStore store) {
		return LockEngine.builder().store(store).commandTimeout(TIMEOUT).build();
	}

}
