package io.distributedlock.store.redis;

import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import io.distributedlock.spi.LockStore;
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
 * The contract of all stores, on a primary that three Sentinels watch.
 */
@Tag("all")
@Tag("release")
class RedisSentinelContractTests extends LockStoreContractTests
		implements RealTimeBench, OutcomesInGate, SignalContractTests, MessageContractTests, InspectQueueContractTests,
		SharedContractTests, DowngradeContractTests, PermitContractTests, FairContractTests, MultiContractTests {

	static RedisGroup redis;

	@BeforeAll
	static void start() {
		redis = RedisGroup.startWithSentinels(2);
	}

	@AfterAll
	static void stop() {
		redis.close();
	}

	@Override
	protected LockStore createStore(String instance) {
		return RedisLockStore.builder(redis.behindSentinels("lettuce"))
			.instanceId(instance)
			.reservation(PERIOD)
			.queueEntryTtl(PERIOD)
			.commandTimeout(TestTimes.TIMEOUT)
			.build();
	}

}
