package io.distributedlock.store.zookeeper;

import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("gate")
class ZooKeeperStandaloneContractTests extends ZooKeeperContractTests {

	private static ZooKeeperServerProcess server;

	@BeforeAll
	static void start() {
		server = ZooKeeperServerProcess.start();
	}

	@AfterAll
	static void stop() {
		server.close();
	}

	@Override
	String connectString() {
		return server.connectString();
	}

}
