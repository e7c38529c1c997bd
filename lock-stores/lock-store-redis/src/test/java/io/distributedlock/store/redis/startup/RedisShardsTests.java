package io.distributedlock.store.redis.startup;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.RedlockLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.client.Destination;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.store.redis.server.ServiceProxy;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * One address before several shards: the client knows nothing of a Cluster, and nothing
 * is set.
 */
@Tag("all")
class RedisShardsTests {

	private static RedisClusterGroup redis;

	private final List<ServiceProxy> services = new ArrayList<>();

	@BeforeAll
	static void start() {
		redis = RedisClusterGroup.start();
	}

	@AfterAll
	static void stop() {
		redis.close();
	}

	@AfterEach
	void close() {
		this.services.forEach(ServiceProxy::close);
	}

	private int service(UnaryOperator<String> scripts) {
		ServiceProxy service = new ServiceProxy(redis.nodes().subList(0, 3), scripts);
		this.services.add(service);
		return service.port();
	}

	private static RedisConnectionFactory client(String client, int port) {
		return client.equals("lettuce") ? StoreFixture.lettuceFactory(port)
				: new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", port));
	}

	private static void assertThatLocksGoFromOneToTheOther(String name, StoreFixture one, StoreFixture two) {
		assertThat(one.store().check()).isEmpty();
		one.awaitSignals(name);
		two.awaitSignals(name);
		List<RenewCommand> renewals = new ArrayList<>();
		for (int i = 0; i < 20; i++) {
			LockKey key = LockKey.of(name, i);
			AttemptId a = AttemptId.random();
			AttemptId b = AttemptId.random();
			assertThat(one.acquire(key, a)).isInstanceOf(Granted.class);
			assertThat(((Refused) two.enqueue(key, b)).queued()).isTrue();
			assertThat(one.release(key, a)).isEqualTo(new ReleaseReply.Released(true));
			await().until(() -> two.reserved().contains(b));
			assertThat(two.acquireAgain(key, b)).isInstanceOf(Granted.class);
			renewals.add(new RenewCommand(key, b, StoreFixture.TTL, StoreFixture.TIMEOUT));
		}
		assertThat(StoreFixture.get(two.store().renew(renewals))).containsOnly(RenewReply.RENEWED);
		renewals.forEach((held) -> two.release(held.key(), held.attempt()));
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void locksOfAllShardsWorkBehindOneAddress(String client) {
		int port = service(UnaryOperator.identity());
		try (StoreFixture one = StoreFixture.of(client(client, port));
				StoreFixture two = StoreFixture.of(client(client, port))) {
			assertThatLocksGoFromOneToTheOther(client, one, two);
		}
	}

	@Test
	void keysOfALockStayTogetherBehindAProxyThatLooksAtTheFirstOnly() {
		try (RedisServerProcess first = RedisServerProcess.start();
				RedisServerProcess second = RedisServerProcess.start();
				RedisServerProcess third = RedisServerProcess.start();
				ServiceProxy proxy = new ServiceProxy(List.of(first, second, third), UnaryOperator.identity())
					.careless();
				StoreFixture one = StoreFixture.lettuce(proxy.port())) {
			for (int i = 0; i < 20; i++) {
				AttemptId attempt = AttemptId.random();
				assertThat(one.acquire(LockKey.of("proxy", i), attempt)).isInstanceOf(Granted.class);
				assertThat(one.renew(LockKey.of("proxy", i), attempt)).isEqualTo(RenewReply.RENEWED);
			}
		}
	}

	/**
	 * However few servers there are: who does not notice uses other keys than the rest.
	 */
	@Test
	void everyStartNoticesAProxyThatLooksAtTheFirstKeyOnly() {
		try (RedisServerProcess first = RedisServerProcess.start();
				RedisServerProcess second = RedisServerProcess.start();
				ServiceProxy proxy = new ServiceProxy(List.of(first, second), UnaryOperator.identity()).careless()) {
			RedisTransport transport = Transports.open(Destination.of(client("lettuce", proxy.port())),
					new PrimaryTracker(), StoreFixture.TIMEOUT, false);
			// Its mark is on the second server, which has two thirds of all keys.
			KeyLayout layout = new KeyLayout("lock:", false);
			for (int i = 0; i < 150; i++) {
				RedisDialect dialect = new ServerProbe(transport, "jvm", StoreFixture.TIMEOUT).findDialect(layout);
				assertThat(dialect.layout().isCluster()).as("start %d", i).isTrue();
			}
			transport.close();
		}
	}

	@Test
	void aStartAtMaxmemoryNoticesAProxyThatLooksAtTheFirstKeyOnly() {
		try (RedisServerProcess first = RedisServerProcess.start();
				RedisServerProcess second = RedisServerProcess.start();
				RedisServerProcess third = RedisServerProcess.start();
				ServiceProxy proxy = new ServiceProxy(List.of(first, second, third), UnaryOperator.identity())
					.careless();
				StoreFixture before = StoreFixture.lettuce(proxy.port())) {
			List<RedisServerProcess> servers = List.of(first, second, third);
			servers.forEach((server) -> server.command("CONFIG", "SET", "maxmemory", "1"));
			try (StoreFixture full = StoreFixture.lettuce(proxy.port())) {
				servers.forEach((server) -> server.command("CONFIG", "SET", "maxmemory", "0"));
				assertThat(before.acquire(LockKey.of("stock"), AttemptId.random())).isInstanceOf(Granted.class);
				assertThat(full.acquire(LockKey.of("stock"), AttemptId.random())).isInstanceOf(Refused.class);
			}
		}
	}

	@Test
	void locksAreSharedWithClientsThatKnowTheCluster() {
		try (StoreFixture one = StoreFixture.of(client("lettuce", service(UnaryOperator.identity())));
				StoreFixture two = StoreFixture.of(redis.connections("lettuce"))) {
			assertThatLocksGoFromOneToTheOther("there", one, two);
			assertThatLocksGoFromOneToTheOther("back", two, one);
		}
	}

	@Test
	void instancesThatDoNotKnowOfTheShardsAreToldOf() {
		try (RedisServerProcess server = RedisServerProcess.start();
				ServiceProxy service = new ServiceProxy(List.of(server, server), UnaryOperator.identity());
				StoreFixture before = StoreFixture.lettuce(server.port());
				StoreFixture after = StoreFixture.lettuce(service.port())) {
			server.command("FLUSHALL");
			assertThat(after.store().check()).isEmpty();
			before.acquire(LockKey.of("old"), AttemptId.random());
			assertThat(after.store().check()).singleElement()
				.asString()
				.contains("without several shards", "Stop any of them");
			after.acquire(LockKey.of("new"), AttemptId.random());
			assertThat(before.store().check()).singleElement()
				.asString()
				.contains("with several shards", "Stop any of them");
		}
	}

	/**
	 * As after {@code ACL SETUSER} on some nodes only, which do not tell each other.
	 */
	@Test
	void locksWorkIfOneNodeOfAClusterDoesNotLetScriptsAskForTheTime() {
		redis.nodes().forEach((node) -> node.command("ACL", "SETUSER", "some", "on", ">secret", "+@all", "~*", "&*"));
		redis.nodes().get(0).command("ACL", "SETUSER", "some", "-time");
		RedisClusterConfiguration cluster = new RedisClusterConfiguration();
		redis.nodes().subList(0, 3).forEach((node) -> cluster.clusterNode("127.0.0.1", node.port()));
		cluster.setUsername("some");
		cluster.setPassword("secret");
		for (int start = 0; start < 10; start++) {
			try (StoreFixture fixture = StoreFixture.of(new LettuceConnectionFactory(cluster))) {
				assertThat(fixture.store().check()).isEmpty();
				for (int i = 0; i < 20; i++) {
					LockKey key = LockKey.of("start" + start, i);
					assertThat(fixture.acquire(key, AttemptId.random())).isInstanceOf(Granted.class);
				}
			}
		}
	}

	/**
	 * Which key is the first one that the node does not have, is a matter of chance.
	 */
	@RepeatedTest(10)
	void oneNodeOfAClusterIsNotTakenForAllOfIt() {
		RedisConnectionFactory node = StoreFixture.lettuceFactory(redis.nodes().get(0).port());
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> RedisLockStore.builder(node).build())
			.withMessageContaining("spring.data.redis.cluster.nodes")
			.matches((ex) -> !ex.isRetryable());
	}

	@Test
	void replicasOfShardsThatNobodySeesCannotBeWaitedFor() {
		RedisConnectionFactory service = client("lettuce", service(UnaryOperator.identity()));
		assertThatExceptionOfType(StoreException.class)
			.isThrownBy(() -> RedisLockStore.builder(service).waitReplicas(1).build())
			.withMessageContaining("wait-replicas");
	}

	@Test
	void clusterNodesInRedlockAreRejectedAsNotStandalone() {
		List<RedisConnectionFactory> nodes = redis.nodes()
			.stream()
			.limit(3)
			.map((node) -> client("lettuce", node.port()))
			.toList();
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> {
			try (RedlockLockStore store = RedlockLockStore.builder(nodes).build()) {
				store.check();
			}
		}).withMessageContaining("standalone").withMessageNotContaining("cluster.nodes");
	}

	@Test
	void aRedlockServerMustBeASingleOne() {
		try (RedisServerProcess first = RedisServerProcess.start();
				RedisServerProcess second = RedisServerProcess.start();
				RedlockLockStore store = RedlockLockStore.builder(List.of(client("lettuce", first.port()),
						client("lettuce", second.port()), client("lettuce", service(UnaryOperator.identity()))))
					.build()) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(store::check)
				.withMessageContaining("Redlock server must be a standalone server");
		}
	}

}
