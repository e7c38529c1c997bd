package io.distributedlock.store.redis.client;

import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

import io.distributedlock.DetachedLocks;
import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * The store resends an acquisition because Jedis has lost its connection, and the first
 * copy reaches Redis after the caller has finished.
 */
@Tag("gate")
class ResentAcquisitionTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(3);

	private static final List<UnaryOperator<LockRequest>> KINDS = List.of((request) -> request,
			(request) -> request.withFair(true), (request) -> request.withMode(LockMode.READ),
			(request) -> request.withPermits(2));

	private final RedisServerProcess redis = RedisServerProcess.start();

	private final TcpProxy proxy = new TcpProxy(this.redis.port());

	private final LockEngine engine = engine(this.proxy.port());

	private final LockEngine other = engine(this.redis.port());

	private final List<LockKey> keys = new ArrayList<>();

	@AfterEach
	void stop() {
		this.engine.close();
		this.other.close();
		this.proxy.close();
		this.redis.close();
	}

	@Test
	void firstCopyLeavesNoLockAndCleanupSparesTheHolder() throws Exception {
		List<Lease> held = new ArrayList<>();
		for (UnaryOperator<LockRequest> kind : KINDS) {
			deliverAfter("held", (request) -> held.add(this.engine.acquire(kind.apply(request))));
			deliverAfter("released", (request) -> this.engine.acquire(kind.apply(request)).close());
			for (Duration wait : List.of(Duration.ZERO, Duration.ofMillis(100))) {
				deliverAfter("rejected",
						rejected((request) -> this.engine.acquire(kind.apply(request).withWaitTime(wait))));
			}
		}
		DetachedLocks detached = this.engine.detachedLocks();
		deliverAfter("detached-rejected", rejected(detached::acquire));
		deliverAfter("detached-released",
				(request) -> assertThat(detached.release(request, detached.acquire(request).token())).isTrue());
		await().untilAsserted(() -> assertThat(this.keys).filteredOn((key) -> this.other.find(key, null).isPresent())
			.containsExactlyElementsOf(held.stream().map(Lease::key).toList()));
		assertThat(held).allMatch(Lease::release);
	}

	private Consumer<LockRequest> rejected(Consumer<LockRequest> call) {
		return (request) -> {
			String token = this.other.detachedLocks().acquire(request).token();
			assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> call.accept(request));
			await().pollDelay(Duration.ZERO)
				.until(() -> this.other.find(request.key(), null).orElseThrow().queue().isEmpty());
			this.other.detachedLocks().release(request, token);
		};
	}

	private void deliverAfter(String name, Consumer<LockRequest> call) throws Exception {
		String id = UUID.randomUUID().toString();
		LockRequest request = LockRequest.of(name, id).withTtl(Duration.ofMinutes(10));
		this.keys.add(request.key());
		Future<byte[]> firstCopy = this.proxy.intercept(id);
		call.accept(request);
		try (Socket socket = new Socket("127.0.0.1", this.redis.port())) {
			socket.setSoTimeout(10_000);
			socket.getOutputStream().write(firstCopy.get(10, TimeUnit.SECONDS));
			assertThat(socket.getInputStream().read()).isPositive();
		}
	}

	private static LockEngine engine(int port) {
		JedisConnectionFactory factory = new JedisConnectionFactory(
				new RedisStandaloneConfiguration("127.0.0.1", port));
		return LockEngine.builder()
			.store(RedisLockStore.builder(factory).instanceId("port-" + port).commandTimeout(TIMEOUT).build())
			.commandTimeout(TIMEOUT)
			.build();
	}

}
