package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.cluster.ClusterKeys;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Redis behind something that forgets idle connections without a word, as load balancers
 * and firewalls do. Nobody may have to wait for a timeout to find that out.
 */
@Tag("all")
@Tag("release")
@Execution(ExecutionMode.CONCURRENT)
class QuietNightTests {

	private static final Duration MEMORY = Duration.ofSeconds(20);

	private static final Duration PAUSE = Duration.ofSeconds(30);

	private static final int NIGHTS = Integer.getInteger("lock.test.nights", 1);

	private static final List<String> CLIENTS = List.of("lettuce", "jedis");

	private static RedisServerProcess single;

	private static RedisClusterGroup cluster;

	private final List<AutoCloseable> open = new ArrayList<>();

	@BeforeAll
	static void start() {
		single = RedisServerProcess.start();
		cluster = RedisClusterGroup.start();
	}

	@AfterAll
	static void stop() {
		single.close();
		cluster.close();
	}

	@AfterEach
	void close() throws Exception {
		for (AutoCloseable resource : this.open) {
			resource.close();
		}
	}

	private ServersBehindGateways behind(String servers, Duration memory) {
		ServersBehindGateways proxies = new ServersBehindGateways(memory,
				servers.equals("cluster") ? cluster.nodes() : List.of(single));
		this.open.add(0, proxies);
		return proxies;
	}

	private StoreFixture jvm(ServersBehindGateways proxies, String client) {
		StoreFixture jvm = StoreFixture.withDefaultTimeout(proxies.connections(client)).awaitSignals("night");
		this.open.add(0, jvm);
		return jvm;
	}

	private static void runJob(StoreFixture jvm, String name) {
		for (int primary = 0; primary < 3; primary++) {
			LockKey key = ClusterKeys.keyOf(primary, name);
			AttemptId attempt = AttemptId.random();
			assertThat(jvm.acquire(key, attempt)).as(name).isInstanceOf(AcquireReply.Granted.class);
			jvm.release(key, attempt);
		}
	}

	@Test
	@Tag("timing")
	void aJobEachHalfMinuteFindsItsConnectionsAlive() throws InterruptedException {
		Map<String, ServersBehindGateways> proxies = Map.of("single", behind("single", MEMORY), "cluster",
				behind("cluster", MEMORY));
		Map<String, StoreFixture> jvms = new TreeMap<>();
		proxies.forEach((servers, before) -> CLIENTS
			.forEach((client) -> jvms.put(client + " and " + servers, jvm(before, client))));
		jvms.forEach((name, jvm) -> runJob(jvm, name));
		for (int i = 0; i < NIGHTS; i++) {
			Thread.sleep(PAUSE.toMillis());
			jvms.forEach((name, jvm) -> runJob(jvm, name));
		}
		assertThat(jvms).as("nobody had to subscribe anew")
			.allSatisfy((name, jvm) -> assertThat(jvm.resumed()).as(name).hasValue(0));
	}

	/**
	 * Worse than forgetting what is idle: it was restarted, and knows none of the
	 * connections.
	 */
	@Test
	void connectionsThatAreDeadWithoutAWordAreReplacedAndSoIsTheSubscription() {
		List<ServersBehindGateways> proxies = List.of(behind("single", Duration.ofDays(1)),
				behind("cluster", Duration.ofDays(1)));
		List<StoreFixture> jvms = proxies.stream()
			.flatMap((before) -> CLIENTS.stream().map((client) -> jvm(before, client)))
			.toList();
		jvms.forEach((jvm) -> runJob(jvm, "forgotten"));
		List<Integer> before = jvms.stream().map((jvm) -> jvm.resumed().get()).toList();
		proxies.forEach(ServersBehindGateways::forgetAll);
		for (int i = 0; i < jvms.size(); i++) {
			StoreFixture jvm = jvms.get(i);
			int resumed = before.get(i);
			await().atMost(Duration.ofSeconds(15)).ignoreExceptions().untilAsserted(() -> runJob(jvm, "forgotten"));
			await().atMost(Duration.ofSeconds(40)).until(() -> jvm.resumed().get() > resumed);
			jvm.awaitSignals("forgotten");
		}
	}

}
