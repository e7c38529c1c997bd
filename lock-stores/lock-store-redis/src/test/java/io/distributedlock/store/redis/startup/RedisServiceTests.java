package io.distributedlock.store.redis.startup;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.store.redis.server.ServiceProxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Servers and services that let scripts do less than Redis does by default: what locks
 * can do without is done without (rule R12), and the rest is named at the start.
 */
@Tag("all")
class RedisServiceTests {

	private static final LockKey KEY = LockKey.of("stock", 42);

	private final AttemptId a = AttemptId.random();

	private final AttemptId b = AttemptId.random();

	private RedisServerProcess redis;

	private ServiceProxy service;

	private int server(String... arguments) {
		this.redis = RedisServerProcess.start(arguments);
		return this.redis.port();
	}

	private int service(UnaryOperator<String> scripts) {
		server();
		this.service = new ServiceProxy(List.of(this.redis), scripts);
		return this.service.port();
	}

	@AfterEach
	void stop() {
		if (this.service != null) {
			this.service.close();
		}
		this.redis.close();
	}

	private static RedisConnectionFactory client(String client, int port) {
		return client.equals("lettuce") ? StoreFixture.lettuceFactory(port)
				: new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", port));
	}

	private static StoreFixture connect(String client, int port) {
		return StoreFixture.of(client(client, port));
	}

	/**
	 * Two instances take turns, and tokens rise.
	 */
	private void assertThatLocksWork(StoreFixture one, StoreFixture two) {
		assertThat(one.store().check()).isEmpty();
		one.awaitSignals("one");
		two.awaitSignals("two");
		Granted first = (Granted) one.acquire(KEY, this.a);
		assertThat(one.renew(KEY, this.a)).isEqualTo(RenewReply.RENEWED);
		assertThat(((Refused) two.enqueue(KEY, this.b)).queued()).isTrue();
		assertThat(one.release(KEY, this.a)).isEqualTo(new ReleaseReply.Released(true));
		await().until(() -> two.reserved().contains(this.b));
		Granted second = (Granted) two.acquireAgain(KEY, this.b);
		assertThat(second.firstToken()).isGreaterThan(first.firstToken());
		assertThat(two.release(KEY, this.b)).isEqualTo(new ReleaseReply.Released(false));
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void locksWorkWhereScriptsMayNotAskForTheTime(String client) {
		int port = service(ServiceProxy::withoutTime);
		try (StoreFixture one = connect(client, port); StoreFixture two = connect(client, port)) {
			assertThatLocksWork(one, two);
		}
	}

	@ParameterizedTest
	@CsvSource({ "lettuce,INTEGER_TIME", "jedis,INTEGER_TIME", "lettuce,REDIS_6_0", "jedis,REDIS_6_0" })
	void compatibleServerStartsWithoutAWarning(String client, ServerModel model) {
		int port = service(model);
		try (StoreFixture one = connect(client, port); StoreFixture two = connect(client, port)) {
			assertThatLocksWork(one, two);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void waitersKeepTheirOrderAndOneWarningIsReturnedWherePublishIsSharded(String client) {
		server();
		this.service = new ServiceProxy(List.of(this.redis, this.redis, this.redis),
				(script) -> ServerModel.SHARDED_PUBLISH
					.apply(ServiceProxy.withoutTime(ServiceProxy.withDeclaredKeysOnly(script))));
		Duration ample = Duration.ofSeconds(30);
		try (StoreFixture one = new StoreFixture(RedisLockStore.builder(client(client, this.service.port()))
			.reservation(ample)
			.queueEntryTtl(ample)
			.build())) {
			assertThat(one.store().check()).singleElement().asString().contains("PUBLISH", "distributed-lock.recheck");
			one.awaitSignals("one");
			assertThat(one.acquire(KEY, this.a)).isInstanceOf(Granted.class);
			assertThat(one.enqueue(KEY, this.b)).isInstanceOf(Refused.class);
			assertThat(one.release(KEY, this.a)).isEqualTo(new ReleaseReply.Released(true));
			assertThat(one.acquire(KEY, AttemptId.random())).isInstanceOf(Refused.class);
			assertThat(one.acquireAgain(KEY, this.b)).isInstanceOf(Granted.class);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "TIME", "ZRANGE" })
	void startupFailsIfAPermittedCommandRepliesInAnUnknownForm(String command) {
		int port = service(
				(script) -> ServerModel.intercept("if command == '" + command + "' then return 7 end", script));
		try (RedisLockStore store = RedisLockStore.builder(client("lettuce", port))
			.commandTimeout(Duration.ofSeconds(5))
			.build()) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(store::check)
				.withMessageContainingAll("trial lock", "Tested servers");
		}
	}

	@Test
	void rejectedSpublishIsAlsoOnlyAWarning() {
		int port = service((script) -> script.replace("'PUBLISH'", "'SPUBLISH'"));
		this.redis.command("ACL", "SETUSER", "default", "-spublish");
		try (RedisLockStore store = RedisLockStore.builder(client("lettuce", port)).build()) {
			assertThat(store.check()).singleElement().asString().contains("distributed-lock.recheck");
		}
	}

	@Test
	void trialLockLeavesOnlyTheHighestToken() {
		try (RedisLockStore store = RedisLockStore.builder(client("lettuce", server()))
			.commandTimeout(Duration.ofSeconds(5))
			.build()) {
			assertThat(store.check()).isEmpty();
			assertThat(this.redis.command("KEYS", "*")).isEqualTo("lock:mark");
		}
	}

	@Test
	void proxyThatInspectsScriptsIsExplained() {
		int port = service((script) -> "return redis.error_reply('ERR bad lua script for redis cluster, all the keys"
				+ " that the script uses should be passed using the KEYS array')");
		try (RedisLockStore store = RedisLockStore.builder(client("lettuce", port)).build()) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(store::check)
				.withMessageContaining("script_check_enable to 0");
		}
	}

	@Test
	void locksWorkWhereTimeWasRenamed() {
		int port = server("--rename-command", "TIME", "");
		try (StoreFixture one = connect("lettuce", port); StoreFixture two = connect("lettuce", port)) {
			assertThatLocksWork(one, two);
		}
	}

	@Test
	void replicasCanBeWaitedForWithoutTime() {
		int port = server("--rename-command", "TIME", "", "--repl-ping-replica-period", "1",
				"--repl-diskless-sync-delay", "0");
		try (RedisServerProcess replica = RedisServerProcess.start("--replicaof", "127.0.0.1 " + port)) {
			RedisGroup.awaitFollowers(this.redis, 1);
			try (StoreFixture one = new StoreFixture(
					RedisLockStore.builder(client("lettuce", port)).waitReplicas(1).build())) {
				assertThat(replica.isAlive()).isTrue();
				assertThat(one.store().check()).isEmpty();
				assertThat(one.acquire(KEY, this.a)).isInstanceOf(Granted.class);
			}
		}
	}

	@Test
	@Tag("gate")
	void instancesThatAskForTheTimeInDifferentWaysShareLocks() {
		int port = service(ServiceProxy::withoutTime);
		try (StoreFixture one = connect("lettuce", port); StoreFixture two = connect("lettuce", this.redis.port())) {
			assertThatLocksWork(one, two);
		}
		try (StoreFixture one = connect("lettuce", this.redis.port()); StoreFixture two = connect("lettuce", port)) {
			assertThatLocksWork(one, two);
		}
	}

	/**
	 * {@code MIGRATE} and {@code RESTORE} set what a key has left, however long they
	 * take.
	 */
	@Test
	void theKeyThatTellsTheTimeIsRightAfterItWasMoved() {
		int port = service(ServiceProxy::withoutTime);
		this.redis.command("SET", "lock:clock", "1", "PXAT", String.valueOf(32503680000000L + 8000));
		try (StoreFixture one = connect("lettuce", port); StoreFixture two = connect("lettuce", this.redis.port())) {
			SharedAcquireCommand reader = new SharedAcquireCommand(KEY, this.a, Share.READERS, Duration.ofSeconds(5),
					false, StoreFixture.TIMEOUT);
			assertThat(StoreFixture.get(one.store().acquireShared(reader))).isInstanceOf(Granted.class);
			SharedAcquireCommand permit = new SharedAcquireCommand(KEY, this.b, new Share.Permits(1), StoreFixture.TTL,
					false, StoreFixture.TIMEOUT);
			assertThat(StoreFixture.get(two.store().acquireShared(permit))).isInstanceOf(Refused.class);
		}
	}

	/**
	 * Redis 6 has this setting; 7 ignores it.
	 */
	@Test
	void locksWorkWhereScriptsAreReplicatedByTheirText() {
		int port = server("--lua-replicate-commands", "no");
		try (StoreFixture one = connect("lettuce", port); StoreFixture two = connect("lettuce", port)) {
			assertThatLocksWork(one, two);
		}
	}

	@Test
	void locksWorkWhereScriptsMayOnlyUseKeysThatTheyAreGiven() {
		int port = service(ServiceProxy::withDeclaredKeysOnly);
		try (StoreFixture one = connect("lettuce", port); StoreFixture two = connect("lettuce", port)) {
			assertThatLocksWork(one, two);
		}
	}

	@Test
	void locksWorkWhereAScriptEndsWithWhatItMayNotDo() {
		int port = service((script) -> ServiceProxy.withoutTime(ServiceProxy.withDeclaredKeysOnly(script))
			.replace("local told, trouble = pcall(function() return redis.call('WAIT', 0, 0) end)",
					"local told = redis.call('WAIT', 0, 0)"));
		try (StoreFixture one = connect("lettuce", port); StoreFixture two = connect("lettuce", port)) {
			assertThatLocksWork(one, two);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void commandsThatLocksDoNotNeedMayBeMissing(String client) {
		int port = server("--rename-command", "CONFIG", "", "--rename-command", "SCRIPT", "", "--rename-command",
				"INFO", "", "--rename-command", "WAIT", "", "--rename-command", "CLIENT", "", "--rename-command",
				"CLUSTER", "");
		try (StoreFixture one = connect(client, port); StoreFixture two = connect(client, port)) {
			assertThatLocksWork(one, two);
		}
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			ERR Unknown command called from script
			ERR This Valkey command is not allowed from script
			ERR unknown command `ZPOPMIN`, with args beginning with: `lock:q:a`
			ERR command is not supported by this plan
			something that no server has said yet
			""")
	void whateverIsRefusedIsNamedAtTheStart(String said) {
		int port = service((script) -> script.replace("redis.pcall(...)",
				"((...) == 'ZPOPMIN' and { err = [[" + said + "]] } or redis.pcall(...))"));
		try (RedisLockStore store = RedisLockStore.builder(StoreFixture.lettuceFactory(port)).build()) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(store::check)
				.withMessageContaining("ZPOPMIN")
				.withMessageContaining(said)
				.withMessageContaining("127.0.0.1:" + port)
				.matches((ex) -> !ex.isRetryable());
		}
	}

	/**
	 * As on a server that evicts keys.
	 */
	@Test
	void keysThatAreGoneByChanceAreNoSignOfShards() {
		AtomicInteger renewals = new AtomicInteger();
		int port = service(
				(script) -> (script.startsWith("-- Keeps grants alive") && renewals.incrementAndGet() % 5 == 0)
						? "return { 'N' }" : script);
		try (StoreFixture one = connect("lettuce", port); StoreFixture two = connect("lettuce", this.redis.port())) {
			assertThat(one.acquire(KEY, this.a)).isInstanceOf(Granted.class);
			assertThat(two.acquire(KEY, this.b)).isInstanceOf(Refused.class);
		}
	}

	@Test
	void aStartThatIsRefusedLeavesNothingBehind() {
		int port = server();
		this.redis.command("ACL", "SETUSER", "default", "-del");
		try (RedisLockStore store = RedisLockStore.builder(client("lettuce", port)).build()) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(store::check).withMessageContaining("DEL");
		}
		await().until(() -> this.redis.command("DBSIZE").equals(":0"));
	}

	@Test
	void whatPassesByItselfDoesNotStopTheStart() {
		int port = server("--maxmemory", "1", "--maxmemory-policy", "noeviction");
		try (RedisLockStore store = RedisLockStore.builder(StoreFixture.lettuceFactory(port)).build()) {
			assertThat(store.check()).isEmpty();
		}
	}

}
