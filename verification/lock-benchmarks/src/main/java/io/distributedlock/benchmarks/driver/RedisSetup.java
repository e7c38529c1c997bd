package io.distributedlock.benchmarks.driver;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Group;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.FreePorts;
import org.awaitility.Awaitility;

/**
 * A primary, an optional replica, and the worker JVMs that use them. Workers and the
 * replica reach the primary with the same round trip.
 */
final class RedisSetup implements AutoCloseable {

	private final List<Runnable> stops = new ArrayList<>();

	private final List<String> jvmOptions = new ArrayList<>();

	private final Options options;

	private final boolean cluster;

	private final Node primary;

	/**
	 * Starts the primary.
	 * @param cluster whether it is the only shard of a Cluster
	 */
	RedisSetup(Options options, boolean cluster) throws IOException {
		this.options = options;
		this.cluster = cluster;
		this.jvmOptions.addAll(options.jvmOptions());
		this.jvmOptions.add("-Dcluster=" + cluster);
		this.primary = startNode();
		if (cluster) {
			primary().command("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
			Awaitility.await().until(() -> primary().command("CLUSTER", "INFO").contains("state:ok"));
		}
	}

	/**
	 * Reads the options that the commands with worker JVMs share.
	 */
	static Options options(Map<String, String> values, Path directory, List<String> jvmOptions) {
		String release = values.get("--release");
		List<String> all = new ArrayList<>(jvmOptions);
		all.addAll(Options.split(values, "--jvm", " +"));
		return new Options(List.of(), Duration.ofMillis(Options.number(values, "--turn", 250, 1)),
				Duration.ofSeconds(Options.number(values, "--warm-up", 20, 0)), Options.roundTrip(values),
				(release != null) ? Path.of(release).toAbsolutePath().normalize() : null, all, directory);
	}

	private Node startNode() throws IOException {
		int port = FreePorts.reserve();
		Network network = new Network(port, this.options.roundTrip());
		this.stops.add(network::close);
		RedisServerProcess server = RedisServerProcess.startOn(port, "--repl-diskless-sync-delay", "0",
				"--repl-ping-replica-period", "1", "--cluster-enabled", this.cluster ? "yes" : "no",
				"--cluster-announce-ip", "127.0.0.1", "--cluster-announce-port", String.valueOf(network.port()),
				"--cluster-announce-bus-port", String.valueOf(port + 10_000));
		this.stops.add(server::close);
		return new Node(server, network.port());
	}

	void addReplica() throws IOException {
		Node replica = startNode();
		if (this.cluster) {
			String id = primary().command("CLUSTER", "MYID");
			replica.server().command("CLUSTER", "MEET", "127.0.0.1", String.valueOf(primary().port()));
			Awaitility.await().until(() -> replica.server().command("CLUSTER", "REPLICATE", id).equals("+OK"));
		}
		else {
			replica.server().command("REPLICAOF", "127.0.0.1", String.valueOf(this.primary.port()));
		}
		RedisGroup.awaitFollowers(primary(), 1);
		this.jvmOptions.add("-Dreplica=" + replica.port());
	}

	RedisServerProcess primary() {
		return this.primary.server();
	}

	/**
	 * Returns the number that follows a text in the primary's {@code INFO}, or zero.
	 */
	double info(String section, String text) {
		Matcher matcher = Pattern.compile(text + "([0-9.]+)").matcher(primary().command("INFO", section));
		return matcher.find() ? Double.parseDouble(matcher.group(1)) : 0;
	}

	/**
	 * Starts a worker JVM, and waits until it has connected.
	 * @param name the directory of its log
	 */
	Team launch(String name, Library library, Class<?> main) throws IOException {
		Options own = new Options(List.of(), this.options.turn(), this.options.warmUp(), this.options.roundTrip(),
				this.options.release(), this.jvmOptions, this.options.out().resolve(name).resolve("logs"));
		Team team = new Team(Contender.of(library, Contender.Client.DEFAULT), Group.REDIS, this.primary.port(),
				"c" + library.ordinal(), new ClassPath(System.getProperty("java.class.path"), own.release()), own, main,
				Team.newSharedFile());
		this.stops.add(0, team::stop);
		team.launch(1);
		team.awaitLaunched();
		return team;
	}

	static String request(Team team, String line) throws IOException {
		Process jvm = team.jvms(1).get(0);
		Team.send(jvm, line);
		return team.reply(jvm);
	}

	@Override
	public void close() {
		this.stops.forEach(Runnable::run);
		this.stops.clear();
	}

	private record Node(RedisServerProcess server, int port) {
	}

}
