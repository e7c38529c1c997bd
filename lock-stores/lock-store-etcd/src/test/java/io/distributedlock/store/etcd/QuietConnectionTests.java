package io.distributedlock.store.etcd;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

import io.etcd.jetcd.Client;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.etcd.server.EtcdCluster;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.test.outage.Gateway;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An application that seldom locks, behind something that forgets silent connections.
 */
@Tag("all")
@Tag("release")
class QuietConnectionTests {

	private static final int RUNS = Integer.getInteger("lock.test.runs", 2);

	private static final Duration MEMORY = Duration.ofSeconds(Integer.getInteger("lock.test.memory", 10));

	private static final Duration PAUSE = Duration.ofSeconds(Integer.getInteger("lock.test.pause", 12));

	/**
	 * Allows for a slow machine. A replaced connection still fails the last assertion.
	 */
	private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(5);

	private final List<AutoCloseable> resources = new ArrayList<>();

	@AfterEach
	void close() throws Exception {
		for (int i = this.resources.size() - 1; i >= 0; i--) {
			this.resources.get(i).close();
		}
	}

	private <T extends AutoCloseable> T open(T resource) {
		this.resources.add(resource);
		return resource;
	}

	@Test
	@Tag("timing")
	void aJobThatDoesNotWaitGetsItsLockAfterEachPause() throws InterruptedException {
		Assumptions.assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
		EtcdCluster etcd = open(EtcdCluster.start(3));
		List<Gateway> gateways = etcd.servers()
			.stream()
			.map((server) -> open(new Gateway(server.port(), MEMORY)))
			.toList();
		List<String> endpoints = gateways.stream().map((gateway) -> "http://" + gateway.address()).toList();
		// Pings without a call, as is the client's default.
		Client client = open(Client.builder()
			.endpoints(endpoints.toArray(String[]::new))
			.keepaliveTime(Duration.ofSeconds(10))
			.waitForReady(false)
			.build());
		// Its leases are no traffic that helps.
		LockEngine engine = open(LockEngine.builder()
			.store(EtcdLockStore.builder(client)
				.endpoints(endpoints)
				.leaseIdleTime(Duration.ofSeconds(1))
				.commandTimeout(COMMAND_TIMEOUT)
				.build())
			.commandTimeout(COMMAND_TIMEOUT)
			.build());
		for (int run = 1; run <= RUNS; run++) {
			TimeUnit.NANOSECONDS.sleep(PAUSE.toNanos());
			Optional<Lease> lease = engine.tryAcquire(LockRequest.of("job").withWaitTime(Duration.ZERO));
			assertThat(lease).as("run " + run).isPresent();
			lease.get().close();
		}
		assertThat(gateways).extracting(Gateway::accepted).as("connections to each member").containsOnly(1);
	}

}
