package io.distributedlock.benchmarks.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.distributedlock.benchmarks.peer.Address;
import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooKeeper;

/**
 * One node of ZooKeeper in a JVM of its own, that writes to disk as it does by default.
 */
public final class ZooKeeperServer implements BenchServer {

	private static final Duration TICK = Duration.ofSeconds(2);

	// 60 connections is the default of ZooKeeper, which the launcher would lift.
	private static final Map<String, String> SETTINGS = Map.of("maxClientCnxns", "60", "4lw.commands.whitelist",
			"mntr,srvr");

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private static final int SESSION_MILLIS = 30_000;

	private static final Pattern REQUESTS = Pattern.compile("(?m)^zk_packets_received\\s+(\\d+)");

	private static final Pattern SYNCS = Pattern.compile("(?m)^zk_cnt_fsynctime\\s+(\\d+)");

	private static final Pattern VERSION = Pattern.compile("(?m)^Zookeeper version: ([0-9.]+)");

	private final Address address;

	private final ZooKeeperServerProcess process;

	private final ZooKeeper client;

	private long pings;

	private ZooKeeperServer(ZooKeeperServerProcess process) throws IOException {
		this.address = new Address("127.0.0.1", process.port());
		this.process = process;
		this.client = new ZooKeeper(process.connectString(), SESSION_MILLIS, (event) -> {
		});
	}

	/**
	 * Starts a server on loopback and a free port.
	 * @return the server
	 */
	public static ZooKeeperServer start() {
		try {
			return new ZooKeeperServer(ZooKeeperServerProcess.start(TICK, SETTINGS, List.of("-Xmx512m")));
		}
		catch (IOException ex) {
			throw new UncheckedIOException("ZooKeeper did not start", ex);
		}
	}

	@Override
	public Address address() {
		return this.address;
	}

	@Override
	public String version() {
		Matcher matcher = VERSION.matcher(this.process.command("srvr", TIMEOUT));
		return "ZooKeeper " + (matcher.find() ? matcher.group(1) : "of unknown version");
	}

	@Override
	public void clear() {
		try {
			for (String child : this.client.getChildren("/", false)) {
				if (!child.equals("zookeeper")) {
					ZKUtil.deleteRecursive(this.client, "/" + child);
				}
			}
		}
		catch (KeeperException ex) {
			throw new IllegalStateException(ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new IllegalStateException(ex);
		}
	}

	@Override
	public Counters counters() {
		String figures = this.process.command("mntr", TIMEOUT);
		return new Counters(find(REQUESTS, figures) - this.pings, Double.NaN,
				Counters.cpuMicrosOf(this.process.handle()), find(SYNCS, figures));
	}

	private static long find(Pattern pattern, String figures) {
		Matcher matcher = pattern.matcher(figures);
		if (!matcher.find()) {
			throw new IllegalStateException("ZooKeeper does not tell " + pattern);
		}
		return Long.parseLong(matcher.group(1));
	}

	@Override
	public long ping() {
		long start = System.nanoTime();
		try {
			this.client.exists("/", false);
		}
		catch (KeeperException ex) {
			throw new IllegalStateException(ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new IllegalStateException(ex);
		}
		this.pings++;
		return System.nanoTime() - start;
	}

	@Override
	public void close() {
		try {
			this.client.close();
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		finally {
			this.process.close();
		}
	}

}
