package io.distributedlock.store.zookeeper;

import java.time.Duration;

import io.distributedlock.spi.LockStore;
import io.distributedlock.test.FairContractTests;
import io.distributedlock.test.InspectQueueContractTests;
import io.distributedlock.test.LockStoreContractTests;
import io.distributedlock.test.MessageContractTests;
import io.distributedlock.test.MultiContractTests;
import io.distributedlock.test.PermitContractTests;
import io.distributedlock.test.RealTimeBench;
import io.distributedlock.test.SharedContractTests;
import io.distributedlock.test.SignalContractTests;
import io.distributedlock.test.UnreliableNetworkContractTests;
import io.distributedlock.testsupport.TestTimes;

/**
 * The contract of stores, on real servers.
 */
abstract class ZooKeeperContractTests extends LockStoreContractTests implements RealTimeBench, SignalContractTests,
		MessageContractTests, InspectQueueContractTests, SharedContractTests, PermitContractTests, FairContractTests,
		MultiContractTests, UnreliableNetworkContractTests {

	abstract String connectString();

	Duration storeTickTime() {
		return Duration.ofSeconds(1);
	}

	@Override
	protected boolean reportsKeptKeys() {
		return true;
	}

	@Override
	protected LockStore createStore(String instance) {
		return ZooKeeperLockStore.builder(connectString())
			.instanceId(instance)
			.reservation(PERIOD)
			.queueEntryTtl(PERIOD)
			.commandTimeout(TestTimes.TIMEOUT)
			.tickTime(storeTickTime())
			.ttl(Duration.ofSeconds(60))
			.build();
	}

	/**
	 * A session lives two ticks longer than the ttl, and the leader looks once a tick.
	 */
	@Override
	public Duration deathSlack() {
		return Duration.ofSeconds(5);
	}

}
