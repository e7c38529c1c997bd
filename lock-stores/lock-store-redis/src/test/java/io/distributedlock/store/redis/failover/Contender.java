package io.distributedlock.store.redis.failover;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.cluster.ClusterKeys;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.config.SentinelServersConfig;
import org.redisson.spring.data.connection.RedissonConnectionFactory;

import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * One application instance in a failover experiment.
 */
interface Contender extends AutoCloseable {

	Duration WAIT_TIME = Duration.ofSeconds(2);

	Optional<Held> tryAcquire(String name);

	@Override
	void close();

	/**
	 * An acquired lock.
	 *
	 * @param token the fencing token, or 0 if there is none
	 * @param isHeld whether the holder believes that it holds the lock
	 * @param isStoredOn whether a server has the record of this acquisition
	 * @param release releases the lock, and returns false if it was reported as lost
	 */
	record Held(long token, BooleanSupplier isHeld, Predicate<RedisServerProcess> isStoredOn, BooleanSupplier release) {
	}

	/**
	 * The clients and settings that are compared.
	 */
	enum Variant {

		LETTUCE, JEDIS, LETTUCE_ONE_REPLICA, JEDIS_ONE_REPLICA, REDISSON_CONNECTION_FACTORY, REDISSON_LOCK;

		Contender connect(RedisGroup redis) {
			if (this == REDISSON_LOCK) {
				return new RedissonLocks(redisson(redis));
			}
			if (this == REDISSON_CONNECTION_FACTORY) {
				RedissonClient client = redisson(redis);
				return new Engine(RedisLockStore.builder(new RedissonConnectionFactory(client)), false,
						client::shutdown);
			}
			return connect(redis::behindSentinels, false);
		}

		Contender connect(Function<String, RedisConnectionFactory> connections, boolean cluster) {
			RedisLockStore.Builder store = RedisLockStore
				.builder(connections.apply((this == JEDIS || this == JEDIS_ONE_REPLICA) ? "jedis" : "lettuce"));
			return new Engine(waitsForReplicas() ? store.waitReplicas(1) : store, cluster, () -> {
			});
		}

		boolean waitsForReplicas() {
			return this == LETTUCE_ONE_REPLICA || this == JEDIS_ONE_REPLICA;
		}

		/**
		 * The default settings, except for smaller pools.
		 */
		private static RedissonClient redisson(RedisGroup redis) {
			Config config = new Config().setNettyThreads(2).setThreads(2);
			SentinelServersConfig servers = config.useSentinelServers()
				.setMasterName("main")
				.setMasterConnectionMinimumIdleSize(2)
				.setSlaveConnectionMinimumIdleSize(1);
			redis.sentinels().forEach((node) -> servers.addSentinelAddress("redis://127.0.0.1:" + node.port()));
			return Redisson.create(config);
		}

	}

	/**
	 * This library. In a Cluster, its locks are on the first shard.
	 */
	final class Engine implements Contender {

		private final LockEngine engine;

		private final Runnable closeClient;

		private final KeyLayout layout;

		Engine(RedisLockStore.Builder store, boolean cluster, Runnable closeClient) {
			this.layout = new KeyLayout("lock:", cluster);
			this.engine = LockEngine.builder().store(store.build()).build();
			this.closeClient = closeClient;
		}

		@Override
		public Optional<Held> tryAcquire(String name) {
			LockKey key = ClusterKeys.keyOf(0, name);
			return this.engine.tryAcquire(LockRequest.of(key, LockSettings.NONE).withWaitTime(WAIT_TIME))
				.map((lease) -> new Held(lease.fencingToken(), lease::isHeld,
						(server) -> server.command("GET", Ascii.text(this.layout.record(key.id())))
							.contains(String.valueOf(lease.fencingToken())),
						lease::release));
		}

		@Override
		public void close() {
			this.engine.close();
			this.closeClient.run();
		}

	}

	/**
	 * The {@link RLock} of Redisson, with its watchdog.
	 */
	final class RedissonLocks implements Contender {

		private final RedissonClient client;

		private final AtomicLong owners = new AtomicLong();

		RedissonLocks(RedissonClient client) {
			this.client = client;
		}

		@Override
		public Optional<Held> tryAcquire(String name) {
			RLock lock = this.client.getLock(name);
			long owner = this.owners.incrementAndGet();
			if (!lock.tryLockAsync(WAIT_TIME.toMillis(), -1, TimeUnit.MILLISECONDS, owner)
				.toCompletableFuture()
				.join()) {
				return Optional.empty();
			}
			return Optional.of(new Held(0, () -> true,
					(server) -> server.command("HEXISTS", name, this.client.getId() + ":" + owner).equals(":1"),
					() -> lock.unlockAsync(owner)
						.handle((done, error) -> !isLoss(error))
						.toCompletableFuture()
						.join()));
		}

		private static boolean isLoss(Throwable error) {
			return error != null && (error instanceof IllegalMonitorStateException || isLoss(error.getCause()));
		}

		@Override
		public void close() {
			this.client.shutdown();
		}

	}

}
