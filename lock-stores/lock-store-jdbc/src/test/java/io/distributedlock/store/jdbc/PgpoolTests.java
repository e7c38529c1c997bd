package io.distributedlock.store.jdbc;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.testsupport.FreePorts;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Locks through Pgpool-II, which sends every query that it can to a standby.
 */
@Tag("all")
class PgpoolTests {

	@TempDir
	private Path directory;

	@Test
	void storeListensOnThePrimaryWithoutAWarning() throws Exception {
		Optional<Path> program = Stream.of((System.getenv("PATH") + ":/usr/sbin").split(File.pathSeparator))
			.map((folder) -> Path.of(folder, "pgpool"))
			.filter(Files::isExecutable)
			.findFirst();
		assumeTrue(program.isPresent(), "install pgpool2");
		try (PostgresServer primary = PostgresServer.start()) {
			Databases.initialize(primary.dataSource());
			try (PostgresServer standby = primary.startStandby()) {
				int port = FreePorts.reserve();
				Process pgpool = start(program.get(), port, primary, standby);
				try {
					handOver("jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=postgres");
				}
				finally {
					pgpool.destroy();
					pgpool.waitFor();
				}
			}
		}
	}

	private void handOver(String url) {
		await().atMost(Duration.ofSeconds(30))
			.ignoreExceptions()
			.untilAsserted(() -> DriverManager.getConnection(url).close());
		try (HikariDataSource pool = Databases.pool(url, 8);
				StoreFixture holder = StoreFixture.of(pool);
				StoreFixture waiter = StoreFixture.of(pool)) {
			assertThat(waiter.store.check()).isEmpty();
			LockKey key = LockKey.of("stock", 1);
			AttemptId first = AttemptId.random();
			AttemptId second = AttemptId.random();
			assertThat(holder.acquire(key, first)).isInstanceOf(AcquireReply.Granted.class);
			assertThat(waiter.enqueue(key, second)).isInstanceOf(AcquireReply.Refused.class);
			holder.release(key, first);
			await().until(() -> waiter.reserved.contains(second));
			assertThat(waiter.enqueue(key, second)).isInstanceOf(AcquireReply.Granted.class);
		}
	}

	private Process start(Path program, int port, PostgresServer primary, PostgresServer standby) throws IOException {
		Path settings = Files.writeString(this.directory.resolve("pgpool.conf"), """
				listen_addresses = '127.0.0.1'
				port = %2$d
				pcp_listen_addresses = ''
				socket_dir = '%1$s'
				pcp_socket_dir = '%1$s'
				pid_file_name = '%1$s/pid'
				logdir = '%1$s'
				pool_passwd = ''
				num_init_children = 12
				backend_clustering_mode = 'streaming_replication'
				sr_check_user = 'postgres'
				load_balance_mode = on
				backend_hostname0 = '127.0.0.1'
				backend_port0 = %3$d
				backend_weight0 = 0
				backend_hostname1 = '127.0.0.1'
				backend_port1 = %4$d
				backend_weight1 = 1
				""".formatted(this.directory, port, primary.port(), standby.port()));
		Path users = Files.createFile(this.directory.resolve("pcp.conf"));
		return new ProcessBuilder(program.toString(), "-n", "-f", settings.toString(), "-F", users.toString())
			.redirectErrorStream(true)
			.redirectOutput(this.directory.resolve("log").toFile())
			.start();
	}

}
