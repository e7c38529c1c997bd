package io.distributedlock.store.redis.redlock;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import io.distributedlock.spi.LockStore;
import io.distributedlock.store.redis.RedlockFixture;
import io.distributedlock.test.InspectContractTests;
import io.distributedlock.test.LockStoreContractTests;
import io.distributedlock.test.RealTimeBench;
import io.distributedlock.test.UnreliableNetworkContractTests;

/**
 * The contract of all stores, on five servers.
 */
@Tag("all")
class RedlockContractTests extends LockStoreContractTests
		implements RealTimeBench, InspectContractTests, UnreliableNetworkContractTests {

	static RedlockFixture redlock;

	@BeforeAll
	static void start() {
		redlock = new RedlockFixture(5);
	}

	@AfterAll
	static void stop() {
		redlock.close();
	}

	@Override
	protected boolean reportsKeptKeys() {
		return true;
	}

	@Override
	protected LockStore createStore(String instance) {
		return redlock.builder().instanceId(instance).build();
	}

}
