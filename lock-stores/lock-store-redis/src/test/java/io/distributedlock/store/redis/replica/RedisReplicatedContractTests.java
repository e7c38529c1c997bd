package io.distributedlock.store.redis.replica;

import java.time.Duration;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.redis.OutcomesInGate;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.test.DowngradeContractTests;
import io.distributedlock.test.FairContractTests;
import io.distributedlock.test.InspectQueueContractTests;
import io.distributedlock.test.LockStoreContractTests;
import io.distributedlock.test.MessageContractTests;
import io.distributedlock.test.MultiContractTests;
import io.distributedlock.test.PermitContractTests;
import io.distributedlock.test.RealTimeBench;
import io.distributedlock.test.SharedContractTests;
import io.distributedlock.test.SignalContractTests;

/**
 * The contract of all stores, where every grant has to reach both replicas.
 */
@Tag("all")
@Tag("release")
class RedisReplicatedContractTests extends LockStoreContractTests
		implements RealTimeBench, OutcomesInGate, SignalContractTests, MessageContractTests, InspectQueueContractTests,
		SharedContractTests, DowngradeContractTests, PermitContractTests, FairContractTests, MultiContractTests {

	static RedisGroup redis;

	@BeforeAll
	static void start() {
		redis = RedisGroup.start(2);
	}

	@AfterAll
	static void stop() {
		redis.close();
	}

	@Override
	protected LockStore createStore(String instance) {
		RedisLockStore store = RedisLockStore.builder(redis.standalone("lettuce"))
			.instanceId(instance)
			.reservation(PERIOD)
			.queueEntryTtl(PERIOD)
			.waitReplicas(2)
			// A busy test machine is no reason to refuse a grant.
			.commandTimeout(Duration.ofSeconds(5))
			.replicaTimeout(Duration.ofSeconds(4))
			.build();
		// Opens the connection that waits for replicas. Otherwise, the first acquisition
		// would open it, and earlier queue entries could expire in the meantime.
		store.check();
		return store;
	}

}
