package io.distributedlock.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

import io.distributedlock.DetachedLock;
import io.distributedlock.DetachedLocks;
import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.ChildJvm;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * The release waits for a detached lock of this version, and exchanges tokens with it.
 */
@Timeout(300)
class DetachedLockTests {

	@Test
	void releasesShareDetachedLocksInRedis() throws Exception {
		try (RedisServerProcess server = RedisServerProcess.start()) {
			assertShared(Store.REDIS, String.valueOf(server.port()));
		}
	}

	@Test
	void releasesShareDetachedLocksInPostgresql() throws Exception {
		try (PostgresServer server = PostgresServer.start()) {
			Path schema = Release.get()
				.released("lock-stores/lock-store-jdbc")
				.resolve("io/distributedlock/store/jdbc/schema-postgresql.sql");
			server.query(Files.readString(schema).replace("@@table@@", "distributed_lock"));
			assertShared(Store.POSTGRESQL, server.url());
		}
	}

	private static void assertShared(Store store, String address) throws Exception {
		try (LockEngine engine = open(store, address)) {
			assertWaits(engine, instance(WaitingInstance.class, store.name(), address));
			assertExchangesTokens(engine.detachedLocks(), instance(TokenInstance.class, store.name(), address));
		}
	}

	private static void assertWaits(LockEngine engine, ProcessBuilder instance) throws Exception {
		LockRequest request = Kind.PLAIN.request(0).withTtl(Duration.ofHours(1));
		DetachedLock lock = engine.detachedLocks().acquire(request);
		Process old = instance.start();
		try {
			await().atMost(Duration.ofMinutes(2))
				.until(() -> !engine.find(request.key(), null).orElseThrow().queue().isEmpty());
			assertThat(engine.detachedLocks().renew(request, lock.token())).isPresent();
			assertThat(old.inputReader().ready()).as("acquired before the release").isFalse();
			assertThat(engine.detachedLocks().release(request, lock.token())).isTrue();
			assertThat(Long.parseLong(old.inputReader().readLine())).isGreaterThan(lock.fencingToken());
			assertThat(engine.detachedLocks().release(request, lock.token())).isFalse();
			assertThatExceptionOfType(LockNotAcquiredException.class)
				.isThrownBy(() -> engine.detachedLocks().acquire(request));
		}
		finally {
			old.destroyForcibly().waitFor();
		}
	}

	private static void assertExchangesTokens(DetachedLocks locks, ProcessBuilder instance) throws Exception {
		LockRequest request = TokenInstance.REQUEST;
		DetachedLock lock = locks.acquire(request);
		instance.environment().put("LOCK_TOKEN", lock.token());
		Process old = instance.start();
		try {
			String token = old.inputReader().readLine();
			assertThat(locks.check(request, lock.token())).isEmpty();
			assertThat(locks.check(request, token).orElseThrow().fencingToken()).isGreaterThan(lock.fencingToken());
			assertThat(locks.renew(request, token)).isPresent();
			assertThat(locks.release(request, token)).isTrue();
		}
		finally {
			old.destroyForcibly().waitFor();
		}
	}

	private static LockEngine open(Store store, String address) {
		return LockEngine.builder().store(store.connect(address)).commandTimeout(Duration.ofSeconds(10)).build();
	}

	private static ProcessBuilder instance(Class<?> main, String... args) {
		return ChildJvm.of(Release.get().classPathBefore(), main, args).redirectError(ProcessBuilder.Redirect.INHERIT);
	}

	/**
	 * Checks, renews and releases the lock of a token. It then acquires the lock, and
	 * prints the new token.
	 */
	static final class TokenInstance {

		static final LockRequest REQUEST = Kind.PLAIN.request(1).withTtl(Duration.ofHours(1));

		private TokenInstance() {
		}

		public static void main(String[] args) {
			String token = System.getenv("LOCK_TOKEN");
			try (LockEngine engine = open(Store.valueOf(args[0]), args[1])) {
				DetachedLocks locks = engine.detachedLocks();
				assertThat(locks.check(REQUEST, token)).isPresent();
				assertThat(locks.renew(REQUEST, token)).isPresent();
				assertThat(locks.release(REQUEST, token)).isTrue();
				System.out.println(locks.acquire(REQUEST).token());
			}
			System.exit(0);
		}

	}

	/**
	 * Acquires the lock, prints its fencing token, and holds it until its input ends.
	 */
	static final class WaitingInstance {

		private WaitingInstance() {
		}

		public static void main(String[] args) throws IOException {
			try (LockEngine engine = Store.valueOf(args[0]).open(args[1]);
					Lease lease = engine.acquire(Kind.PLAIN.request(0).withWaitTime(Duration.ofMinutes(2)))) {
				System.out.println(lease.fencingToken());
				System.in.read();
			}
			System.exit(0);
		}

	}

}
