package io.distributedlock.store.redis.startup;

import java.util.List;

import io.distributedlock.store.redis.OutcomesInGate;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.store.redis.server.ServiceProxy;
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
 * The contract of all stores, on a service that has one address before three shards, does
 * not let scripts ask for the time, and lets them use only keys that they are given.
 */
@Tag("all")
@Tag("release")
class RedisServiceContractTests extends LockStoreContractTests
		implements RealTimeBench, OutcomesInGate, SignalContractTests, MessageContractTests, InspectQueueContractTests,
		SharedContractTests, DowngradeContractTests, PermitContractTests, FairContractTests, MultiContractTests {

	static RedisServerProcess redis;

	static ServiceProxy service;

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
		service = new ServiceProxy(List.of(redis, redis, redis),
				(script) -> ServiceProxy.withoutTime(ServiceProxy.withDeclaredKeysOnly(script)));
	}

	@AfterAll
	static void stop() {
		service.close();
		redis.close();
	}

	@Override
	protected LockStore createStore(String instance) {
		return RedisLockStore.builder(StoreFixture.lettuceFactory(service.port()))
			.instanceId(instance)
			.reservation(PERIOD)
			.queueEntryTtl(PERIOD)
			.commandTimeout(TestTimes.TIMEOUT)
			.build();
	}

}
