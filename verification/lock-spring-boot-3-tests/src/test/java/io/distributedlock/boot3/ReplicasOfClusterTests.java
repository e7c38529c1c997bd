package io.distributedlock.boot3;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Locks whose replicas are waited for, in a Cluster, with the clients of Spring Boot 3.
 */
@Tag("all")
class ReplicasOfClusterTests {

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void locksAreGrantedAndReleased(String client) {
		try (RedisClusterGroup cluster = RedisClusterGroup.start();
				LockEngine locks = LockEngine.builder()
					.store(RedisLockStore.builder(cluster.connections(client)).waitReplicas(1).build())
					.build()) {
			for (int i = 0; i < 20; i++) {
				LockRequest request = LockRequest.of("stock", i);
				try (Lease lease = locks.acquire(request)) {
					lease.assertHeld();
				}
				assertThat(locks.current(request)).isEmpty();
			}
		}
	}

}
