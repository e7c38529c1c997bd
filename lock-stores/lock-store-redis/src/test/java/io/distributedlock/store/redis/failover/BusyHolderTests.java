package io.distributedlock.store.redis.failover;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisDeployment;
import io.distributedlock.store.redis.server.RedisDeployment.Topology;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests that a holder restores its lock while the engine is busy with failed commands
 * (rule R18).
 */
@Tag("gate")
class BusyHolderTests {

	private static final LockRequest STOCK = LockRequest.of("stock", "42");

	/** More calls than Jedis has command threads. */
	private static final int CALLS = 64;

	@AutoClose
	private final RedisDeployment redis = new RedisDeployment(Topology.SINGLE_SERVER, 0);

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void blockedFailureCallbackAdmitsNoSecondHolder(String client) {
		RedisServerProcess server = this.redis.shard(0).get(0);
		RedisLockStore store = RedisLockStore.builder(this.redis.connections(client)).build();
		CompletableFuture<Void> entered = new CompletableFuture<>();
		CompletableFuture<Void> mutex = new CompletableFuture<>();
		try (LockEngine holder = LockEngine.builder().store(store).build();
				LockEngine other = LockEngine.builder()
					.store(RedisLockStore.builder(this.redis.connections(client)).build())
					.build();
				Lease lease = holder.acquire(STOCK)) {
			// An instance that has never reached Redis would begin only the short pause.
			other.acquire(LockRequest.of("stock", "free")).close();
			server.freeze();
			for (int i = 0; i < CALLS; i++) {
				store.inspect(lease.key(), Duration.ofSeconds(1)).whenComplete((lock, failure) -> {
					entered.complete(null);
					// A queued call can reach the restarted server.
					if (failure != null) {
						mutex.join();
					}
				});
			}
			try {
				server.kill();
				assertThat(entered).succeedsWithin(Duration.ofSeconds(20));
				server.restart();
				await().atMost(Duration.ofSeconds(20))
					.ignoreExceptions()
					.until(() -> other.execute(LockRequest.of("stock", "free"), (free) -> true));
				assertThat(other.tryAcquire(STOCK.withWaitTime(Duration.ZERO))).isEmpty();
				assertThat(lease.isHeld()).isTrue();
			}
			finally {
				mutex.complete(null);
			}
		}
	}

}
