package io.distributedlock.store.redis.client;

import java.time.Duration;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.test.DowngradeContractTests;
import io.distributedlock.test.FairContractTests;
import io.distributedlock.test.InspectContractTests;
import io.distributedlock.test.InspectQueueContractTests;
import io.distributedlock.test.LockStoreContractTests;
import io.distributedlock.test.MessageContractTests;
import io.distributedlock.test.MultiContractTests;
import io.distributedlock.test.PermitContractTests;
import io.distributedlock.test.QueueContractTests;
import io.distributedlock.test.SharedContractTests;
import io.distributedlock.test.SignalContractTests;
import io.distributedlock.test.UnreliableNetworkContractTests;

/**
 * The contract of all stores, on the fast path.
 */
class RedisLettuceContractTests extends LockStoreContractTests
		implements QueueContractTests, SignalContractTests, MessageContractTests, InspectContractTests,
		InspectQueueContractTests, SharedContractTests, DowngradeContractTests, PermitContractTests, FairContractTests,
		MultiContractTests, UnreliableNetworkContractTests {

	static RedisServerProcess redis;

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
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
		return RedisLockStore.builder(StoreFixture.lettuceFactory(redis.port()))
			.instanceId(instance)
			.reservation(Duration.ofSeconds(2))
			.queueEntryTtl(queueEntryTtl())
			.build();
	}

	// The server's clock cannot be stopped, so each period outlasts a pause of a second.

	@Override
	public Duration shortTtl() {
		return Duration.ofMillis(1300);
	}

	@Override
	public Duration queueEntryTtl() {
		return Duration.ofMillis(2200);
	}

}
