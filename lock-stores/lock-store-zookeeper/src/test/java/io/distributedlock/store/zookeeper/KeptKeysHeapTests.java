package io.distributedlock.store.zookeeper;

import java.time.Duration;

import io.distributedlock.LockKey;
import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;
import io.distributedlock.testsupport.KeptKeysHeap;
import io.distributedlock.testsupport.KeptKind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import static org.awaitility.Awaitility.await;

/**
 * Runs the measurement of {@link KeptKeysHeap} on ZooKeeper.
 */
@Tag("all")
@Tag("release")
class KeptKeysHeapTests {

	private static final Logger logger = LoggerFactory.getLogger(KeptKeysHeapTests.class);

	/** Fills the bounded caches before the measurement. */
	private static final int WARM_UP = 10_000;

	@Test
	void heapDoesNotGrowWithTheNumberOfKeptKeys() throws Exception {
		try (ZooKeeperServerProcess server = ZooKeeperServerProcess.start()) {
			Cluster cluster = new Cluster(server.connectString());
			try {
				ZooKeeperLockStore keeper = cluster.store("keeper");
				KeptKeysHeap.measure(keeper, cluster.store("other"), WARM_UP, logger);
				assertThatAShortWindowStillGetsATimer(keeper);
			}
			finally {
				cluster.close();
			}
		}
	}

	private static void assertThatAShortWindowStillGetsATimer(ZooKeeperLockStore keeper) {
		LockKey brief = LockKey.of("brief");
		KeptKind.EXCLUSIVE.keep(keeper, brief, Duration.ofMillis(100)).join();
		await().until(() -> keeper.sessions().main().current().load(brief.id()).join().waiting() == null);
	}

}
