package io.distributedlock.store.jdbc.server;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.distributedlock.testsupport.FreePorts;

/**
 * A PgBouncer of its own process in front of a server. The program must be on the PATH or
 * in {@code /usr/sbin}; Debian's package is {@code pgbouncer}.
 */
public final class PgBouncer implements AutoCloseable {

	/** What to say when there is none to be started. */
	public static final String INSTALL = "install pgbouncer";

	private static final Duration PATIENCE = Duration.ofSeconds(10);

	private final Path directory;

	private final int port;

	private final Process process;

	private PgBouncer(Path directory, int port, Process process) {
		this.directory = directory;
		this.port = port;
		this.process = process;
	}

	/**
	 * Tells whether there is the program.
	 * @return true if one can be started
	 */
	public static boolean isInstalled() {
		return program() != null;
	}

	private static @Nullable Path program() {
		String path = System.getenv("PATH") + File.pathSeparator + "/usr/sbin";
		return Stream.of(path.split(File.pathSeparator))
			.map((folder) -> Path.of(folder, "pgbouncer"))
			.filter(Files::isExecutable)
			.findFirst()
			.orElse(null);
	}

	/**
	 * Starts one on a free port.
	 * @param server what it leads to
	 * @param mode how long a client keeps a session of the server: {@code session} or
	 * {@code transaction}
	 * @return the running program
	 */
	public static PgBouncer start(PostgresServer server, String mode) {
		try {
			int port = FreePorts.reserve();
			Path directory = Files.createTempDirectory("lock-pgbouncer");
			Path settings = directory.resolve("pgbouncer.ini");
			Files.write(settings,
					List.of("[databases]", "* = host=127.0.0.1 port=" + server.port() + " user=postgres", "[pgbouncer]",
							"listen_addr = 127.0.0.1", "listen_port = " + port, "unix_socket_dir =", "auth_type = any",
							"pool_mode = " + mode, "ignore_startup_parameters = extra_float_digits",
							// It refuses to run as root, and this has no effect for
							// others.
							"user = nobody"));
			Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
			Process process = new ProcessBuilder(String.valueOf(program()), settings.toString())
				.redirectErrorStream(true)
				.redirectOutput(directory.resolve("log").toFile())
				.start();
			PgBouncer started = new PgBouncer(directory, port, process);
			started.awaitStart();
			return started;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private void awaitStart() throws IOException {
		long until = System.nanoTime() + PATIENCE.toNanos();
		while (true) {
			try {
				new Socket(InetAddress.getLoopbackAddress(), this.port).close();
				return;
			}
			catch (IOException ex) {
				if (!this.process.isAlive() || System.nanoTime() - until > 0) {
					String log = Files.readString(this.directory.resolve("log"));
					close();
					throw new IllegalStateException("PgBouncer does not start: " + log, ex);
				}
				Thread.onSpinWait();
			}
		}
	}

	/**
	 * Returns the address for JDBC.
	 * @return the url; user postgres, no password, no prepared statements
	 */
	public String url() {
		return "jdbc:postgresql://127.0.0.1:" + this.port + "/postgres?user=postgres&prepareThreshold=0";
	}

	@Override
	public void close() {
		try {
			this.process.destroy();
			if (!this.process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
				this.process.destroyForcibly();
			}
			try (Stream<Path> files = Files.walk(this.directory)) {
				files.sorted(java.util.Comparator.reverseOrder()).forEach((file) -> file.toFile().delete());
			}
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		catch (InterruptedException ex) {
			this.process.destroyForcibly();
			Thread.currentThread().interrupt();
		}
	}

}
