package io.distributedlock.store.redis.redlock;

import java.time.Duration;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.RedlockFixture;
import io.distributedlock.store.redis.RedlockLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * A Redlock server that restarts without its data does not vote until the holders have
 * restored their records (rule R18).
 */
@Tag("all")
class RedlockRestartTests {

	private static final LockKey KEY = LockKey.of("stock", 42);

	private static final String RECORD = "lock:l:" + KEY.id();

	private static final LockRequest WITHOUT_WAITING = LockRequest.of("stock", 42)
		.withWaitTime(Duration.ZERO)
		.withTtl(RedlockFixture.TTL);

	private final RedlockFixture redlock = new RedlockFixture(3);

	private final AttemptId holder = AttemptId.random();

	@AfterEach
	void stop() {
		this.redlock.close();
	}

	@Tag("gate")
	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void restartedServerOfABareMajorityAdmitsNoSecondHolder(String client) {
		RedlockLockStore rival = connect(client);
		try (LockEngine first = engine(connect(client)); LockEngine second = engine(rival)) {
			this.redlock.server(2).command("SET", RECORD, "1h" + AttemptId.random() + "0".repeat(32) + "rival");
			Lease lease = first.acquire(WITHOUT_WAITING);
			this.redlock.server(2).command("DEL", RECORD);
			String record = this.redlock.record(0, KEY);
			restart(0);
			awaitConnection(rival, 0);
			assertThat(second.tryAcquire(WITHOUT_WAITING)).isEmpty();
			await().until(() -> has(0, record));
			assertThat(lease.release()).isTrue();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void lockSurvivesTheRestartOfAllServersWithItsAgreedTokens(String client) {
		// Only one server offers the agreed tokens, and no clock can replace them.
		long future = System.currentTimeMillis() * 1000 + 3_600_000_000L;
		this.redlock.server(0).command("SET", "lock:mark", String.valueOf(future));
		this.redlock.server(2).kill();
		RedlockLockStore store = connect(client);
		Granted granted = RedlockFixture.hold(store, KEY, this.holder);
		String record = this.redlock.record(0, KEY);
		restart(0);
		restart(1);
		await().until(() -> has(0, record) && has(1, record));
		assertThat(this.redlock.mark(1)).isGreaterThanOrEqualTo(granted.firstToken());
		assertThat(RedlockFixture.renew(store, KEY, this.holder)).isEqualTo(RenewReply.RENEWED);
		assertThat(RedlockFixture.extend(store, KEY, this.holder, 1)).isInstanceOf(ExtendReply.Extended.class);
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void callerThatDoesNotWaitAcquiresAFreeLockAfterThePause(String client) {
		RedlockLockStore store = connect(client);
		try (LockEngine engine = engine(store)) {
			restart(0);
			restart(1);
			awaitConnection(store, 0);
			awaitConnection(store, 1);
			assertThat(engine.acquire(WITHOUT_WAITING).release()).isTrue();
		}
	}

	@Test
	void recordThatARenewalHasRestoredSurvivesARestart() {
		RedlockLockStore store = this.redlock.connect(this.redlock.builder().nodeTimeout(Duration.ofMillis(1500)));
		this.redlock.server(2).command("SET", RECORD, "1h" + AttemptId.random() + "0".repeat(32) + "rival");
		RedlockFixture.hold(store, KEY, this.holder);
		await().until(() -> RedlockFixture.leftBehind(store) == 0);
		this.redlock.server(2).command("DEL", RECORD);
		String record = this.redlock.record(0, KEY);
		assertThat(RedlockFixture.renew(store, KEY, this.holder)).isEqualTo(RenewReply.RENEWED);
		await().until(() -> has(2, record) && RedlockFixture.leftBehind(store) == 0);
		restart(2);
		await().until(() -> has(2, record));
	}

	@Test
	void recordWhoseReplyWasLostSurvivesARestartOnceARenewalHasCountedIt() {
		RedlockLockStore store = connect("lettuce");
		this.redlock.server(2).command("SET", RECORD, "1h" + AttemptId.random() + "0".repeat(32) + "rival");
		RedlockFixture.hold(store, KEY, this.holder);
		await().until(() -> RedlockFixture.leftBehind(store) == 0);
		String record = this.redlock.record(0, KEY);
		this.redlock.server(2).command("SET", RECORD, record, "PX", "60000");
		this.redlock.server(1).kill();
		assertThat(RedlockFixture.renew(store, KEY, this.holder)).isEqualTo(RenewReply.RENEWED);
		restart(2);
		await().until(() -> has(2, record));
	}

	@Test
	void releasedLockIsNotRestored() {
		RedlockLockStore store = connect("lettuce");
		LockKey held = LockKey.of("held");
		RedlockFixture.hold(store, held, AttemptId.random());
		RedlockFixture.hold(store, KEY, this.holder);
		await().until(() -> RedlockFixture.leftBehind(store) == 0);
		RedlockFixture.release(store, KEY, this.holder);
		restart(0);
		await().until(() -> !this.redlock.record(0, held).isEmpty());
		assertThat(this.redlock.record(0, KEY)).isEmpty();
	}

	@Test
	void forcedReleaseIsNotConfirmedWhileTheHolderCanRestoreTheLock() {
		RedlockLockStore store = connect("lettuce");
		long token = RedlockFixture.hold(store, KEY, this.holder).firstToken();
		this.redlock.awaitEverywhere(KEY);
		this.redlock.servers().forEach(RedlockRestartTests::beginPause);
		assertThatExceptionOfType(StoreException.class)
			.isThrownBy(() -> StoreFixture.get(store.forceRelease(KEY, token, RedlockFixture.TIMEOUT)))
			.withMessageContaining("holders are restoring");
	}

	@Test
	void startupFailsIfAMajorityCanEvictEveryKey() {
		this.redlock.servers().forEach((server) -> {
			server.command("CONFIG", "SET", "maxmemory", "100mb");
			server.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
		});
		assertThatExceptionOfType(StoreException.class).isThrownBy(this.redlock::connect)
			.withMessageContainingAll("volatile-lru", "distributed-lock.redlock.nodes");
		this.redlock.servers().forEach((server) -> server.command("CONFIG", "SET", "maxmemory-policy", "volatile-lru"));
		RedlockLockStore store = this.redlock.connect();
		assertThat(store.check()).isEmpty();
		RedlockFixture.hold(store, KEY, this.holder);
		this.redlock.awaitEverywhere(KEY);
		this.redlock.servers().forEach((server) -> server.command("DEL", RECORD));
		assertThat(RedlockFixture.renew(store, KEY, this.holder)).isEqualTo(RenewReply.RENEWED);
	}

	/** The next script shortens this pause to its usual length. */
	private static void beginPause(RedisServerProcess server) {
		String id = server.command("GET", "lock:server").split(",")[0];
		server.command("SET", "lock:server", id + ("," + "9".repeat(16)).repeat(2));
	}

	/** A restored record has the kind of a lock with waiters. */
	private boolean has(int server, String record) {
		return this.redlock.record(server, KEY).endsWith(record.substring(2));
	}

	private void restart(int server) {
		this.redlock.server(server).kill();
		this.redlock.server(server).restart();
	}

	/** A cleanup reaches a server also during its pause. */
	private void awaitConnection(RedlockLockStore store, int server) {
		await().pollInterval(Duration.ofMillis(20)).ignoreExceptions().until(() -> {
			RedlockFixture.abandon(store, LockKey.of("other"), AttemptId.random());
			return this.redlock.server(server).command("INFO", "commandstats").contains("cmdstat_zrem");
		});
	}

	private static LockEngine engine(RedlockLockStore store) {
		return LockEngine.builder().store(store).commandTimeout(RedlockFixture.TIMEOUT).build();
	}

	private RedlockLockStore connect(String client) {
		return this.redlock.connect(this.redlock.builder(client));
	}

}
