package io.distributedlock.benchmarks.driver;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

import io.distributedlock.benchmarks.client.Holder;
import io.distributedlock.store.redis.server.RedisDeployment;
import io.distributedlock.store.redis.server.RedisDeployment.Topology;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;

/**
 * One run of a fault on its own servers. A first instance acquires ten locks, the fault
 * occurs, and a second instance requests the same locks.
 */
final class FaultRun {

	private static final int LOCKS = 10;

	private static final Duration RECOVERY = Duration.ofSeconds(30);

	private static final String FILL = "for i = 1, 50 do "
			+ "redis.call('SET', 'cache:' .. ARGV[1] .. ':' .. i, string.rep('x', 2000), 'EX', 3600) end";

	private final Map<String, BooleanSupplier> firstLocks = new ConcurrentHashMap<>();

	private final Set<String> secondLocks = ConcurrentHashMap.newKeySet();

	private final Fault fault;

	private final Executor threads;

	FaultRun(Fault fault, Executor threads) {
		this.fault = fault;
		this.threads = threads;
	}

	/**
	 * Runs the fault with {@code redisson}, or with this library on {@code lettuce} or
	 * {@code jedis}.
	 */
	Outcome run(String client) throws IOException, InterruptedException {
		try (RedisDeployment redis = new RedisDeployment(this.fault.topology, this.fault.replicas)) {
			RedisServerProcess primary = redis.shard(0).get(0);
			try (Network link = new Network(primary.port(),
					Duration.ofMillis((this.fault == Fault.LAGGING_REPLICA) ? 150 : 0))) {
				prepare(redis, link);
				try (Holder first = connect(redis, client); Holder second = connect(redis, client)) {
					List<String> keys = keysOn(primary, first);
					List<String> probes = keys.subList(LOCKS, keys.size());
					acquire(second, probes.get(0)).orElseThrow().getAsBoolean();
					return run(redis, link, first, second, keys.subList(0, LOCKS), probes.get(1));
				}
			}
		}
	}

	private Holder connect(RedisDeployment redis, String client) {
		return client.equals("redisson") ? Holder.redisson(redis, this.fault.topology) : Holder.ours(redis, client);
	}

	private void prepare(RedisDeployment redis, Network link) throws InterruptedException {
		RedisServerProcess primary = redis.shard(0).get(0);
		if (this.fault == Fault.LAGGING_REPLICA) {
			redis.shard(0).get(1).command("REPLICAOF", "127.0.0.1", String.valueOf(link.port()));
			// The primary must first notice that the direct connection has closed.
			Thread.sleep(300);
			RedisGroup.awaitFollowers(primary, 1);
		}
		if (this.fault == Fault.EVICTION) {
			primary.command("CONFIG", "SET", "maxmemory", "8mb", "maxmemory-policy", "volatile-lru");
		}
	}

	/**
	 * Finds keys that a primary stores, without knowing how the library assigns them.
	 */
	private List<String> keysOn(RedisServerProcess primary, Holder holder) {
		List<String> keys = new ArrayList<>();
		for (int i = 1000; keys.size() < LOCKS + 2; i++) {
			String key = "key" + i;
			BooleanSupplier release = holder.tryAcquire().apply(key).orElseThrow();
			if (!primary.command("KEYS", "*" + key + "*").isEmpty()) {
				keys.add(key);
			}
			release.getAsBoolean();
		}
		return keys;
	}

	private Outcome run(RedisDeployment redis, Network link, Holder first, Holder second, List<String> keys,
			String probe) throws InterruptedException {
		// The replicas receive the releases of the preparation.
		Thread.sleep(500);
		if (this.fault.stalls) {
			redis.stall(redis.shard(0).get(1));
		}
		CompletableFuture<Void> requests = forEach(keys,
				(key) -> acquire(first, key).ifPresent((release) -> this.firstLocks.put(key, release)));
		requests.copy().completeOnTimeout(null, 3, TimeUnit.SECONDS).join();
		int granted = this.firstLocks.size();
		cause(redis, link);
		boolean recovered = contend(second, keys, probe);
		requests.completeOnTimeout(null, RECOVERY.toSeconds(), TimeUnit.SECONDS).join();
		long both = this.secondLocks.stream().filter(this.firstLocks::containsKey).count();
		long held = this.firstLocks.values().stream().filter(BooleanSupplier::getAsBoolean).count();
		return new Outcome(both, granted, this.firstLocks.size() - granted, held, recovered);
	}

	private void cause(RedisDeployment redis, Network link) throws InterruptedException {
		RedisServerProcess primary = redis.shard(0).get(0);
		switch (this.fault) {
			case RESTART, CLUSTER_RESTART -> redis.restart(primary, false);
			case EVICTION -> {
				// Redis measures the age of a key in seconds.
				Thread.sleep(1500);
				for (int i = 0; i < 400; i++) {
					primary.command("EVAL", FILL, "0", String.valueOf(i));
				}
			}
			default -> {
				link.close();
				redis.crash(primary);
				redis.promote(redis.shard(0).get(1));
			}
		}
	}

	/**
	 * Requests the keys repeatedly, until a second after a free key could be acquired.
	 * @return whether the free key was acquired
	 */
	private boolean contend(Holder second, List<String> keys, String probe) throws InterruptedException {
		long end = System.nanoTime() + RECOVERY.toNanos();
		boolean recovered = false;
		for (boolean last = false; !last; Thread.sleep(100)) {
			last = System.nanoTime() - end > 0;
			CompletableFuture<Void> requests = forEach(keys,
					(key) -> acquire(second, key).ifPresent((release) -> this.secondLocks.add(key)));
			if (!recovered && acquire(second, probe).isPresent()) {
				recovered = true;
				end = System.nanoTime() + Duration.ofSeconds(1).toNanos();
			}
			requests.join();
		}
		return recovered;
	}

	private CompletableFuture<Void> forEach(List<String> keys, Consumer<String> action) {
		return CompletableFuture.allOf(keys.stream()
			.map((key) -> CompletableFuture.runAsync(() -> action.accept(key), this.threads))
			.toArray(CompletableFuture[]::new));
	}

	/**
	 * A caller that receives an exception does not hold the lock.
	 */
	private static Optional<BooleanSupplier> acquire(Holder holder, String key) {
		try {
			return holder.tryAcquire().apply(key);
		}
		catch (CompletionException ex) {
			return Optional.empty();
		}
	}

	/**
	 * The numbers of locks in a run.
	 *
	 * @param secondHolders granted to both instances
	 * @param granted granted to the first instance before the fault
	 * @param grantedLater granted to the first instance after the fault
	 * @param held released successfully by the first instance at the end
	 * @param recovered whether the second instance could acquire a free key again
	 */
	record Outcome(long secondHolders, long granted, long grantedLater, long held, boolean recovered) {
	}

	enum Fault {

		LAGGING_REPLICA("failover to a replica that is 150 ms behind", Topology.SENTINEL, 1, false),

		ONLY_REPLICA_STALLS("the only replica stalls, then a failover", Topology.SENTINEL, 1, true),

		ONE_OF_TWO_STALLS("one of two replicas stalls, and is promoted", Topology.SENTINEL, 2, true),

		RESTART("restart without persistence", Topology.SINGLE_SERVER, 0, false),

		CLUSTER_STALL("Cluster: a stalled replica is promoted", Topology.CLUSTER, 1, true),

		CLUSTER_RESTART("Cluster: a node restarts without persistence", Topology.CLUSTER, 1, false),

		EVICTION("a cache fills the memory under `volatile-lru`", Topology.SINGLE_SERVER, 0, false);

		final String title;

		private final Topology topology;

		private final int replicas;

		private final boolean stalls;

		Fault(String title, Topology topology, int replicas, boolean stalls) {
			this.title = title;
			this.topology = topology;
			this.replicas = replicas;
			this.stalls = stalls;
		}

	}

}
