package io.distributedlock.store.redis.cluster;

import io.distributedlock.store.redis.OutcomesInGate;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.distributedlock.LockInspector.StoreServer;
import io.distributedlock.spi.LockStore;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisClusterGroup;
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

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The contract of all stores, on a Cluster of three primaries with a replica each.
 */
@Tag("all")
class RedisClusterContractTests extends LockStoreContractTests
		implements RealTimeBench, OutcomesInGate, SignalContractTests, MessageContractTests, InspectQueueContractTests,
		SharedContractTests, DowngradeContractTests, PermitContractTests, FairContractTests, MultiContractTests {

	static RedisClusterGroup redis;

	@BeforeAll
	static void start() {
		redis = RedisClusterGroup.start();
	}

	@AfterAll
	static void stop() {
		redis.close();
	}

	@Override
	protected boolean reportsKeptKeys() {
		return true;
	}

	@Override
	protected LockStore createStore(String instance) {
		return RedisLockStore.builder(redis.connections("lettuce"))
			.instanceId(instance)
			.reservation(PERIOD)
			.queueEntryTtl(PERIOD)
			.commandTimeout(TestTimes.TIMEOUT)
			.build();
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void eachPrimaryTellsOfItself(String client) {
		try (RedisLockStore store = RedisLockStore.builder(redis.connections(client))
			.commandTimeout(TestTimes.TIMEOUT)
			.build()) {
			assertThat(store.servers(null)).hasSize(3)
				.allMatch((server) -> server.replicas() == 1)
				.extracting(StoreServer::id)
				.contains(store.servers(key()).get(0).id());
		}
	}

}
