package io.distributedlock.store.etcd;

import javax.management.JMException;

import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.testsupport.KeptKeysHeap;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the measurement of {@link KeptKeysHeap} on etcd.
 */
@Tag("all")
@Tag("release")
class KeptKeysHeapTests {

	private static final Logger logger = LoggerFactory.getLogger(KeptKeysHeapTests.class);

	/** Fills the bounded caches before the measurement. */
	private static final int WARM_UP = 4200;

	@Test
	void heapDoesNotGrowWithTheNumberOfKeptKeys() throws JMException {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
		try (EtcdServer etcd = EtcdServer.start();
				StoreFixture keeper = StoreFixture.of(etcd);
				StoreFixture other = StoreFixture.of(etcd)) {
			KeptKeysHeap.measure(keeper.store, other.store, WARM_UP, logger);
		}
	}

}
