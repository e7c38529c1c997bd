package io.distributedlock.compatibility;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;
import io.distributedlock.testsupport.ChildJvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * A rolling upgrade: one instance of the release and one of this version share the locks
 * of one server, on data that the release has created.
 */
class RollingUpgradeTests {

	private static final Logger logger = LoggerFactory.getLogger(RollingUpgradeTests.class);

	private static final Duration TIME = Duration.ofSeconds(Integer.getInteger("lock.test.seconds", 20));

	private static final Duration SEMAPHORE_TIME = Duration.ofSeconds(5);

	private static final Duration TTL = Duration.ofSeconds(30);

	private static final long SEED = 13;

	@Test
	void instancesShareLocksInRedis() throws Exception {
		try (RedisServerProcess server = RedisServerProcess.start()) {
			shareLocks(Store.REDIS, String.valueOf(server.port()));
		}
	}

	@Test
	@Tag("all")
	void instancesShareLocksInRedisWithAReplica() throws Exception {
		try (RedisGroup group = RedisGroup.start(1)) {
			shareLocks(Store.REDIS, String.valueOf(group.servers().get(0).port()));
		}
	}

	@Test
	@Tag("all")
	void instancesShareLocksInRedisThatEvicts() throws Exception {
		try (RedisServerProcess server = RedisServerProcess.start("--maxmemory", "1gb", "--maxmemory-policy",
				"volatile-lru")) {
			shareLocks(Store.REDIS, String.valueOf(server.port()));
		}
	}

	@Test
	void instancesShareLocksInPostgresqlWithTheTablesOfTheRelease() throws Exception {
		try (PostgresServer server = PostgresServer.start()) {
			Path schema = Release.get()
				.released("lock-stores/lock-store-jdbc")
				.resolve("io/distributedlock/store/jdbc/schema-postgresql.sql");
			server.query(Files.readString(schema).replace("@@table@@", "distributed_lock"));
			shareLocks(Store.POOLED_DATABASE, server.url());
		}
	}

	@Test
	void instancesShareLocksInMySqlWithTheTablesOfTheRelease() throws Exception {
		Integer port = Integer.getInteger("lock.test.mysql.port");
		assumeTrue(port != null, "Set lock.test.mysql.port, as .ci/steps/real-servers.sh does");
		String server = "jdbc:mysql://127.0.0.1:" + port + "/";
		String database = "upgrade" + ProcessHandle.current().pid();
		Path schema = Release.get()
			.released("lock-stores/lock-store-jdbc")
			.resolve("io/distributedlock/store/jdbc/schema-mysql.sql");
		try (Connection connection = DriverManager.getConnection(server + "?user=root&allowMultiQueries=true");
				Statement statement = connection.createStatement()) {
			statement.execute("CREATE DATABASE " + database);
			try {
				statement.execute(Files.readString(schema).replace("@@table@@", database + ".distributed_lock"));
				shareLocks(Store.POOLED_DATABASE, server + database + "?user=root");
			}
			finally {
				statement.execute("DROP DATABASE " + database);
			}
		}
	}

	@Test
	@Tag("all")
	void instancesShareLocksInEtcd() throws Exception {
		assumeTrue(EtcdServer.isInstalled(), EtcdServer.INSTALL);
		try (EtcdServer server = EtcdServer.start()) {
			shareLocks(Store.ETCD, server.endpoint());
		}
	}

	@Test
	@Tag("all")
	void instancesShareLocksInZooKeeper() throws Exception {
		try (ZooKeeperServerProcess server = ZooKeeperServerProcess.startWithDefaults()) {
			shareLocks(Store.ZOOKEEPER, server.connectString());
		}
	}

	@Test
	@Tag("all")
	void instancesShareLocksInZooKeeperThatOutlastTheirSession() throws Exception {
		try (ZooKeeperServerProcess server = ZooKeeperServerProcess.startWithDefaults()) {
			shareLocks(Store.ZOOKEEPER, server.connectString(), Duration.ofMinutes(14));
		}
	}

	@Test
	@Tag("all")
	void instancesShareABusySemaphoreInRedis() throws Exception {
		try (RedisServerProcess server = RedisServerProcess.start()) {
			shareSemaphore(Store.REDIS, String.valueOf(server.port()));
		}
	}

	/** Only this version passes permits on locally, and shares entries in the queue. */
	private static void shareSemaphore(Store store, String address) throws Exception {
		List<Hold> holds = run(store, address, TTL, SEMAPHORE_TIME, Instance.SEMAPHORE);
		assertThat(new History(holds).faults()).isEmpty();
		List<Hold> current = holds.stream().filter((hold) -> hold.instance().equals("new")).toList();
		logger.info("{}: {} holds of permits, {} in this version", store, holds.size(), current.size());
		assertThat(current).as("share of this version").hasSizeBetween(holds.size() / 10, holds.size() * 9 / 10);
		assertThat(current.stream().map(Hold::token).distinct().count()).isLessThan(current.size());
	}

	private static void shareLocks(Store store, String address) throws Exception {
		shareLocks(store, address, TTL);
	}

	private static void shareLocks(Store store, String address, Duration ttl) throws Exception {
		verify(store, run(store, address, ttl, TIME, "all"));
	}

	private static List<Hold> run(Store store, String address, Duration ttl, Duration time, String load)
			throws Exception {
		List<Process> instances = new ArrayList<>();
		try {
			Process old = start("old", Release.get().classPathBefore(), store, address, TTL, time, load);
			instances.add(old);
			awaitReady(old);
			Process current = start("new", System.getProperty("java.class.path"), store, address, ttl, time, load);
			instances.add(current);
			awaitReady(current);
			for (Process instance : instances) {
				begin(instance);
			}
			return instances.stream().flatMap((instance) -> holds(instance).stream()).toList();
		}
		finally {
			for (Process instance : instances) {
				instance.destroyForcibly().waitFor();
			}
		}
	}

	private static void verify(Store store, List<Hold> holds) {
		History history = new History(holds);
		assertThat(history.faults()).isEmpty();
		Map<String, Long> changes = history.changes();
		logger.info("{}: {} holds, changes of the instance {}", store, holds.size(), changes);
		// All keys, and not only in one instance after the other.
		assertThat(changes).hasSize(8).allSatisfy((key, count) -> assertThat(count).isGreaterThan(1));
	}

	private static Process start(String name, String classPath, Store store, String address, Duration ttl,
			Duration time, String load) throws IOException {
		return ChildJvm
			.of(classPath, Instance.class, name, store.name(), address, ttl.toString(), time.toString(),
					String.valueOf(Seeds.fixed(SEED)), load)
			.redirectError(ProcessBuilder.Redirect.INHERIT)
			.start();
	}

	private static void awaitReady(Process instance) throws IOException {
		BufferedReader output = instance.inputReader();
		for (String line = output.readLine(); !"ready".equals(line); line = output.readLine()) {
			assertThat(line).as("output of an instance that has ended").isNotNull();
		}
	}

	private static void begin(Process instance) throws IOException {
		instance.outputWriter().write("go\n");
		instance.outputWriter().flush();
	}

	private static List<Hold> holds(Process instance) {
		List<String> lines = instance.inputReader().lines().toList();
		assertThat(lines).as("output of an instance").last().isEqualTo("done");
		return lines.subList(0, lines.size() - 1).stream().map(Hold::parse).toList();
	}

}
