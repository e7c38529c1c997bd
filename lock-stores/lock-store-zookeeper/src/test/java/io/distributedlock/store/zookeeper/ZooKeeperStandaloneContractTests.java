package io.distributedlock.store.zookeeper;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("gate")
class ZooKeeperStandaloneContractTests extends ZooKeeperContractTests {

	@RegisterExtension
	static final StandaloneServer server = new StandaloneServer();

	@Override
	String connectString() {
		return server.connectString();
	}

}
