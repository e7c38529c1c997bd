package io.distributedlock.store.zookeeper;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import io.distributedlock.store.zookeeper.server.ZooKeeperEnsemble;

@Tag("all")
@Tag("release")
class ZooKeeperEnsembleContractTests extends ZooKeeperContractTests {

	private static ZooKeeperEnsemble ensemble;

	@BeforeAll
	static void start() {
		ensemble = ZooKeeperEnsemble.start();
	}

	@AfterAll
	static void stop() {
		ensemble.close();
	}

	@Override
	String connectString() {
		return ensemble.connectString();
	}

}
