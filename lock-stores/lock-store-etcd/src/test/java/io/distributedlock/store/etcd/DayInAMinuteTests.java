package io.distributedlock.store.etcd;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import io.etcd.jetcd.Client;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.test.outage.Gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * What an application meets in months: thousands of lost connections, watches that are
 * made again, and changes of roles.
 */
@Tag("all")
@Tag("release")
class DayInAMinuteTests {

	private static final Logger logger = LoggerFactory.getLogger(DayInAMinuteTests.class);

	private static final int JVMS = 10;

	private static final int ROUNDS = Integer.getInteger("lock.test.rounds", 25);

	private static final int CHANGES = 10;

	private final List<AutoCloseable> resources = new ArrayList<>();

	private final List<StoreFixture> jvms = new ArrayList<>();

	private GuardedEtcd etcd;

	private Gateway gateway;

	@BeforeEach
	void start() {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
		this.etcd = open(new GuardedEtcd());
		this.gateway = open(new Gateway(this.etcd.port(), Duration.ofHours(1)));
		for (int i = 0; i < JVMS; i++) {
			Client client = this.etcd.client("http://" + this.gateway.address())
				.retryDelay(5)
				.retryMaxDelay(50)
				.build();
			this.jvms.add(open(new StoreFixture(client, "http://" + this.gateway.address())));
		}
	}

	@AfterEach
	void close() throws Exception {
		for (int i = this.resources.size() - 1; i >= 0; i--) {
			this.resources.get(i).close();
		}
	}

	private <T extends AutoCloseable> T open(T resource) {
		this.resources.add(resource);
		return resource;
	}

	@Test
	@Tag("timing")
	void thousandsOfLostConnectionsAndChangesOfRolesLeaveNothingBehind() throws Exception {
		run(ROUNDS / 10);
		Figures before = figures();
		run(ROUNDS);
		// On a busy machine the pools of the client grow, and take a minute to shrink.
		await().pollInterval(Duration.ofSeconds(1)).atMost(Duration.ofSeconds(90)).untilAsserted(() -> {
			Figures after = figures();
			logger.info("Before {}, after {}", before, after);
			assertThat(after.watches()).isEqualTo(JVMS);
			assertThat(after.streams()).isEqualTo(JVMS);
			assertThat(after.connections()).isEqualTo(JVMS);
			assertThat(after.threads()).as("threads, some of them in pools that shrink after a minute")
				.isLessThanOrEqualTo(before.threads() + JVMS);
			assertThat(after.heap()).as("megabytes").isLessThanOrEqualTo(before.heap() + 2);
		});
		passOn();
	}

	private void run(int rounds) throws IOException {
		for (int i = 0; i < rounds; i++) {
			this.jvms.forEach((jvm) -> jvm.resumed.set(0));
			this.etcd.changeRoles(CHANGES);
			this.gateway.reset();
			await().pollInterval(Duration.ofMillis(5))
				.atMost(Duration.ofSeconds(10))
				.until(() -> this.jvms.stream().allMatch((jvm) -> jvm.resumed.get() > 0));
		}
		passOn();
	}

	/**
	 * Each JVM gets the lock from the one before, by a signal.
	 */
	private void passOn() {
		LockKey key = LockKey.of("stock", 42);
		StoreFixture holder = this.jvms.get(0);
		AttemptId held = holder.hold(key, StoreFixture.TTL);
		for (StoreFixture next : this.jvms.subList(1, JVMS)) {
			AttemptId waiting = AttemptId.random();
			next.enqueue(key, waiting);
			assertThat(holder.release(key, held)).isEqualTo(new ReleaseReply.Released(true));
			await().atMost(Duration.ofSeconds(1)).until(() -> next.reserved.remove(waiting));
			next.acquireAgain(key, waiting);
			holder = next;
			held = waiting;
		}
		assertThat(holder.release(key, held)).isEqualTo(new ReleaseReply.Released(false));
	}

	private Figures figures() throws IOException, InterruptedException {
		System.gc();
		long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() >> 20;
		HttpRequest request = HttpRequest.newBuilder(URI.create(this.etcd.endpoint() + "/metrics")).build();
		String metrics = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).body();
		long threads = Thread.getAllStackTraces()
			.keySet()
			.stream()
			.filter((thread) -> !thread.getName().startsWith("HttpClient"))
			.count();
		return new Figures(heap, threads, this.gateway.open(), metric(metrics, "etcd_debugging_mvcc_watcher_total"),
				metric(metrics, "etcd_debugging_mvcc_watch_stream_total"));
	}

	private static long metric(String metrics, String name) {
		return metrics.lines()
			.filter((line) -> line.startsWith(name + " "))
			.mapToLong((line) -> (long) Double.parseDouble(line.split(" ")[1]))
			.findFirst()
			.orElseThrow();
	}

	/**
	 * What must not grow.
	 *
	 * @param heap in megabytes
	 * @param threads of this JVM
	 * @param connections to etcd
	 * @param watches that etcd knows
	 * @param streams for watches that etcd has open
	 */
	private record Figures(long heap, long threads, int connections, long watches, long streams) {
	}

}
