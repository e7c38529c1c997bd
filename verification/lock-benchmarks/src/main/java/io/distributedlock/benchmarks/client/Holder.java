package io.distributedlock.benchmarks.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisDeployment;
import io.distributedlock.store.redis.server.RedisDeployment.Topology;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/**
 * An instance with default settings whose locks stay held until any thread releases them.
 *
 * @param tryAcquire acquires a key without waiting for another holder, and returns its
 * release, which reports whether the lock was still held
 * @param stop stops the instance
 */
public record Holder(Function<String, Optional<BooleanSupplier>> tryAcquire, Runnable stop) implements AutoCloseable {

	/**
	 * Connects this library, with Lettuce or Jedis.
	 */
	public static Holder ours(RedisDeployment redis, String client) {
		RedisLockStore store = RedisLockStore.builder(redis.connections(client)).build();
		store.check();
		LockEngine engine = LockEngine.builder().store(store).build();
		// An asynchronous acquisition has its own owner, so no call is a reentry.
		return new Holder((key) -> Optional
			.of(engine.acquireAsync(LockRequest.of(OurClient.NAME, key).withWaitTime(Duration.ZERO)).join()::release),
				() -> {
					engine.stop(Duration.ZERO);
					engine.close();
				});
	}

	/**
	 * Connects Redisson, whose watchdog renews the locks.
	 */
	public static Holder redisson(RedisDeployment redis, Topology topology) {
		List<String> addresses = redis.ports().stream().map((port) -> "redis://127.0.0.1:" + port).toList();
		Config config = new Config();
		switch (topology) {
			// With its check of the Sentinels, Redisson 4.9.0 fails to start in most
			// runs.
			case SENTINEL -> config.useSentinelServers()
				.setMasterName("main")
				.setCheckSentinelsList(false)
				.setSentinelAddresses(addresses);
			case CLUSTER -> config.useClusterServers().setNodeAddresses(addresses);
			default -> config.useSingleServer().setAddress(addresses.get(0));
		}
		RedissonClient client = Redisson.create(config);
		return new Holder((key) -> {
			RLock lock = client.getLock(key);
			long owner = ThreadLocalRandom.current().nextLong(Long.MAX_VALUE);
			BooleanSupplier release = () -> lock.unlockAsync(owner)
				.handle((done, error) -> error == null)
				.toCompletableFuture()
				.join();
			return lock.tryLockAsync(owner).toCompletableFuture().join() ? Optional.of(release) : Optional.empty();
		}, () -> client.shutdown(0, 2, TimeUnit.SECONDS));
	}

	@Override
	public void close() {
		this.stop.run();
	}

}
