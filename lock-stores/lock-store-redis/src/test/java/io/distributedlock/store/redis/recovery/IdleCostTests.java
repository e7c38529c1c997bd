package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An idle instance sends little to Redis, however many records it keeps (rule R18).
 */
@Tag("all")
class IdleCostTests {

	private static final Logger logger = LoggerFactory.getLogger(IdleCostTests.class);

	/** No lock is renewed during a test. */
	private static final Duration HOUR = Duration.ofHours(1);

	@AutoClose
	private final Deployment deployment = new Deployment();

	@BothClients
	void heldLocksOnASingleServer(String client) throws InterruptedException {
		RedisServerProcess redis = this.deployment.server();
		this.deployment.instance(client, redis.port()).acquireAll(requests(10_000));
		assertCheap(List.of(redis));
	}

	@BothClients
	void heldLocksInACluster(String client) throws InterruptedException {
		RedisClusterGroup cluster = this.deployment.add(RedisClusterGroup.start());
		LockEngine instance = this.deployment.instance(cluster.connections(client));
		requests(1000).forEach(instance::acquire);
		assertCheap(cluster.nodes().subList(0, 3));
	}

	@BothClients
	void keptKeysOnASingleServer(String client) throws InterruptedException {
		RedisServerProcess redis = this.deployment.server();
		LockEngine instance = this.deployment.instance(client, redis.port());
		requests(10_000).forEach((request) -> instance.execute(request.withKeepFor(HOUR), Lease::isHeld));
		assertCheap(List.of(redis));
	}

	private static void assertCheap(List<RedisServerProcess> primaries) throws InterruptedException {
		long start = System.nanoTime();
		primaries.forEach((primary) -> primary.command("CONFIG", "RESETSTAT"));
		// The duration of the measurement.
		Thread.sleep(3000);
		for (RedisServerProcess primary : primaries) {
			String info = primary.command("INFO", "all");
			double seconds = (System.nanoTime() - start) / 1e9;
			double scripts = number(info, "cmdstat_evalsha:calls=") / seconds;
			double bytes = number(info, "total_net_input_bytes:") / seconds;
			logger.info("{} scripts and {} bytes per second", Math.round(scripts), Math.round(bytes));
			assertThat(scripts).isBetween(1.0, 20.0);
			assertThat(bytes).isLessThan(25_000);
		}
	}

	private static List<LockRequest> requests(int count) {
		return IntStream.range(0, count).mapToObj((i) -> LockRequest.of("order", i).withTtl(HOUR)).toList();
	}

	private static long number(String info, String prefix) {
		return Long.parseLong(info.split(prefix)[1].split("\\D")[0]);
	}

}
