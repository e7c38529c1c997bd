package io.distributedlock.store.redis.server;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

import org.awaitility.Awaitility;

/**
 * The steps with which an operator maintains a Cluster. Failovers happen only by command,
 * so a busy machine causes none.
 */
public final class RedisClusterMaintenance implements AutoCloseable {

	private final RedisClusterGroup cluster = RedisClusterGroup.start();

	/** Also contains the nodes that were removed. */
	private final List<RedisServerProcess> added = new ArrayList<>();

	public RedisClusterMaintenance() {
		this.cluster.nodes().forEach(RedisClusterMaintenance::configure);
	}

	private static void configure(RedisServerProcess node) {
		node.command("CONFIG", "SET", "cluster-node-timeout", "4000", "cluster-replica-no-failover", "yes",
				"cluster-allow-replica-migration", "no");
	}

	/**
	 * Returns the Cluster, whose list of nodes reflects additions and removals.
	 */
	public RedisClusterGroup cluster() {
		return this.cluster;
	}

	/**
	 * Adds a primary without slots, and waits until all nodes know each other.
	 */
	public RedisServerProcess addNode() {
		RedisServerProcess node = RedisClusterGroup.startNode();
		this.added.add(node);
		configure(node);
		List<RedisServerProcess> nodes = this.cluster.nodes();
		nodes.forEach((other) -> node.command("CLUSTER", "MEET", "127.0.0.1", String.valueOf(other.port())));
		nodes.add(node);
		await("the new node", () -> nodes.stream().allMatch((each) -> knowsAll(each, nodes.size())));
		return node;
	}

	private static boolean knowsAll(RedisServerProcess node, int count) {
		String known = node.command("CLUSTER", "NODES");
		return known.lines().count() == count && !known.contains("handshake")
				&& node.command("CLUSTER", "INFO").contains("cluster_state:ok");
	}

	public RedisServerProcess addReplica(RedisServerProcess primary) {
		RedisServerProcess replica = addNode();
		replica.command("CLUSTER", "REPLICATE", RedisClusterGroup.id(primary));
		RedisGroup.awaitFollowers(primary, 1);
		return replica;
	}

	/**
	 * Removes a node as {@code redis-cli --cluster del-node} does. It continues to run.
	 */
	public void removeNode(RedisServerProcess node) {
		String id = RedisClusterGroup.id(node);
		this.cluster.nodes().remove(node);
		if (!this.added.contains(node)) {
			this.added.add(node);
		}
		this.cluster.nodes().forEach((other) -> other.command("CLUSTER", "FORGET", id));
		await("the reset", () -> node.command("CLUSTER", "RESET", "SOFT").equals("+OK"));
	}

	/**
	 * Moves a slot, and informs the other primaries as {@code redis-cli} does.
	 */
	public void moveSlot(int slot, RedisServerProcess source, RedisServerProcess target) {
		this.cluster.moveSlot(slot, source, target);
		String id = RedisClusterGroup.id(target);
		// Replicas reject the command.
		this.cluster.nodes().forEach((node) -> node.command("CLUSTER", "SETSLOT", String.valueOf(slot), "NODE", id));
	}

	/**
	 * Begins to move a slot, and moves some of its keys.
	 */
	public void moveKeys(int slot, RedisServerProcess source, RedisServerProcess target, List<String> keys) {
		target.command("CLUSTER", "SETSLOT", String.valueOf(slot), "IMPORTING", RedisClusterGroup.id(source));
		source.command("CLUSTER", "SETSLOT", String.valueOf(slot), "MIGRATING", RedisClusterGroup.id(target));
		for (String key : keys) {
			String reply = source.command("MIGRATE", "127.0.0.1", String.valueOf(target.port()), key, "0", "5000");
			if (!reply.equals("+OK")) {
				throw new IllegalStateException(key + ": " + reply);
			}
		}
	}

	/**
	 * Runs a planned failover, and waits until the former primary is an online replica.
	 */
	public void failOver(RedisServerProcess primary, RedisServerProcess replica) {
		// The primaries vote only for a replica that they know.
		String role = "nofailover " + RedisClusterGroup.id(primary);
		await("the replica's role",
				() -> this.cluster.nodes()
					.stream()
					.allMatch((node) -> node.command("CLUSTER", "NODES").contains(role)));
		await("the replica's link", () -> replica.command("INFO", "replication").contains("master_link_status:up"));
		replica.command("CLUSTER", "FAILOVER");
		await("the failover", () -> replica.command("INFO", "replication").contains("state=online"));
	}

	/**
	 * Waits until all nodes agree about the slots.
	 */
	public void awaitAgreement() {
		await("the agreement about the slots",
				() -> this.cluster.nodes()
					.stream()
					.map((node) -> node.command("CLUSTER", "NODES")
						.lines()
						.map((line) -> line.replaceFirst(" .* (dis)?connected", ""))
						.sorted()
						.toList())
					.distinct()
					.count() == 1);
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
		this.added.removeAll(this.cluster.nodes());
		this.added.forEach(RedisServerProcess::close);
		this.cluster.close();
	}

}
