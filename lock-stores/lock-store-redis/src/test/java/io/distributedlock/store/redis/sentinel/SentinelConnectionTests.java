package io.distributedlock.store.redis.sentinel;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.client.JedisSentinel;
import io.distributedlock.store.redis.client.LettuceSentinel;
import io.distributedlock.store.redis.client.Sentinel;
import io.distributedlock.store.redis.server.RedisCertificate;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.FreePorts;
import io.distributedlock.testsupport.TcpProxy;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.SslOptions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/**
 * Rule R16 with Sentinels that are outdated, unavailable or protected. The two servers do
 * not replicate, so each Sentinel names the server that the test has configured.
 */
@Tag("gate")
@ParameterizedClass
@ValueSource(strings = { "lettuce", "jedis" })
class SentinelConnectionTests {

	private static final String LOGIN = "user locks on >secret -@all +hello +auth +ping +client|setname"
			+ " +sentinel|get-master-addr-by-name";

	/** The permissions that docs/reference/stores/redis.md lists in addition. */
	private static final String FAILOVERS = " +sentinel|master +subscribe +unsubscribe resetchannels &+elected-leader"
			+ " &+promoted-slave &+switch-master";

	private final String client;

	private final List<RedisServerProcess> processes = new ArrayList<>();

	private final RedisSentinelConfiguration configuration = new RedisSentinelConfiguration().master("main");

	private final ListAppender<ILoggingEvent> log = new ListAppender<>();

	private final RedisServerProcess former = started(RedisServerProcess.start());

	private final RedisServerProcess current = started(RedisServerProcess.start());

	@TempDir
	private Path directory;

	SentinelConnectionTests(String client) {
		this.client = client;
	}

	@BeforeEach
	void recordWarnings() {
		this.log.start();
		logger(Logger.ROOT_LOGGER_NAME).addAppender(this.log);
		logger("io.lettuce").setLevel(Level.WARN);
	}

	@AfterEach
	void stop() {
		logger("io.lettuce").setLevel(Level.ERROR);
		logger(Logger.ROOT_LOGGER_NAME).detachAppender(this.log);
		this.processes.forEach(RedisServerProcess::close);
	}

	private static Logger logger(String name) {
		return (Logger) LoggerFactory.getLogger(name);
	}

	private List<String> warnings() {
		synchronized (this.log) {
			return this.log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
		}
	}

	private RedisServerProcess started(RedisServerProcess process) {
		this.processes.add(process);
		return process;
	}

	private RedisServerProcess start(int primaryPort, int epoch, String... settings) throws IOException {
		List<String> lines = new ArrayList<>(List.of("sentinel monitor main 127.0.0.1 " + primaryPort + " 2",
				"sentinel config-epoch main " + epoch));
		lines.addAll(List.of(settings));
		Path file = Files.write(Files.createTempFile(this.directory, "sentinel", ".conf"), lines);
		return started(RedisServerProcess.startSentinel(FreePorts.reserve(), file));
	}

	private RedisServerProcess sentinel(RedisServerProcess primary, int epoch, String... settings) throws IOException {
		RedisServerProcess sentinel = start(primary.port(), epoch, settings);
		this.configuration.sentinel("127.0.0.1", sentinel.port());
		return sentinel;
	}

	/**
	 * Changes the primary without {@code +switch-master}.
	 */
	private static void reconfigure(RedisServerProcess sentinel, RedisServerProcess primary) {
		sentinel.command("SENTINEL", "REMOVE", "main");
		assertThat(sentinel.command("SENTINEL", "MONITOR", "main", "127.0.0.1", String.valueOf(primary.port()), "2"))
			.isEqualTo("+OK");
	}

	private StoreFixture connect() {
		return StoreFixture.of(factory());
	}

	private RedisConnectionFactory factory() {
		return this.client.equals("jedis") ? new JedisConnectionFactory(this.configuration)
				: new LettuceConnectionFactory(this.configuration);
	}

	private static boolean locksOn(StoreFixture store, RedisServerProcess server) {
		AttemptId attempt = AttemptId.random();
		LockKey key = LockKey.of("stock", attempt.toString());
		return store.acquire(key, attempt) instanceof AcquireReply.Granted
				&& server.command("EXISTS", "lock:l:" + key.id()).equals(":1");
	}

	private static void awaitLocksOn(StoreFixture store, RedisServerProcess server) {
		await().atMost(Duration.ofSeconds(20)).ignoreExceptions().until(() -> locksOn(store, server));
	}

	private static void awaitSubscription(RedisServerProcess sentinel) {
		await().until(() -> sentinel.command("CLIENT", "LIST").contains(" sub=3 "));
	}

	@Test
	void outdatedSentinelDoesNotRedirectAReconnectOrASuspendedStore() throws IOException {
		sentinel(this.former, 1);
		RedisServerProcess upToDate = sentinel(this.current, 2);
		try (StoreFixture store = connect()) {
			awaitLocksOn(store, this.current);
			this.former.command("FLUSHALL");
			upToDate.kill();
			this.current.command("CLIENT", "KILL", "TYPE", "normal");
			awaitLocksOn(store, this.current);
			store.store().suspend();
			awaitLocksOn(store, this.current);
			store.store().resume();
			awaitLocksOn(store, this.current);
			assertThat(this.former.command("DBSIZE")).isEqualTo(":0");
		}
	}

	@Test
	void missedAnnouncementMovesEveryConnection() throws IOException {
		RedisServerProcess sentinel = sentinel(this.former, 0);
		try (StoreFixture store = connect().awaitSignals("before")) {
			reconfigure(sentinel, this.current);
			awaitLocksOn(store, this.current);
			await().until(() -> !this.current.command("PUBSUB", "CHANNELS", "lock:*").isEmpty());
			await().until(() -> store.resumed().get() > 0);
			await().untilAsserted(() -> assertThat(this.former.command("CLIENT", "LIST").lines()).hasSize(1));
		}
	}

	@Test
	@Tag("long")
	void firstLockWaitsForASlowMajorityAndTheDisagreementIsReported() throws IOException {
		RedisServerProcess lone = sentinel(this.former, 0);
		try (TcpProxy first = slowSentinel(); TcpProxy second = slowSentinel(); StoreFixture store = connect()) {
			assertThat(List.of(first, second)).allMatch(TcpProxy::hasOpenConnections);
			assertThat(locksOn(store, this.current)).isTrue();
			assertThat(this.former.command("INFO", "commandstats")).doesNotContain("cmdstat_eval");
			String named = lone.port() + " names 127.0.0.1:" + this.former.port();
			await().untilAsserted(() -> assertThat(store.store().disagreement()).contains(named));
			await().untilAsserted(
					() -> assertThat(warnings()).singleElement().asString().contains(named, "SENTINEL MONITOR"));
			reconfigure(lone, this.current);
			await().until(() -> store.store().disagreement() == null);
		}
	}

	private TcpProxy slowSentinel() throws IOException {
		TcpProxy proxy = new TcpProxy(start(this.current.port(), 0).port());
		proxy.delayRequests(() -> Duration.ofMillis(100));
		this.configuration.sentinel("127.0.0.1", proxy.port());
		return proxy;
	}

	@Test
	void sentinelThatJoinsWithAnotherServerDoesNotMoveAHeldLock() throws IOException {
		RedisServerProcess joining = sentinel(this.former, 0);
		joining.command("SENTINEL", "REMOVE", "main");
		sentinel(this.current, 0);
		LockKey key = LockKey.of("payout", 7);
		try (StoreFixture holder = connect(); StoreFixture rival = connect()) {
			assertThat(holder.acquire(key, AttemptId.random())).isInstanceOf(AcquireReply.Granted.class);
			reconfigure(joining, this.former);
			await().until(() -> rival.store().disagreement() != null);
			assertThat(rival.acquire(key, AttemptId.random())).isInstanceOf(AcquireReply.Refused.class);
			assertThat(this.former.command("DBSIZE")).isEqualTo(":0");
		}
	}

	@Test
	void storeThatStartsInATieNamesTheSentinelsAndGrantsNothingUntilItEnds() throws IOException {
		RedisServerProcess wrong = sentinel(this.former, 0);
		RedisServerProcess right = sentinel(this.current, 0);
		String[] votes = { wrong.port() + " names 127.0.0.1:" + this.former.port(),
				right.port() + " names 127.0.0.1:" + this.current.port() };
		try (StoreFixture store = connect()) {
			assertThat(store.store().check()).singleElement().asString().contains(votes);
			assertThat(catchThrowable(() -> locksOn(store, this.current))).hasMessageContainingAll(votes);
			await().untilAsserted(() -> assertThat(store.store().disagreement()).contains(votes));
			reconfigure(wrong, this.current);
			awaitLocksOn(store, this.current);
			assertThat(store.store().disagreement()).isNull();
			assertThat(this.former.command("INFO", "commandstats")).doesNotContain("cmdstat_eval");
			await().untilAsserted(() -> assertThat(this.former.command("CLIENT", "LIST").lines()).hasSize(1));
		}
	}

	@Test
	@Tag("long")
	void twoNamesOfOneServerAreNoTie() throws IOException {
		try (TcpProxy alias = new TcpProxy(this.current.port())) {
			sentinel(this.current, 0);
			this.configuration.sentinel("127.0.0.1", start(alias.port(), 0).port());
			try (StoreFixture store = connect()) {
				awaitLocksOn(store, this.current);
				assertThat(store.store().disagreement()).isNull();
			}
		}
	}

	@Test
	@Tag("long")
	void twoHostNamesAreNoTieWithoutThePermissionForInfo() throws IOException {
		this.current.command("ACL", "SETUSER", "data", "on", ">other", "+@all", "-info", "~*", "&*");
		this.configuration.setUsername("data");
		this.configuration.setPassword("other");
		sentinel(this.current, 0);
		RedisServerProcess byName = sentinel(this.current, 0, "sentinel resolve-hostnames yes",
				"sentinel announce-hostnames yes");
		byName.command("SENTINEL", "REMOVE", "main");
		assertThat(byName.command("SENTINEL", "MONITOR", "main", "localhost", String.valueOf(this.current.port()), "2"))
			.isEqualTo("+OK");
		try (StoreFixture store = connect()) {
			awaitLocksOn(store, this.current);
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	@Tag("long")
	void remainingSentinelIsFollowedAfterThePrimaryIsStoppedOrDemoted(boolean stopped) throws IOException {
		RedisServerProcess retired = sentinel(this.former, 3);
		RedisServerProcess remaining = sentinel(this.former, 3);
		try (StoreFixture store = connect()) {
			reconfigure(remaining, this.current);
			retired.kill();
			assertThat(locksOn(store, this.former)).isTrue();
			if (stopped) {
				this.former.kill();
			}
			else {
				this.former.command("REPLICAOF", "127.0.0.1", String.valueOf(FreePorts.reserve()));
			}
			awaitLocksOn(store, this.current);
		}
	}

	@Test
	@Tag("long")
	void tieAtStartupEndsWhenTheWrongServerBecomesAReplica() throws IOException {
		sentinel(this.former, 0);
		sentinel(this.current, 0);
		try (StoreFixture store = connect()) {
			assertThat(store.store().startupFailure()).hasMessageContaining("REPLICAOF");
			this.former.command("REPLICAOF", "127.0.0.1", String.valueOf(FreePorts.reserve()));
			awaitLocksOn(store, this.current);
		}
	}

	@Test
	@Tag("long")
	void hungAndStoppedSentinelsDoNotHideASwitch() throws IOException {
		RedisServerProcess hung = sentinel(this.former, 0);
		sentinel(this.former, 0).kill();
		RedisServerProcess responding = sentinel(this.former, 0);
		hung.freeze();
		try (StoreFixture store = StoreFixture.withDefaultTimeout(factory())) {
			awaitLocksOn(store, this.former);
			responding.kill();
			await().until(() -> warnings().stream().anyMatch((line) -> line.contains("None of the Sentinels")));
			awaitLocksOn(store, this.former);
			this.processes.add(RedisServerProcess.startSentinel(responding.port(),
					Files.write(this.directory.resolve("restarted.conf"),
							List.of("sentinel monitor main 127.0.0.1 " + this.current.port() + " 2",
									"sentinel config-epoch main 1"))));
			awaitLocksOn(store, this.current);
			awaitSubscription(this.processes.get(this.processes.size() - 1));
			assertThat(warnings()).hasSize(1);
		}
	}

	@Test
	@Tag("long")
	void documentedPermissionsSufficeAndClosingLeavesNothing() throws IOException {
		RedisServerProcess sentinel = sentinel(this.current, 1, LOGIN + FAILOVERS);
		this.current.command("ACL", "SETUSER", "data", "on", ">other", "+@all", "~*", "&*");
		this.configuration.setSentinelUsername("locks");
		this.configuration.setSentinelPassword("secret");
		this.configuration.setUsername("data");
		this.configuration.setPassword("other");
		this.configuration.setDatabase(3);
		try (StoreFixture store = connect()) {
			assertThat(store.acquire(LockKey.of("stock", 1), AttemptId.random()))
				.isInstanceOf(AcquireReply.Granted.class);
			awaitSubscription(sentinel);
			assertThat(sentinel.command("CLIENT", "LIST")).contains("user=locks");
			assertThat(this.current.command("CLIENT", "LIST")).containsPattern("db=3 .*user=data");
		}
		await().untilAsserted(() -> {
			assertThat(sentinel.command("CLIENT", "LIST").lines()).hasSize(1);
			assertThat(Thread.getAllStackTraces().keySet()).extracting(Thread::getName)
				.noneMatch((name) -> name.matches("distributed-lock-redis-(sentinel|failover|background)"));
		});
		assertThat(warnings()).isEmpty();
	}

	@Test
	@Tag("long")
	void queryEndsIfTheClientIsClosedWhileItConnects() throws IOException {
		sentinel(this.current, 1);
		List<Thread> queries = new ArrayList<>();
		for (int i = 0; i < 60; i++) {
			Sentinel.Group group = this.client.equals("jedis")
					? JedisSentinel.group(new JedisConnectionFactory(this.configuration), StoreFixture.TIMEOUT)
					: LettuceSentinel.group(new LettuceConnectionFactory(this.configuration), StoreFixture.TIMEOUT);
			Thread query = new Thread(() -> catchThrowable(() -> group.members().get(0).describe("main")));
			query.setDaemon(true);
			query.start();
			queries.add(query);
			LockSupport.parkNanos(i * 30_000L);
			group.closer().run();
		}
		await().untilAsserted(() -> assertThat(queries).filteredOn(Thread::isAlive)
			.extracting((thread) -> List.of(thread.getStackTrace()))
			.isEmpty());
		assertThat(warnings()).noneMatch((line) -> line.contains("Event loop shut down"));
	}

	@Test
	@Tag("long")
	void userWhoMayOnlyLocateThePrimaryIsWarnedAndFollowsIt() throws IOException {
		RedisServerProcess sentinel = sentinel(this.former, 0, LOGIN);
		this.configuration.setSentinelUsername("locks");
		this.configuration.setSentinelPassword("secret");
		try (StoreFixture store = connect()) {
			await().untilAsserted(() -> assertThat(warnings()).satisfiesExactlyInAnyOrder(
					(line) -> assertThat(line).contains("+sentinel|master"),
					(line) -> assertThat(line).contains("+subscribe")));
			reconfigure(sentinel, this.current);
			awaitLocksOn(store, this.current);
		}
	}

	@Test
	@Tag("long")
	void startupErrorsNameTheSentinelProperty() throws IOException {
		sentinel(this.current, 1, "requirepass secret");
		assertThatExceptionOfType(StoreException.class).isThrownBy(this::connect)
			.withMessageContaining("spring.data.redis.sentinel.password");
		this.configuration.setSentinelPassword("secret");
		connect().close();
		this.configuration.master("unknown");
		assertThatExceptionOfType(StoreException.class).isThrownBy(this::connect)
			.withMessageContaining("spring.data.redis.sentinel.master");
	}

	@Test
	@Tag("long")
	void sentinelAndPrimaryAreReachedWithTls() throws Exception {
		try (RedisCertificate certificate = RedisCertificate.create()) {
			int primaryPort = FreePorts.reserve();
			RedisServerProcess primary = started(certificate.start(primaryPort));
			int sentinelPort = FreePorts.reserve();
			RedisServerProcess sentinel = start(primaryPort, 1, "tls-port " + sentinelPort, "tls-replication yes",
					"tls-auth-clients no", "tls-cert-file " + certificate.file(),
					"tls-key-file " + certificate.keyFile(), "tls-ca-cert-file " + certificate.file());
			this.configuration.sentinel("127.0.0.1", sentinelPort);
			try (StoreFixture store = await().ignoreExceptions()
				.until(() -> StoreFixture.of(withTls(certificate)), (connected) -> true)) {
				awaitLocksOn(store, primary);
				awaitSubscription(sentinel);
			}
		}
	}

	private RedisConnectionFactory withTls(RedisCertificate certificate) throws Exception {
		if (this.client.equals("lettuce")) {
			SslOptions trusted = SslOptions.builder().trustManager(certificate.file().toFile()).build();
			return new LettuceConnectionFactory(this.configuration,
					LettuceClientConfiguration.builder()
						.clientOptions(ClientOptions.builder().sslOptions(trusted).build())
						.useSsl()
						.build());
		}
		TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
		trust.init(certificate.keys());
		SSLContext context = SSLContext.getInstance("TLS");
		context.init(null, trust.getTrustManagers(), null);
		return new JedisConnectionFactory(this.configuration,
				JedisClientConfiguration.builder().useSsl().sslSocketFactory(context.getSocketFactory()).build());
	}

}
