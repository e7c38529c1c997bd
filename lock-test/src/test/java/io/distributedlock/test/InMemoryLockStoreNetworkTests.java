package io.distributedlock.test;

import java.time.Duration;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

import io.distributedlock.spi.LockStore;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/**
 * The contract over an imitated network: replies come late and on other threads.
 */
@Tag("all")
@Tag("release")
class InMemoryLockStoreNetworkTests extends LockStoreContractTests
		implements SignalContractTests, MessageContractTests, InspectQueueContractTests, SharedContractTests,
		DowngradeContractTests, PermitContractTests, FairContractTests, MultiContractTests {

	private final ScheduledExecutorService network = Executors.newScheduledThreadPool(2);

	private final ManualTicker ticker = new ManualTicker();

	private final InMemoryLockServer server = InMemoryLockServer.builder().ticker(this.ticker).build();

	private final Random delays = new Random(Seeds.fresh());

	@Override
	protected LockStore createStore(String instance) {
		return this.server.connect(instance, this.network, () -> Duration.ofNanos(this.delays.nextInt(500_000)));
	}

	@Override
	public void pass(Duration time) {
		this.ticker.advance(time);
	}

	@Override
	public long nanoTime() {
		return this.ticker.nanoTime();
	}

	@Override
	public Duration expirySlack() {
		return Duration.ofMillis(20);
	}

	@AfterEach
	void endNetwork() {
		this.network.shutdownNow();
	}

}
