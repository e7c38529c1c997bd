package io.distributedlock.benchmarks.driver;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.worker.HoldingWorker;
import io.distributedlock.store.redis.server.RedisServerProcess;

/**
 * Prints the cost of an instance that only holds locks, and how many of its locks survive
 * a restart of Redis without persistence.
 */
public final class HoldingDriver {

	/** Longer than the renewal interval, so that a holder notices each missing record. */
	private static final Duration OBSERVATION = Duration.ofSeconds(12);

	private HoldingDriver() {
	}

	/**
	 * Runs the command {@code held}.
	 * @param directory the directory of the workers' logs
	 * @return the failures
	 */
	public static List<String> run(List<String> arguments, Path directory) throws IOException, InterruptedException {
		Map<String, String> values = Options.values(arguments, Set.of("--locks", "--runs", "--seconds", "--release",
				"--warm-up", "--round-trip", "--jvm", "--topology"));
		String locks = values.getOrDefault("--locks", "100000");
		if (!locks.matches("[1-9]\\d{0,6}")) {
			throw new IllegalArgumentException("--locks needs a whole number from 1 to 9999999, not '" + locks + "'.");
		}
		String topology = values.getOrDefault("--topology", "standalone");
		if (!List.of("standalone", "cluster").contains(topology)) {
			throw new IllegalArgumentException("--topology needs standalone or cluster, not '" + topology + "'.");
		}
		boolean cluster = topology.equals("cluster");
		Options options = RedisSetup.options(values, directory, List.of("-Xmx1g"));
		int runs = Options.number(values, "--runs", 2, 0);
		int seconds = Options.number(values, "--seconds", 20, 0);
		if (seconds > 0) {
			printIdleCost(options, cluster, List.of(0, 10, Integer.parseInt(locks)), Duration.ofSeconds(seconds));
		}
		if (runs > 0) {
			System.out.print("""

					| held locks | restored records | lost leases | first write, ms | last restoration, ms |
					| ---: | ---: | ---: | ---: | ---: |
					""");
		}
		for (int run = 0; run < runs; run++) {
			try (RedisSetup setup = new RedisSetup(options, cluster)) {
				System.out.println(restart(setup, Integer.parseInt(locks)));
			}
		}
		return List.of();
	}

	private static void printIdleCost(Options options, boolean cluster, List<Integer> sizes, Duration window)
			throws IOException, InterruptedException {
		List<RedisSetup> setups = new ArrayList<>();
		List<Callable<String>> rows = new ArrayList<>();
		ExecutorService threads = Executors.newCachedThreadPool();
		try {
			for (int locks : sizes) {
				for (Library library : (options.release() != null) ? List.of(Library.OURS, Library.RELEASE)
						: List.of(Library.OURS)) {
					RedisSetup setup = new RedisSetup(options, cluster);
					setups.add(setup);
					Team team = setup.launch("idle-" + locks, library, HoldingWorker.class);
					RedisSetup.request(team, String.valueOf(locks));
					String version = (library == Library.OURS) ? "this version" : "release";
					rows.add(() -> String.format(Locale.ROOT, "| %,d | %s | %s |", locks, version,
							idleCost(setup, team, window)));
				}
			}
			Thread.sleep(options.warmUp().toMillis());
			System.out
				.print("""

						| held locks | version | received commands/s | executed commands/s | JVM, ms/s | Redis, ms/s | lost leases |
						| ---: | --- | ---: | ---: | ---: | ---: | ---: |
						""");
			for (Future<String> row : threads.invokeAll(rows)) {
				System.out.println(row.get());
			}
		}
		catch (ExecutionException ex) {
			throw new IOException("The idle cost could not be measured", ex.getCause());
		}
		finally {
			threads.shutdownNow();
			setups.forEach(RedisSetup::close);
		}
	}

	private static String idleCost(RedisSetup setup, Team team, Duration window)
			throws IOException, InterruptedException {
		List<ProcessHandle> jvm = List.of(team.jvms(1).get(0).toHandle());
		double jvmMillis = -Driver.cpuNanos(jvm)[0] / 1e6;
		double serverMillis = -serverMillis(setup);
		Thread.sleep(window.toMillis());
		jvmMillis += Driver.cpuNanos(jvm)[0] / 1e6;
		serverMillis += serverMillis(setup);
		// MONITOR costs processor time, so it has a separate window.
		long[] commands = countCommands(setup.primary(), window);
		double seconds = window.toSeconds();
		return String.format(Locale.ROOT, "%,.1f | %,.1f | %.1f | %.1f | %s", commands[0] / seconds,
				commands[1] / seconds, jvmMillis / seconds, serverMillis / seconds, RedisSetup.request(team, "0"));
	}

	private static double serverMillis(RedisSetup setup) {
		return 1000 * (setup.info("cpu", "used_cpu_sys:") + setup.info("cpu", "used_cpu_user:"));
	}

	/**
	 * Returns the number of commands from clients, and the number including those of
	 * scripts.
	 */
	private static long[] countCommands(RedisServerProcess server, Duration window) throws IOException {
		long[] counts = new long[2];
		try (Socket socket = new Socket("127.0.0.1", server.port())) {
			socket.getOutputStream().write("MONITOR\r\n".getBytes(StandardCharsets.US_ASCII));
			BufferedReader lines = new BufferedReader(
					new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
			lines.readLine();
			long end = System.nanoTime() + window.toNanos();
			for (long left = window.toMillis(); left > 0; left = (end - System.nanoTime()) / 1_000_000) {
				socket.setSoTimeout((int) left);
				counts[0] += lines.readLine().contains(" [0 lua] ") ? 0 : 1;
				counts[1]++;
			}
			return counts;
		}
		catch (SocketTimeoutException ex) {
			return counts;
		}
	}

	private static String restart(RedisSetup setup, int locks) throws IOException, InterruptedException {
		Team team = setup.launch("restart", Library.OURS, HoldingWorker.class);
		RedisSetup.request(team, String.valueOf(locks));
		RedisServerProcess server = setup.primary();
		if (records(server) != locks) {
			throw new IllegalStateException("Redis has " + records(server) + " records for " + locks + " locks");
		}
		// The compiler completes its work for the acquisitions.
		Thread.sleep(2000);
		server.kill();
		server.restart();
		long restarted = System.nanoTime();
		long first = -1;
		long last = -1;
		long most = 0;
		for (long millis = 0; millis < OBSERVATION.toMillis(); Thread.sleep(10)) {
			long keys = Long.parseLong(server.command("DBSIZE").substring(1));
			millis = Duration.ofNanos(System.nanoTime() - restarted).toMillis();
			if (keys > most) {
				most = keys;
				first = (first < 0) ? millis : first;
				last = millis;
			}
		}
		long restored = records(server);
		return String.format(Locale.ROOT, "| %,d | %,d | %,d | %s | %s |", locks, restored,
				Long.parseLong(RedisSetup.request(team, "0")), (first < 0) ? "-" : first, (restored > 0) ? last : "-");
	}

	private static long records(RedisServerProcess server) {
		String count = server.command("EVAL", "return #redis.call('KEYS', ARGV[1])", "0",
				"*" + HoldingWorker.NAME + "*");
		return Long.parseLong(count.substring(1));
	}

}
