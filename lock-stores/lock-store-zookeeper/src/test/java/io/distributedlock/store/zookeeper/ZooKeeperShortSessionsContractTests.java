package io.distributedlock.store.zookeeper;

import java.time.Duration;
import java.util.Map;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;

/**
 * The contract on a server whose sessions are all too short for any ttl, so that every
 * grant outlasts its session.
 */
@Tag("all")
@Tag("release")
class ZooKeeperShortSessionsContractTests extends ZooKeeperContractTests {

	private static ZooKeeperServerProcess server;

	@BeforeAll
	static void start() {
		// The stores add two of their ticks to the shortest ttl.
		server = ZooKeeperServerProcess.start(Duration.ofSeconds(1),
				Map.of("minSessionTimeout", "500", "maxSessionTimeout", "5400"), false);
	}

	@AfterAll
	static void stop() {
		server.close();
	}

	@Override
	String connectString() {
		return server.connectString();
	}

	/**
	 * With such a short session, a store closes its connection after one tick without a
	 * reply. The tick must therefore be longer than a pause of the server.
	 */
	@Override
	Duration storeTickTime() {
		return Duration.ofSeconds(2);
	}

	/** A store adds its tick to each expiry, and that tick is one second longer here. */
	@Override
	public Duration expirySlack() {
		return super.expirySlack().plusSeconds(1);
	}

}
