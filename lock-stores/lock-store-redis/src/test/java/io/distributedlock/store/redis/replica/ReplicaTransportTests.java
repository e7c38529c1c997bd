package io.distributedlock.store.redis.replica;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.client.Destination;
import io.distributedlock.store.redis.client.JedisClient;
import io.distributedlock.store.redis.client.LettuceClient;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.client.ReplicaCalls;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.ScriptClock;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;
import io.lettuce.core.RedisCredentials;
import io.lettuce.core.RedisCredentialsProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.authentication.core.SimpleToken;
import redis.clients.authentication.core.TokenAuthConfig;
import redis.clients.jedis.authentication.AuthXManager;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests for the connections that run scripts and WAIT on a single server.
 */
@Tag("gate")
class ReplicaTransportTests {

	private final RedisServerProcess redis = RedisServerProcess.start();

	private final TcpProxy proxy = new TcpProxy(this.redis.port());

	@AfterEach
	void stop() {
		this.proxy.close();
		this.redis.close();
	}

	private RedisConnectionFactory factory(String client) {
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", this.proxy.port());
		return switch (client) {
			case "jedis" -> new JedisConnectionFactory(server);
			case "lettuce" -> new LettuceConnectionFactory(server);
			default ->
				new LettuceConnectionFactory(new RedisStaticMasterReplicaConfiguration("127.0.0.1", this.redis.port()));
		};
	}

	private RedisTransport open(String client) {
		return WaitingCall.open(factory(client));
	}

	@Test
	void lettuceCreatesNothingBeforeTheFirstCall() {
		LettuceConnectionFactory factory = (LettuceConnectionFactory) factory("lettuce");
		AtomicInteger clients = new AtomicInteger();
		try (LettuceClient client = new LettuceClient(Destination.of(factory), StoreFixture.TIMEOUT)) {
			assertLazy(new LettuceReplicaCalls(client, () -> {
				clients.incrementAndGet();
				return LettuceClient.withoutReconnect(Destination.of(factory), StoreFixture.TIMEOUT);
			}, StoreFixture.TIMEOUT), clients);
		}
	}

	@Test
	void jedisCreatesNothingBeforeTheFirstCall() {
		RedisConnectionFactory factory = factory("jedis");
		AtomicInteger clients = new AtomicInteger();
		try (JedisClient client = new JedisClient(Destination.of(factory), StoreFixture.TIMEOUT)) {
			assertLazy(new JedisReplicaCalls(client, () -> {
				clients.incrementAndGet();
				return client.withSingleConnections();
			}, StoreFixture.TIMEOUT), clients);
		}
	}

	private void assertLazy(ReplicaCalls calls, AtomicInteger clients) {
		int connections = this.proxy.acceptedConnections();
		try (calls) {
			Set<Thread> before = new HashSet<>(Thread.getAllStackTraces().keySet());
			calls.ping();
			calls.suspect();
			assertThat(Thread.getAllStackTraces().keySet()).filteredOn((thread) -> !before.contains(thread))
				.noneMatch((thread) -> thread.getName().startsWith("distributed-lock"));
			assertThat(clients).hasValue(0);
			assertThat(this.proxy.acceptedConnections()).isEqualTo(connections);
			run(calls).awaitReplicas();
			run(calls).awaitReplicas();
			assertThat(clients).hasValue(1);
			assertThat(this.proxy.acceptedConnections()).isEqualTo(connections + 1);
		}
		await().until(() -> this.proxy.openConnections() <= connections);
		assertThatExceptionOfType(StoreException.class).isThrownBy(run(calls)::awaitReply)
			.matches((ex) -> !ex.mayHaveExecuted());
	}

	private static WaitingCall run(ReplicaCalls calls) {
		WaitingCall call = new WaitingCall(0, WaitingCall.LONG);
		calls.run(LockScript.MARKS.text(ScriptClock.TIME), true, List.of(Ascii.bytes("a")), List.of(), call);
		return call;
	}

	@Test
	void clientThatIsCreatedDuringCloseIsClosed() {
		CompletableFuture<Boolean> creating = new CompletableFuture<>();
		CompletableFuture<String> created = new CompletableFuture<>();
		CompletableFuture<String> closed = new CompletableFuture<>();
		LazyClient<String> client = new LazyClient<>(() -> {
			creating.complete(true);
			return StoreFixture.get(created);
		}, closed::complete);
		CompletableFuture<String> use = CompletableFuture.supplyAsync(client::get);
		StoreFixture.get(creating);
		client.close();
		created.complete("client");
		assertThat(StoreFixture.get(closed)).isEqualTo("client");
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> StoreFixture.get(use));
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void firstCallReturnsBeforeItsConnectionIsOpen(String client) {
		try (RedisTransport transport = open(client)) {
			this.proxy.holdTraffic();
			WaitingCall call = WaitingCall.send(transport, "a");
			assertThat(call.reply()).isNotDone();
			this.proxy.resume();
			assertThat(call.awaitReplicas()).isZero();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis", "static" })
	void queuedCallsShareOneWaitForEach64Scripts(String client) {
		try (RedisTransport transport = open(client)) {
			IntStream.rangeClosed(1, 130).forEach((i) -> this.redis.command("SET", "k" + i, String.valueOf(i)));
			WaitingCall.occupy(transport, this.redis, "a");
			List<WaitingCall> calls = IntStream.rangeClosed(1, 130)
				.mapToObj((i) -> WaitingCall.send(transport, "k" + i))
				.toList();
			WaitingCall.unblockOne(this.redis);
			for (int i = 0; i < calls.size(); i++) {
				assertThat(calls.get(i).awaitReply()).containsExactly(String.valueOf(i + 1));
				calls.get(i).awaitReplicas();
			}
			unblockAll();
			assertThat(WaitingCall.count(this.redis, "wait")).isEqualTo(ReplicaCalls.CONNECTIONS + 3);
		}
	}

	private void unblockAll() {
		WaitingCall.blocked(this.redis).forEach((id) -> this.redis.command("CLIENT", "UNBLOCK", id));
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void scriptsOfABatchReplyIndependentlyAndBeforeWait(String client) {
		try (RedisTransport transport = open(client)) {
			this.redis.command("ACL", "SETUSER", "default", "resetkeys", "~a");
			WaitingCall.occupy(transport, this.redis, "a");
			WaitingCall first = WaitingCall.send(transport, "a");
			WaitingCall missing = new WaitingCall(0, WaitingCall.LONG).send(transport, LockScript.INFO, false, "a");
			WaitingCall forbidden = WaitingCall.send(transport, "b");
			WaitingCall last = new WaitingCall(1, WaitingCall.LONG).send(transport, LockScript.MARKS, true, "a");
			WaitingCall.unblockOne(this.redis);
			assertThat(last.awaitReply()).isEmpty();
			assertThat(first.reply()).isCompleted();
			assertFails(missing.reply(), "NOSCRIPT");
			assertFails(forbidden.reply(), "NOPERM");
			await().until(() -> WaitingCall.blocked(this.redis).size() == ReplicaCalls.CONNECTIONS);
			assertThat(last.acknowledged()).isNotDone();
			unblockAll();
			assertThat(first.awaitReplicas()).isZero();
			assertThat(last.awaitReplicas()).isZero();
			assertThat(missing.acknowledged()).isNotDone();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void shortTimeoutDoesNotEndTheWaitOfOtherCalls(String client) {
		try (RedisTransport transport = open(client)) {
			WaitingCall.occupy(transport, this.redis, "a");
			WaitingCall patient = new WaitingCall(1, WaitingCall.LONG).send(transport, LockScript.MARKS, true, "a");
			WaitingCall hurried = new WaitingCall(1, Duration.ZERO).send(transport, LockScript.MARKS, true, "a");
			WaitingCall.unblockOne(this.redis);
			assertThat(hurried.awaitReplicas()).isZero();
			await().until(() -> WaitingCall.blocked(this.redis).size() == ReplicaCalls.CONNECTIONS);
			assertThat(patient.acknowledged()).isNotDone();
			unblockAll();
			assertThat(patient.awaitReplicas()).isZero();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis", "static" })
	void lostConnectionMakesTheOutcomeOfAWholeBatchUnknown(String client) {
		try (RedisTransport transport = open(client)) {
			WaitingCall.occupy(transport, this.redis, "a");
			List<WaitingCall> calls = IntStream.range(0, 3)
				.mapToObj((i) -> new WaitingCall(1, WaitingCall.LONG).send(transport, LockScript.MARKS, true, "a"))
				.toList();
			WaitingCall.unblockOne(this.redis);
			calls.forEach(WaitingCall::awaitReply);
			this.redis.command("CLIENT", "KILL", "TYPE", "normal");
			calls.forEach((call) -> assertFails(call.acknowledged(), ""));
			assertThat(WaitingCall.send(transport, "a").awaitReplicas()).isZero();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void rejectedWaitIsReportedAndKeepsTheConnection(String client) {
		try (RedisTransport transport = open(client)) {
			WaitingCall.send(transport, "a").awaitReplicas();
			int connections = this.proxy.acceptedConnections();
			this.redis.command("ACL", "SETUSER", "default", "-wait");
			WaitingCall rejected = WaitingCall.send(transport, "a");
			assertThat(rejected.awaitReply()).isEmpty();
			assertFails(rejected.acknowledged(), "NOPERM");
			this.redis.command("ACL", "SETUSER", "default", "+wait");
			assertThat(WaitingCall.send(transport, "a").awaitReplicas()).isZero();
			assertThat(this.proxy.acceptedConnections()).isEqualTo(connections);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis", "static" })
	void callsAndRenewalsUseTheOpenConnectionAtMaxclients(String client) {
		try (RedisTransport transport = open(client)) {
			WaitingCall.send(transport, "a").awaitReplicas();
			this.redis.command("CONFIG", "SET", "maxclients", "1");
			List<WaitingCall> calls = IntStream.range(0, 200)
				.mapToObj((i) -> WaitingCall.send(transport, "a"))
				.toList();
			calls.forEach((call) -> assertThat(call.awaitReplicas()).isZero());
			WaitingCall renewal = new WaitingCall(0, WaitingCall.LONG).send(transport, LockScript.RENEW, false, "a");
			// Only the server can have sent this error.
			assertFails(renewal.reply(), "NOSCRIPT");
		}
	}

	@Test
	void staticMasterReplicaConnectionIsReplacedAfterARestart() {
		try (RedisTransport transport = open("static")) {
			WaitingCall.send(transport, "a").awaitReplicas();
			this.redis.kill();
			this.redis.restart();
			assertThat(WaitingCall.send(transport, "a").awaitReplicas()).isZero();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void heartbeatPingsTheIdleConnection(String client) {
		try (RedisTransport transport = open(client)) {
			WaitingCall.send(transport, "a").awaitReplicas();
			String id = this.redis.command("CLIENT", "LIST")
				.lines()
				.filter((line) -> line.contains(" cmd=wait "))
				.map((line) -> line.substring("id=".length(), line.indexOf(' ')))
				.findFirst()
				.orElseThrow();
			transport.ping();
			await().until(() -> this.redis.command("CLIENT", "LIST", "ID", id).contains(" cmd=ping "));
		}
	}

	@Test
	void lettuceUsesTheCredentialsProvider() {
		RedisCredentialsProviderFactory credentials = new RedisCredentialsProviderFactory() {

			@Override
			public RedisCredentialsProvider createCredentialsProvider(RedisConfiguration servers) {
				return RedisCredentialsProvider.from(() -> RedisCredentials.just("locks", "secret"));
			}

		};
		this.redis.command("ACL", "SETUSER", "locks", "on", ">secret", "+@all", "~*");
		this.redis.command("ACL", "SETUSER", "default", "-wait");
		try (RedisTransport transport = WaitingCall
			.open(new LettuceConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", this.redis.port()),
					LettuceClientConfiguration.builder().redisCredentialsProviderFactory(credentials).build()))) {
			assertThat(WaitingCall.send(transport, "a").awaitReplicas()).isZero();
		}
	}

	@Test
	void jedisRenewsTheTokenLoginOfItsConnections() {
		AtomicReference<String> user = new AtomicReference<>("first");
		List.of("first", "second")
			.forEach((name) -> this.redis.command("ACL", "SETUSER", name, "on", ">secret", "+@all", "~*"));
		AuthXManager login = new AuthXManager(TokenAuthConfig.builder().identityProviderConfig(() -> () -> {
			long now = System.currentTimeMillis();
			return new SimpleToken(user.get(), "secret", now + 3000, now, Map.of());
		}).expirationRefreshRatio(0.1F).lowerRefreshBoundMillis(100).tokenRequestExecTimeoutInMs(5000).build());
		try (RedisTransport transport = WaitingCall
			.open(new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", this.redis.port()),
					JedisClientConfiguration.builder()
						.customizeClientConfig((settings) -> settings.authXManager(login))
						.build()))) {
			WaitingCall.send(transport, "a").awaitReplicas();
			user.set("second");
			this.redis.command("ACL", "SETUSER", "first", "-wait");
			await().ignoreExceptions().until(() -> WaitingCall.send(transport, "a").awaitReplicas() == 0);
		}
		finally {
			login.stop();
		}
	}

	private static void assertFails(CompletableFuture<?> result, String message) {
		assertThat(result).failsWithin(WaitingCall.LONG).withThrowableThat().withMessageContaining(message);
	}

}
