package io.distributedlock.benchmarks.worker;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;

import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * A JVM that only holds locks, with default settings. A request is the number of locks to
 * acquire in addition, and the reply is the number of leases that have been lost.
 */
public final class HoldingWorker {

	/** The name of all locks. */
	public static final String NAME = "held";

	private static final int BATCH = 200;

	private HoldingWorker() {
	}

	/**
	 * Runs a worker.
	 * @param args the same as for {@link Worker}
	 */
	public static void main(String[] args) {
		Worker.serve(() -> {
			RedisLockStore store = RedisLockStore.builder(connections(Integer.parseInt(args[3]))).build();
			store.check();
			LockEngine engine = LockEngine.builder().store(store).build();
			// An application without locks has still used its connections.
			engine.acquire(LockRequest.of("first")).release();
			List<Lease> leases = new ArrayList<>();
			return (line) -> {
				int total = leases.size() + Integer.parseInt(line);
				while (leases.size() < total) {
					List<CompletableFuture<Lease>> batch = IntStream
						.range(leases.size(), Math.min(total, leases.size() + BATCH))
						.mapToObj((key) -> engine.acquireAsync(LockRequest.of(NAME, key)))
						.toList();
					batch.forEach((lease) -> leases.add(lease.join()));
				}
				return String.valueOf(leases.stream().filter((lease) -> !lease.isHeld()).count());
			};
		});
	}

	private static LettuceConnectionFactory connections(int port) {
		return Boolean.getBoolean("cluster")
				? new LettuceConnectionFactory(new RedisClusterConfiguration().clusterNode("127.0.0.1", port))
				: new LettuceConnectionFactory("127.0.0.1", port);
	}

}
