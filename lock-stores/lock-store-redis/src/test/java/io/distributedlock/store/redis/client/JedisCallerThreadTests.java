package io.distributedlock.store.redis.client;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.support.BlockedCaller;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests for commands that a blocked caller runs on its own thread with Jedis.
 */
@Tag("gate")
class JedisCallerThreadTests {

	private static final Duration LONG = Duration.ofSeconds(20);

	private static final int SPARE_CONNECTIONS = 6;

	private static RedisServerProcess redis;

	private TcpProxy proxy;

	private RedisLockStore store;

	private LockEngine engine;

	@BeforeAll
	static void startRedis() {
		redis = RedisServerProcess.start();
	}

	@AfterAll
	static void stopRedis() {
		redis.close();
	}

	@BeforeEach
	void connect(TestInfo test) {
		this.proxy = new TcpProxy(redis.port());
		this.store = RedisLockStore
			.builder(new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", this.proxy.port())))
			.prefix(test.getTestMethod().orElseThrow().getName() + ":")
			.commandTimeout(LONG)
			.build();
		this.engine = LockEngine.builder().store(this.store).commandTimeout(LONG).build();
		openSpareConnections();
	}

	/**
	 * A caller performs its own I/O only if a connection is idle, and the background
	 * checks of the store need connections too.
	 */
	private void openSpareConnections() {
		acquire(AttemptId.random().toString(), LONG).toCompletableFuture().join();
		redis.command("CLIENT", "PAUSE", String.valueOf(LONG.toMillis()), "WRITE");
		List<CompletableFuture<?>> calls = new ArrayList<>();
		for (int i = 0; i < SPARE_CONNECTIONS; i++) {
			calls.add(this.store.inspect(LockKey.of("spare", i), LONG).toCompletableFuture());
		}
		await().pollInterval(Duration.ofMillis(5)).until(() -> pausedConnections() >= SPARE_CONNECTIONS);
		redis.command("CLIENT", "UNPAUSE");
		calls.forEach(CompletableFuture::join);
	}

	private static long pausedConnections() {
		return redis.command("CLIENT", "LIST").lines().filter((client) -> client.contains(" flags=b ")).count();
	}

	private static boolean isReading(Thread thread) {
		return Arrays.stream(thread.getStackTrace()).anyMatch((frame) -> frame.getMethodName().equals("getOne"));
	}

	@AfterEach
	void disconnect() throws IOException {
		this.proxy.resume();
		this.engine.close();
		this.proxy.close();
	}

	@Test
	@Tag("long")
	void blockedCallerReadsTheRepliesItself() throws Exception {
		LockRequest request = LockRequest.of("order", 1).withTtl(Duration.ofMinutes(2));
		Lease lease = whileReadingFromSocket(() -> this.engine.acquire(request), false);
		assertThat(lease.isHeld()).isTrue();
		assertThat(whileReadingFromSocket(lease::release, false)).isTrue();
	}

	@Test
	@Tag("long")
	void interruptDoesNotFailARelease() throws Exception {
		Lease lease = this.engine.acquire(LockRequest.of("order", 1).withTtl(Duration.ofMinutes(2)));
		assertThat(whileReadingFromSocket(() -> lease.release() && Thread.currentThread().isInterrupted(), true))
			.isTrue();
		assertThat(acquire("order", LONG).toCompletableFuture()).succeedsWithin(LONG)
			.isInstanceOf(AcquireReply.Granted.class);
	}

	@Test
	@Tag("long")
	void asynchronousCallsDoNotBlock() {
		Lease held = this.engine.acquire(LockRequest.of("order", 1).withTtl(Duration.ofMinutes(2)));
		this.proxy.holdReplies();
		CompletableFuture<Boolean> released = held.releaseAsync().toCompletableFuture();
		assertThat(released).isNotDone();
		CompletableFuture<Lease> acquired = this.engine
			.acquireAsync(LockRequest.of("order", 2).withTtl(Duration.ofMinutes(2)))
			.toCompletableFuture();
		assertThat(released).isNotDone();
		this.proxy.resume();
		assertThat(released).succeedsWithin(LONG).isEqualTo(true);
		assertThat(acquired.join().release()).isTrue();
	}

	@Test
	@Tag("long")
	void backgroundReleaseDoesNotBlock() {
		Lease lease = this.engine.acquire(LockRequest.of(LockKey.of("order", 1),
				LockSettings.NONE.withTtl(Duration.ofMinutes(2)).withBackgroundRelease(true)));
		this.proxy.holdReplies();
		lease.close();
		assertThat(lease.state()).isEqualTo(LeaseState.HELD);
		this.proxy.resume();
		await().pollInterval(Duration.ofMillis(5)).until(() -> lease.state() == LeaseState.RELEASED);
	}

	@Test
	@Tag("long")
	void storeThatDelegatesIsNotBlocked() {
		this.proxy.holdReplies();
		try (LockStore composite = InMemoryLockServer.create().connect("composite")) {
			BlockedCaller.mark(composite);
			CompletableFuture<AcquireReply> reply = acquire("order", LONG).toCompletableFuture();
			assertThat(BlockedCaller.claim(composite)).isTrue();
			assertThat(reply).isNotDone();
		}
	}

	@Test
	void lateReplyIsNotReadByTheNextCommand() {
		assertThat(asBlockedCaller(() -> acquire("taken", LONG)).join()).isInstanceOf(AcquireReply.Granted.class);
		this.proxy.holdReplies();
		assertThat(asBlockedCaller(() -> acquire("free", Duration.ofSeconds(2)))).failsWithin(LONG)
			.withThrowableThat()
			.havingCause()
			.isInstanceOfSatisfying(StoreException.class, (ex) -> assertThat(ex.mayHaveExecuted()).isTrue());
		this.proxy.resume();
		for (int i = 0; i < 2 * JedisCallerConnections.LIMIT; i++) {
			assertThat(asBlockedCaller(() -> acquire("taken", LONG)).join()).isInstanceOf(AcquireReply.Refused.class);
		}
	}

	@Test
	@Tag("long")
	void silentServerIsAnOutageAfterTheTimeoutOfTheCommand() {
		this.proxy.holdReplies();
		// The timeout is a sixth of the ttl, far below the timeout of the connection.
		LockRequest request = LockRequest.of("order", 1).withTtl(Duration.ofMillis(600)).withWaitTime(Duration.ZERO);
		assertThat(CompletableFuture.runAsync(() -> assertThatExceptionOfType(LockStoreException.class)
			.isThrownBy(() -> this.engine.acquire(request)), (task) -> new Thread(task).start()))
			.succeedsWithin(LONG.dividedBy(2));
	}

	private <T> T whileReadingFromSocket(Supplier<T> call, boolean interrupt) throws Exception {
		this.proxy.holdReplies();
		FutureTask<T> result = new FutureTask<>(call::get);
		Thread caller = new Thread(result);
		caller.start();
		await().pollInterval(Duration.ofMillis(5)).until(() -> isReading(caller));
		if (interrupt) {
			caller.interrupt();
		}
		this.proxy.resume();
		return result.get(LONG.toSeconds(), TimeUnit.SECONDS);
	}

	private CompletionStage<AcquireReply> acquire(String name, Duration timeout) {
		return this.store.acquire(new AcquireCommand(LockKey.of(name, 1), AttemptId.random(), LONG, 1, false, timeout));
	}

	private <T> CompletableFuture<T> asBlockedCaller(Supplier<CompletionStage<T>> command) {
		BlockedCaller.mark(this.store);
		try {
			return command.get().toCompletableFuture();
		}
		finally {
			BlockedCaller.claim(this.store);
		}
	}

}
