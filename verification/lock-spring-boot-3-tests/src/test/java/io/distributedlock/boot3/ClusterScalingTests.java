package io.distributedlock.boot3;

import java.time.Duration;
import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisClusterMaintenance;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The clients of Spring Boot 3 refresh their topology differently, and report other
 * errors.
 */
@Tag("all")
class ClusterScalingTests {

	private static final LockRequest JOB = LockRequest.of("job", 7).withWaitTime(Duration.ZERO);

	@Test
	void firstCallsAfterScalingOutAndInAcquireTheirLock() {
		try (RedisClusterMaintenance operator = new RedisClusterMaintenance();
				LockEngine lettuce = connect(operator, "lettuce");
				LockEngine jedis = connect(operator, "jedis")) {
			RedisServerProcess owner;
			int slot;
			try (Lease lease = lettuce.acquire(JOB)) {
				lease.assertHeld();
				owner = operator.cluster()
					.nodes()
					.stream()
					.filter((node) -> !node.command("KEYS", "*:l:job*").isEmpty())
					.findFirst()
					.orElseThrow();
				slot = Integer
					.parseInt(owner.command("CLUSTER", "KEYSLOT", owner.command("KEYS", "*:l:job*")).substring(1));
			}
			RedisServerProcess added = operator.addNode();
			operator.moveSlot(slot, owner, added);
			assertThat(List.of(lettuce, jedis)).allMatch((instance) -> instance.acquire(JOB).release());
			operator.moveSlot(slot, added, owner);
			operator.awaitAgreement();
			operator.removeNode(added);
			assertThat(List.of(lettuce, jedis)).allMatch((instance) -> instance.acquire(JOB).release());
		}
	}

	private static LockEngine connect(RedisClusterMaintenance operator, String client) {
		RedisLockStore store = RedisLockStore.builder(operator.cluster().connections(client))
			.commandTimeout(TestTimes.TIMEOUT)
			.build();
		return LockEngine.builder().commandTimeout(TestTimes.TIMEOUT).store(store).build();
	}

}
