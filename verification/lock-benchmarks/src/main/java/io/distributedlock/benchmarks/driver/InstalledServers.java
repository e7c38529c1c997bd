package io.distributedlock.benchmarks.driver;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

import io.distributedlock.benchmarks.plan.Group;
import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.testsupport.FreePorts;

import org.springframework.util.FileSystemUtils;

/**
 * Finds the servers that are not embedded, and starts MySQL and MariaDB with a new data
 * directory.
 */
public final class InstalledServers {

	private static final Duration STARTUP = Duration.ofMinutes(2);

	private InstalledServers() {
	}

	/**
	 * Returns how to install the server of a group, if it is missing.
	 */
	public static Optional<String> missing(Group group) {
		if ((group == Group.MYSQL || group == Group.MARIADB)
				&& !Files.isExecutable(home(group).resolve(binary(group)))) {
			return Optional
				.of("set BENCH_%s to a directory that contains %s (see verification/lock-benchmarks/README.md)"
					.formatted(group, binary(group)));
		}
		return (group == Group.ETCD && !EtcdServer.isInstalled()) ? Optional.of(EtcdServer.INSTALL) : Optional.empty();
	}

	private static Path home(Group group) {
		return Path.of(System.getenv().getOrDefault("BENCH_" + group, "/usr/local/" + group.id())).toAbsolutePath();
	}

	private static String binary(Group group) {
		return (group == Group.MYSQL) ? "bin/mysqld" : "bin/mariadbd";
	}

	static Server startDatabase(Group group) throws IOException, InterruptedException {
		boolean mySql = group == Group.MYSQL;
		Path directory = Files.createTempDirectory("lock-" + group.id());
		Process setup = mySql ? launch(group, directory, binary(group), "--initialize-insecure") : launch(group,
				directory, "scripts/mariadb-install-db", "--auth-root-authentication-method=normal", "--force");
		if (!setup.waitFor(STARTUP.toSeconds(), TimeUnit.SECONDS) || setup.exitValue() != 0) {
			throw failure(group, setup, directory);
		}
		int port = FreePorts.reserve();
		Process process = launch(group, directory, binary(group), "--bind-address=127.0.0.1", "--port=" + port,
				"--socket=" + directory.resolve("socket"), "--max-connections=" + Server.MAX_CONNECTIONS,
				mySql ? "--mysqlx=OFF" : "--skip-ssl");
		long end = System.nanoTime() + STARTUP.toNanos();
		while (process.isAlive() && System.nanoTime() - end < 0) {
			try (Connection connection = DriverManager
				.getConnection(group.jdbcUrl(port) + "&createDatabaseIfNotExist=true")) {
				String version = connection.getMetaData().getDatabaseProductVersion().replaceAll("-.*", "");
				return new Server((mySql ? "MySQL " : "MariaDB ") + version, port, process.toHandle(),
						() -> stop(process, directory));
			}
			catch (SQLException ex) {
				Thread.sleep(200);
			}
		}
		throw failure(group, process, directory);
	}

	private static Process launch(Group group, Path directory, String program, String... arguments) throws IOException {
		List<String> command = new ArrayList<>(
				List.of(home(group).resolve(program).toString(), "--no-defaults", "--basedir=" + home(group),
						"--datadir=" + directory.resolve("data"), "--user=" + System.getProperty("user.name")));
		command.addAll(List.of(arguments));
		return new ProcessBuilder(command).redirectErrorStream(true)
			.redirectOutput(directory.resolve("log").toFile())
			.start();
	}

	private static IOException failure(Group group, Process process, Path directory) throws IOException {
		String log = Files.readString(directory.resolve("log"));
		stop(process, directory);
		return new IOException("The server in " + home(group) + " did not start:\n" + log);
	}

	private static void stop(Process process, Path directory) {
		process.destroyForcibly().onExit().join();
		FileSystemUtils.deleteRecursively(directory.toFile());
	}

}
