package io.distributedlock.test;

import io.distributedlock.spi.LockStore;
import org.junit.jupiter.api.Tag;

/**
 * The contract on the clocks of the system.
 */
@Tag("gate")
class InMemoryLockStoreTests extends LockStoreContractTests implements RealTimeBench, SignalContractTests,
		MessageContractTests, InspectQueueContractTests, SharedContractTests, DowngradeContractTests,
		PermitContractTests, FairContractTests, MultiContractTests, UnreliableNetworkContractTests {

	private final InMemoryLockServer server = InMemoryLockServer.builder()
		.reservation(PERIOD)
		.queueEntryTtl(PERIOD)
		.build();

	@Override
	protected boolean reportsKeptKeys() {
		return true;
	}

	@Override
	public int concurrentRounds() {
		return 100;
	}

	@Override
	protected LockStore createStore(String instance) {
		return this.server.connect(instance);
	}

}
