package io.distributedlock.store.redis.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;

import io.distributedlock.testsupport.FreePorts;
import io.distributedlock.testsupport.TcpProxy;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * The servers of one topology, with operations that restart them and promote replicas.
 * Failovers happen only by command, so they need no detection time, and a busy machine
 * causes none.
 */
public final class RedisDeployment implements AutoCloseable {

	private final Topology topology;

	/** The servers of each shard, with the primary first. */
	private final List<List<RedisServerProcess>> shards = new ArrayList<>();

	private final List<RedisServerProcess> sentinels;

	private final Function<String, RedisConnectionFactory> connections;

	private final Runnable stop;

	private final @Nullable TcpProxy address;

	/**
	 * Starts the servers.
	 * @param topology the topology
	 * @param replicas the number of replicas, except in a Cluster
	 */
	public RedisDeployment(Topology topology, int replicas) {
		this.topology = topology;
		if (topology == Topology.CLUSTER) {
			RedisClusterGroup cluster = RedisClusterGroup.start();
			for (int i = 0; i < 3; i++) {
				this.shards.add(new ArrayList<>(List.of(cluster.nodes().get(i), cluster.nodes().get(i + 3))));
			}
			cluster.nodes().forEach(this::configure);
			this.sentinels = List.of();
			this.connections = cluster::connections;
			this.stop = cluster::close;
			this.address = null;
			return;
		}
		RedisGroup group = (topology == Topology.SENTINEL) ? RedisGroup.startWithSentinels(replicas)
				: RedisGroup.start(replicas);
		this.shards.add(new ArrayList<>(group.servers()));
		this.sentinels = group.sentinels();
		for (RedisServerProcess sentinel : this.sentinels) {
			sentinel.command("SENTINEL", "SET", "main", "down-after-milliseconds", "120000", "failover-timeout",
					"120000");
			sentinel.command("SENTINEL", "DEBUG", "INFO-PERIOD", "300");
		}
		this.address = (topology == Topology.MOVING_ADDRESS)
				? new TcpProxy(FreePorts.reserve(), group.servers().get(0).port()) : null;
		this.connections = (topology == Topology.SENTINEL) ? group::behindSentinels : this::standalone;
		this.stop = group::close;
	}

	private void configure(RedisServerProcess server) {
		if (this.topology == Topology.CLUSTER) {
			server.command("CONFIG", "SET", "cluster-node-timeout", "4000", "cluster-replica-no-failover", "yes");
		}
	}

	private RedisConnectionFactory standalone(String client) {
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", ports().get(0));
		return client.equals("jedis") ? new JedisConnectionFactory(server) : new LettuceConnectionFactory(server);
	}

	/**
	 * Returns a connection factory with default settings.
	 * @param client {@code lettuce} or {@code jedis}
	 */
	public RedisConnectionFactory connections(String client) {
		return this.connections.apply(client);
	}

	/**
	 * Returns the ports with which an application is configured.
	 */
	public List<Integer> ports() {
		if (this.address != null) {
			return List.of(this.address.port());
		}
		return this.sentinels.isEmpty() ? this.shards.stream().map((shard) -> shard.get(0).port()).toList()
				: this.sentinels.stream().map(RedisServerProcess::port).toList();
	}

	/**
	 * Returns the servers of a shard, with the primary first. Outside a Cluster, every
	 * index selects the only shard.
	 */
	public List<RedisServerProcess> shard(int index) {
		return List.copyOf(this.shards.get(index % this.shards.size()));
	}

	private List<RedisServerProcess> shardOf(RedisServerProcess server) {
		return this.shards.stream().filter((shard) -> shard.contains(server)).findFirst().orElseThrow();
	}

	/**
	 * Stops a replica from applying its primary's writes. The replica stays connected.
	 */
	public void stall(RedisServerProcess replica) {
		replica.command("CLIENT", "PAUSE", "120000", "WRITE");
	}

	/**
	 * Lets a stalled replica catch up.
	 */
	public void resume(RedisServerProcess replica) {
		replica.command("CLIENT", "UNPAUSE");
	}

	/**
	 * Kills a primary. Its stalled replicas lose the writes that they have not applied,
	 * and are then resumed.
	 */
	public void crash(RedisServerProcess primary) {
		primary.kill();
		for (RedisServerProcess replica : shardOf(primary)) {
			if (replica.isAlive()) {
				replica.command("CLIENT", "KILL", "TYPE", "master");
				resume(replica);
			}
		}
	}

	/**
	 * Kills a primary, and starts it again.
	 * @param snapshot whether it loads its last snapshot instead of starting empty
	 */
	public void restart(RedisServerProcess primary, boolean snapshot) {
		if (!snapshot) {
			try {
				// A full synchronization also leaves a snapshot.
				Files.deleteIfExists(Path.of(primary.command("CONFIG", "GET", "dir").split("\n")[1], "dump.rdb"));
			}
			catch (IOException ex) {
				throw new UncheckedIOException(ex);
			}
		}
		crash(primary);
		primary.restart();
		configure(primary);
		if (this.topology != Topology.CLUSTER) {
			// A server that began as a replica has that role in its arguments.
			primary.command("REPLICAOF", "NO", "ONE");
		}
	}

	/**
	 * Promotes a replica, and waits until the topology announces it. The former primary
	 * can be running or killed.
	 */
	public void promote(RedisServerProcess replica) {
		List<RedisServerProcess> shard = shardOf(replica);
		if (this.topology == Topology.SENTINEL) {
			failOverWithSentinels(shard, replica);
		}
		else if (this.topology == Topology.CLUSTER) {
			replica.command(shard.get(0).isAlive() ? new String[] { "CLUSTER", "FAILOVER" }
					: new String[] { "CLUSTER", "FAILOVER", "TAKEOVER" });
		}
		else {
			replica.command("REPLICAOF", "NO", "ONE");
		}
		await("the promotion", () -> replica.command("ROLE").startsWith("master"));
		if (this.address != null) {
			this.address.redirectTo(replica.port());
			this.address.disconnect();
			this.address.restore();
		}
		shard.remove(replica);
		shard.add(0, replica);
	}

	private void failOverWithSentinels(List<RedisServerProcess> shard, RedisServerProcess replica) {
		RedisServerProcess leader = this.sentinels.get(0);
		for (RedisServerProcess other : shard.subList(1, shard.size())) {
			other.command("CONFIG", "SET", "replica-priority", (other == replica) ? "1" : "100");
		}
		String preferred = "(?s).*\nflags\nslave\n.*\nslave-priority\n1\n.*";
		await("the replica's priority",
				() -> Arrays.stream(leader.command("SENTINEL", "REPLICAS", "main").split("name\n127.0.0.1:"))
					.allMatch((entry) -> entry.startsWith(replica.port() + "\n") == entry.matches(preferred)));
		await("the start of the failover", () -> leader.command("SENTINEL", "FAILOVER", "main").equals("+OK"));
		await("the Sentinels' agreement",
				() -> this.sentinels.stream()
					.allMatch((sentinel) -> sentinel.command("SENTINEL", "MASTER", "main")
						.contains("\nport\n" + replica.port() + "\n")));
	}

	/**
	 * Starts the killed servers of a shard, and waits until all replicate from its
	 * primary.
	 */
	public void rejoin(int index) {
		List<RedisServerProcess> shard = shard(index);
		for (RedisServerProcess replica : shard.subList(1, shard.size())) {
			if (!replica.isAlive()) {
				replica.restart();
				configure(replica);
			}
			if (this.topology != Topology.CLUSTER) {
				replica.command("REPLICAOF", "127.0.0.1", String.valueOf(shard.get(0).port()));
			}
		}
		RedisGroup.awaitFollowers(shard.get(0), shard.size() - 1);
	}

	private static void await(String what, Callable<Boolean> condition) {
		Awaitility.await(what)
			.pollInSameThread()
			.pollDelay(Duration.ZERO)
			.pollInterval(Duration.ofMillis(20))
			.atMost(Duration.ofSeconds(30))
			.until(condition);
	}

	@Override
	public void close() {
		if (this.address != null) {
			this.address.close();
		}
		this.stop.run();
	}

	/**
	 * How an application finds the primary.
	 */
	public enum Topology {

		/** One server at a fixed address. */
		SINGLE_SERVER,

		/** An address that moves to the promoted replica, and closes its connections. */
		MOVING_ADDRESS,

		/** Three Sentinels. */
		SENTINEL,

		/** A Cluster of three shards with one replica each. */
		CLUSTER

	}

}
