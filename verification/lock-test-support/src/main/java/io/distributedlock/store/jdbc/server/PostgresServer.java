package io.distributedlock.store.jdbc.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import javax.sql.DataSource;

import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import org.postgresql.ds.PGSimpleDataSource;

import io.distributedlock.test.outage.Freezer;
import io.distributedlock.testsupport.FreePorts;

/**
 * A PostgreSQL server that can be killed, paused and started again on the same port with
 * the same data. It waits for its disk, as a server in production does.
 */
public final class PostgresServer implements AutoCloseable {

	private static final Duration PATIENCE = Duration.ofSeconds(30);

	private final Path directory;

	private final int port;

	private final UnaryOperator<EmbeddedPostgres.Builder> customizer;

	private EmbeddedPostgres process;

	private boolean dead;

	private PostgresServer(Path directory, UnaryOperator<EmbeddedPostgres.Builder> customizer) throws IOException {
		this.directory = directory;
		this.customizer = customizer;
		try {
			this.process = launch(FreePorts.reserve());
		}
		catch (IOException ex) {
			deleteDirectory();
			throw ex;
		}
		this.port = this.process.getPort();
	}

	/**
	 * Starts a server on a free port.
	 * @return the server
	 */
	public static PostgresServer start() {
		return start(UnaryOperator.identity());
	}

	/**
	 * Starts a server with additional settings on a free port.
	 * @param customizer changes the settings each time the server starts
	 * @return the server
	 */
	public static PostgresServer start(UnaryOperator<EmbeddedPostgres.Builder> customizer) {
		try {
			return new PostgresServer(Files.createTempDirectory("lock-postgres"), customizer);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/**
	 * Starts a streaming standby from a copy of this server's files. This server is
	 * restarted, so that the files do not change while they are copied.
	 * @return the standby, which {@code SELECT pg_promote()} promotes
	 */
	public PostgresServer startStandby() {
		try {
			Path copy = Files.createTempDirectory("lock-postgres");
			Path data = this.directory.resolve("data");
			this.process.close();
			try (Stream<Path> files = Files.walk(data)) {
				for (Path file : files.toList()) {
					Files.copy(file, copy.resolve(this.directory.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
				}
			}
			restart();
			Files.createFile(copy.resolve("data/standby.signal"));
			Files.writeString(copy.resolve("data/postgresql.auto.conf"),
					"primary_conninfo = 'host=127.0.0.1 port=" + this.port + " user=postgres'\n");
			return new PostgresServer(copy, this.customizer);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private EmbeddedPostgres launch(int port) throws IOException {
		Path log = Files.writeString(this.directory.resolve("log"), "");
		EmbeddedPostgres.Builder builder = EmbeddedPostgres.builder()
			.setDataDirectory(this.directory.resolve("data"))
			.setCleanDataDirectory(false)
			.setPort(port)
			.setServerConfig("listen_addresses", "127.0.0.1")
			.setServerConfig("fsync", "on")
			.setServerConfig("synchronous_commit", "on")
			.setServerConfig("full_page_writes", "on")
			.setServerConfig("max_connections", "200")
			.setServerConfig("timezone", "UTC")
			.setPGStartupWait(PATIENCE)
			// The default comes from LANG, which can name a locale that is not installed.
			.setLocaleConfig("locale", "C")
			.setOutputRedirector(ProcessBuilder.Redirect.appendTo(log.toFile()));
		PostgresUser.configure(builder, this.directory.resolve("data"));
		try {
			return this.customizer.apply(builder).start();
		}
		catch (IOException | IllegalStateException ex) {
			throw new IOException("PostgreSQL on port " + port + " did not start: "
					+ new String(Files.readAllBytes(log), StandardCharsets.UTF_8), ex);
		}
	}

	/**
	 * Returns the port it listens on, also while it is dead.
	 * @return the port on 127.0.0.1
	 */
	public int port() {
		return this.port;
	}

	/**
	 * Returns the address for JDBC.
	 * @return the url; user postgres, no password
	 */
	public String url() {
		return "jdbc:postgresql://127.0.0.1:" + this.port + "/postgres?user=postgres";
	}

	/**
	 * Adds the option that makes the driver join inserts into one statement.
	 */
	public static String rewriting(String url) {
		return url + (url.contains("?") ? "&" : "?") + "reWriteBatchedInserts=true";
	}

	/**
	 * Returns a source of new connections.
	 * @return a source without a pool
	 */
	public DataSource dataSource() {
		PGSimpleDataSource source = new PGSimpleDataSource();
		source.setUrl(url());
		return source;
	}

	/**
	 * Runs a statement.
	 * @param sql one statement
	 * @return the first column of its result, as lines
	 */
	public List<String> query(String sql) {
		try (Connection connection = dataSource().getConnection(); Statement statement = connection.createStatement()) {
			List<String> lines = new ArrayList<>();
			if (statement.execute(sql)) {
				ResultSet result = statement.getResultSet();
				while (result.next()) {
					lines.add(result.getString(1));
				}
			}
			return lines;
		}
		catch (SQLException ex) {
			throw new IllegalStateException(sql, ex);
		}
	}

	/**
	 * Kills it, as a crash would.
	 */
	public void kill() {
		List<ProcessHandle> family = List.of(family());
		family.get(0).destroyForcibly();
		// They would notice, but only sooner or later.
		family.forEach(ProcessHandle::destroyForcibly);
		for (ProcessHandle each : family) {
			try {
				each.onExit().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
			}
			catch (Exception ex) {
				throw new IllegalStateException("PostgreSQL process " + each.pid() + " survives", ex);
			}
		}
		this.dead = true;
		try {
			// Frees what guards the directory; there is nothing left to stop.
			this.process.close();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/**
	 * Starts it again after a kill.
	 */
	public void restart() {
		try {
			Files.deleteIfExists(this.directory.resolve("data/postmaster.pid"));
			this.process = launch(this.port);
			this.dead = false;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/**
	 * Stops it in its tracks until {@link #resume()}.
	 */
	public void pause() {
		Freezer.freeze(family());
		// The first time a backend may have been born in between: a pool is still
		// filling.
		Freezer.freeze(family());
	}

	/**
	 * Ends a pause.
	 */
	public void resume() {
		Freezer.thaw(family());
	}

	private ProcessHandle[] family() {
		try {
			long pid = Long.parseLong(Files.readAllLines(this.directory.resolve("data/postmaster.pid")).get(0).trim());
			ProcessHandle postmaster = ProcessHandle.of(pid).orElseThrow();
			return Stream.concat(Stream.of(postmaster), postmaster.descendants()).toArray(ProcessHandle[]::new);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private void deleteDirectory() throws IOException {
		try (Stream<Path> files = Files.walk(this.directory)) {
			files.sorted(java.util.Comparator.reverseOrder()).forEach((file) -> file.toFile().delete());
		}
	}

	@Override
	public void close() {
		try {
			if (!this.dead) {
				this.process.close();
			}
			deleteDirectory();
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

}
