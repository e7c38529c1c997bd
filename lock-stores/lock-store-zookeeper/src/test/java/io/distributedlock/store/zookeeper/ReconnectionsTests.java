package io.distributedlock.store.zookeeper;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.SignallingLockStore.SignalReceiver;
import io.distributedlock.store.zookeeper.session.Session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * What a day of lost connections and sessions costs, in less than a minute.
 */
@Tag("all")
@Tag("release")
class ReconnectionsTests {

	private static final Logger logger = LoggerFactory.getLogger(ReconnectionsTests.class);

	private static final int STORES = 12;

	private static final int CONNECTIONS = Integer.getInteger("lock.test.reconnections", 1000);

	private static final List<Duration> TTLS = List.of(Duration.ofSeconds(1), Duration.ofSeconds(2),
			Duration.ofSeconds(4));

	@RegisterExtension
	static final StandaloneServer server = new StandaloneServer();

	private final List<ZooKeeperLockStore> stores = new ArrayList<>();

	@AfterEach
	void close() {
		this.stores.forEach(ZooKeeperLockStore::close);
	}

	@Test
	@Tag("timing")
	void thousandsOfReconnectionsAndNewSessionsLeaveNothingBehind() throws Exception {
		// With its address given twice, the client does not pause before it asks the same
		// server again.
		String twice = server.connectString() + "," + server.connectString();
		for (int i = 0; i < STORES; i++) {
			ZooKeeperLockStore store = ZooKeeperLockStore.builder(twice)
				.instanceId("jvm-" + i)
				.tickTime(Duration.ofSeconds(1))
				.ttl(TTLS.get(0))
				.build();
			store.subscribe(new Deaf());
			this.stores.add(store);
		}
		disturb(CONNECTIONS / 20);
		Usage before = settled();
		long began = System.nanoTime();
		disturb(CONNECTIONS);
		Duration taken = Duration.ofNanos(System.nanoTime() - began);
		await().atMost(Duration.ofSeconds(30)).pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
			Usage after = settled();
			logger.info("{} connections in {} s: {}, before {}", CONNECTIONS, taken.toSeconds(), after, before);
			// One may be that of this wait.
			assertThat(after.threads()).as("threads").isLessThanOrEqualTo(before.threads() + 2);
			assertThat(after.watches()).as("watches").isEqualTo(before.watches());
			assertThat(after.nodes()).as("nodes").isEqualTo(before.nodes());
			// One that runs at this moment does not count.
			assertThat(after.timers()).as("timers").isLessThanOrEqualTo(before.timers() + 2);
			assertThat(after.heap()).as("heap").isLessThan(before.heap() + 3_000_000);
		});
	}

	/** Cuts connections and ends sessions until the server has seen so many new ones. */
	private void disturb(long connections) throws Exception {
		Random random = new Random(Seeds.fixed(1));
		long enough = metric("connection_request_count") + connections;
		while (metric("connection_request_count") < enough) {
			for (ZooKeeperLockStore store : this.stores) {
				for (Duration ttl : TTLS) {
					Session session = store.session(ttl);
					if (session != null && session.isConnected()) {
						disturb(session, random);
					}
				}
			}
			TimeUnit.MILLISECONDS.sleep(10);
		}
	}

	private static void disturb(Session session, Random random) throws Exception {
		if (random.nextInt(3) == 0) {
			session.zk().getTestable().injectSessionExpiration();
		}
		else {
			session.zk().getTestable().closeSocket();
			session.touch();
		}
	}

	/** Uses every session once, and measures when all is quiet. */
	private Usage settled() {
		for (ZooKeeperLockStore store : this.stores) {
			for (Duration ttl : TTLS) {
				LockKey key = LockKey.of("day", store.instanceId());
				AttemptId attempt = AttemptId.random();
				// The last disturbance may still be felt.
				await().atMost(Duration.ofSeconds(20)).ignoreExceptions().untilAsserted(() -> {
					assertThat(Cluster.acquire(store, key, attempt, ttl)).isInstanceOf(AcquireReply.Granted.class);
					Cluster.answer(store.release(new ReleaseCommand(key, attempt, Duration.ZERO, Cluster.TIMEOUT)));
				});
			}
		}
		int sessions = STORES * TTLS.size();
		// The server keeps what belongs to an abandoned session until its timeout.
		// It is read once, and before the collections, whose pauses may cost connections.
		String metrics = await("one connection for each session, and one that asks").atMost(Duration.ofSeconds(20))
			.until(() -> server.process().command("mntr"), (read) -> metric(read, "global_sessions") == sessions
					&& metric(read, "num_alive_connections") == sessions + 1);
		int threads = Thread.getAllStackTraces().size();
		for (int i = 0; i < 3; i++) {
			System.gc();
		}
		Runtime runtime = Runtime.getRuntime();
		int timers = this.stores.stream().mapToInt((store) -> store.context().timer().getQueue().size()).sum();
		return new Usage(runtime.totalMemory() - runtime.freeMemory(), threads, metric(metrics, "watch_count"),
				metric(metrics, "znode_count"), timers);
	}

	private static long metric(String name) {
		return metric(server.process().command("mntr"), name);
	}

	private static long metric(String metrics, String name) {
		return metrics.lines()
			.filter((line) -> line.startsWith("zk_" + name + "\t"))
			.map((line) -> line.substring(line.indexOf('\t') + 1))
			.mapToLong((value) -> (long) Double.parseDouble(value))
			.findFirst()
			.orElseThrow(() -> new IllegalStateException("No metric " + name));
	}

	private record Usage(long heap, int threads, long watches, long nodes, int timers) {
	}

	private static final class Deaf implements SignalReceiver {

		@Override
		public void reserved(String keyId, AttemptId attempt) {
			// Deaf.
		}

		@Override
		public void revoked(String keyId, AttemptId attempt) {
			// Deaf.
		}

		@Override
		public void resumed() {
			// Deaf.
		}

	}

}
