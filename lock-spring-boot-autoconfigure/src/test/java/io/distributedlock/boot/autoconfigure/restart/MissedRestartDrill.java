package io.distributedlock.boot.autoconfigure.restart;

import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import io.distributedlock.boot.autoconfigure.restart.Shop.Seller;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.store.redis.server.RedisDeployment;
import io.distributedlock.store.redis.server.RedisDeployment.Topology;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.test.contract.Seeds;
import io.distributedlock.testsupport.FreePorts;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * A holder reads the stock, and is then frozen or cut off for 2 to 20 s. Meanwhile, Redis
 * loses the lock, and a rival sells the same product. The topologies run concurrently.
 * {@code lock.test.rounds} sets the number of rounds, and {@code lock.test.client}
 * selects the holder's client, or {@code redisson} for both instances.
 */
class MissedRestartDrill {

	private static final int ROUNDS = Integer.getInteger("lock.test.rounds", 10);

	private static final String CLIENT = System.getProperty("lock.test.client", "lettuce");

	@AutoClose
	private final PostgresServer database = PostgresServer.start();

	private final JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(this.database.url()));

	@Test
	@Timeout(7200)
	void holderThatMissesARestartOrFailoverLosesNoUpdate() throws InterruptedException {
		this.jdbc.execute("CREATE TABLE product (id INT PRIMARY KEY, stock INT DEFAULT 10, sold INT DEFAULT 0)");
		long seed = Seeds.fixed(1);
		List<Callable<Integer>> drills = Arrays
			.stream(System.getProperty("lock.test.topologies", "SINGLE_SERVER,SENTINEL,CLUSTER").split(","))
			.<Callable<Integer>>map((name) -> () -> lostUpdates(Topology.valueOf(name), new Random(seed)))
			.toList();
		try (ExecutorService threads = Executors.newCachedThreadPool()) {
			assertThat(threads.invokeAll(drills)).allSatisfy((lost) -> assertThat(lost.get()).isZero());
		}
	}

	private int lostUpdates(Topology topology, Random random) throws IOException, InterruptedException {
		try (RedisDeployment redis = new RedisDeployment(topology, (topology == Topology.SENTINEL) ? 2 : 0);
				TcpProxy link = new TcpProxy(FreePorts.reserve(), redis.ports().getFirst());
				ShopProcess holder = new ShopProcess(CLIENT,
						properties(topology,
								(topology == Topology.SINGLE_SERVER) ? List.of(link.port()) : redis.ports()));
				ConfigurableApplicationContext rival = Shop.start(CLIENT, properties(topology, redis.ports()))) {
			Site site = new Site(topology, redis, link, holder, rival.getBean(Seller.class));
			Map<String, Integer> outcomes = new TreeMap<>();
			int lost = 0;
			for (int round = 1; round <= ROUNDS; round++) {
				int product = topology.ordinal() * 1_000_000 + round;
				this.jdbc.update("INSERT INTO product (id) VALUES (?)", product);
				outcomes.merge(site.run(product, Duration.ofMillis(random.nextInt(2000, 20_001))), 1, Integer::sum);
				lost += this.jdbc.queryForObject("SELECT stock + sold - 10 FROM product WHERE id = ?", Integer.class,
						product);
				System.out.printf("%s with %s: %d lost updates in %d rounds %s%n", topology, CLIENT, lost, round,
						outcomes);
			}
			return lost;
		}
	}

	private List<String> properties(Topology topology, List<Integer> ports) {
		String nodes = ports.stream().map((port) -> "127.0.0.1:" + port).collect(Collectors.joining(","));
		String url = "spring.datasource.url=" + this.database.url();
		return switch (topology) {
			case SENTINEL ->
				List.of(url, "spring.data.redis.sentinel.master=main", "spring.data.redis.sentinel.nodes=" + nodes);
			case CLUSTER -> List.of(url, "spring.data.redis.cluster.nodes=" + nodes);
			case SINGLE_SERVER, MOVING_ADDRESS ->
				List.of(url, "spring.data.redis.host=127.0.0.1", "spring.data.redis.port=" + ports.getFirst());
		};
	}

	private record Site(Topology topology, RedisDeployment redis, TcpProxy link, ShopProcess holder, Seller rival) {

		/**
		 * In every second round, the holder of a single server is cut off instead of
		 * frozen, and the other topologies promote a stalled replica instead of
		 * restarting.
		 */
		String run(int product, Duration absence) throws InterruptedException {
			boolean cutOff = product % 2 == 0 && this.topology == Topology.SINGLE_SERVER;
			boolean failover = product % 2 == 0 && !cutOff;
			int shard = begin(product, failover);
			long returnAt = System.nanoTime() + absence.toNanos();
			if (cutOff) {
				this.link.refuseConnections();
			}
			else {
				this.holder.freeze();
			}
			CompletableFuture<Void> rivalSale = CompletableFuture.runAsync(() -> {
				loseLocks(shard, failover);
				eventually(() -> sell(product));
			}, Thread.ofPlatform()::start);
			// Both sleeps are the absence. A holder that is cut off begins its commit in
			// it.
			Thread.sleep(Duration.ofNanos(returnAt - System.nanoTime()).minusMillis(500));
			this.holder.pay();
			Thread.sleep(500);
			String order = rivalSale.isDone() ? "after the rival: " : "before the rival: ";
			this.link.restore();
			this.holder.thaw();
			String outcome = this.holder.awaitEnd();
			rivalSale.join();
			return order + outcome;
		}

		/**
		 * Lets the holder acquire the lock, and returns the shard that has it.
		 */
		private int begin(int product, boolean stalled) {
			List<RedisServerProcess> replicas = IntStream.range(0, stalled ? 3 : 0)
				.mapToObj((shard) -> this.redis.shard(shard).get(1))
				.toList();
			replicas.forEach(this.redis::stall);
			if (!this.holder.begin(product)) {
				// Redisson grants nothing while the only replica of a shard stalls.
				replicas.forEach(this.redis::resume);
				eventually(() -> this.holder.begin(product));
			}
			int shard = IntStream.range(0, 3)
				.filter((index) -> !primary(index).command("KEYS", "*stock:" + product).isEmpty())
				.findFirst()
				.orElseThrow();
			replicas.stream()
				.filter((replica) -> !this.redis.shard(shard).contains(replica))
				.forEach(this.redis::resume);
			return shard;
		}

		private void loseLocks(int shard, boolean failover) {
			if (failover) {
				this.redis.crash(primary(shard));
				this.redis.promote(this.redis.shard(shard).get(1));
			}
			else {
				this.redis.restart(primary(shard), false);
			}
			// Redisson needs the replicas before it grants the lock again.
			this.redis.rejoin(shard);
		}

		private RedisServerProcess primary(int shard) {
			return this.redis.shard(shard).getFirst();
		}

		private boolean sell(int product) {
			this.rival.sell(product, () -> {
			});
			return true;
		}

		private static void eventually(Callable<Boolean> action) {
			await().dontCatchUncaughtExceptions()
				.pollInSameThread()
				.ignoreExceptions()
				.atMost(Duration.ofMinutes(2))
				.until(action);
		}

	}

}
