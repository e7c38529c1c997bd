package io.distributedlock.boot.autoconfigure.topology;

import java.time.Duration;
import java.util.function.Consumer;

import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.etcd.EtcdLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.zookeeper.ZooKeeperLockStoreAutoConfiguration;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;
import io.distributedlock.testsupport.TcpProxy;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/**
 * Starts applications on etcd and ZooKeeper behind a proxy that drops the first
 * connection or delays the setup of every connection.
 */
class CoordinatorStartupDrill {

	private ApplicationContextRunner runner = new ApplicationContextRunner().withConfiguration(
			AutoConfigurations.of(EtcdLockStoreAutoConfiguration.class, ZooKeeperLockStoreAutoConfiguration.class,
					DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class));

	private final SoftAssertions softly = new SoftAssertions();

	@Test
	void startsOnEtcd() {
		try (EtcdServer server = EtcdServer.start()) {
			startWithEachFault(server.port(), "distributed-lock.etcd.endpoints");
		}
	}

	@Test
	void startsOnEtcdWithAuthentication() {
		try (EtcdServer server = EtcdServer.start()) {
			server.etcdctl("user", "add", "root:secret");
			server.etcdctl("user", "grant-role", "root", "root");
			server.etcdctl("auth", "enable");
			this.runner = this.runner.withPropertyValues("distributed-lock.etcd.username=root",
					"distributed-lock.etcd.password=secret");
			startWithEachFault(server.port(), "distributed-lock.etcd.endpoints");
		}
	}

	@Test
	void startsOnZooKeeper() {
		try (ZooKeeperServerProcess server = ZooKeeperServerProcess.start()) {
			startWithEachFault(server.port(), "distributed-lock.zookeeper.connect-string");
		}
	}

	private void startWithEachFault(int port, String property) {
		for (int i = 0; i < 19; i++) {
			int requests = i;
			start(port, property, "drop after " + requests, (proxy) -> proxy.dropConnection(1, requests));
		}
		// Last, because loading the client's classes also counts toward the timeout.
		start(port, property, "slow setup", (proxy) -> proxy.delaySetup(Duration.ofSeconds(3)));
		this.softly.assertAll();
	}

	private void start(int port, String property, String name, Consumer<TcpProxy> fault) {
		try (TcpProxy proxy = new TcpProxy(port)) {
			fault.accept(proxy);
			this.runner.withPropertyValues(property + "=" + proxy.address())
				.run((context) -> this.softly.assertThat(context.getStartupFailure()).as(name).isNull());
		}
	}

}
