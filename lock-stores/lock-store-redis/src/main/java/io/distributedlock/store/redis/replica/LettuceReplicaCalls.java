package io.distributedlock.store.redis.replica;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

import io.distributedlock.store.redis.client.FormerNodeException;
import io.distributedlock.store.redis.client.LettuceClient;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.SlotHash;
import org.jspecify.annotations.Nullable;

/**
 * Calls that wait for replicas, with Lettuce. The topology comes from the client of the
 * other commands.
 */
public final class LettuceReplicaCalls extends ReplicaRouter {

	private static final int TOPOLOGY_CHECKS = 5;

	private static final long CHECK_MILLIS = 100;

	private final LettuceClient topology;

	private final LettuceReplicaConnections connections;

	/** Any node of the Cluster. All nodes have the same credentials and TLS settings. */
	private volatile @Nullable RedisURI template;

	/**
	 * Creates an instance, which opens nothing before its first call.
	 * @param topology knows the nodes of a Cluster
	 * @param connector creates a client whose connections never reconnect
	 * @param timeout the command timeout
	 */
	public LettuceReplicaCalls(LettuceClient topology, Supplier<LettuceClient> connector, Duration timeout) {
		super(topology.isCluster(), topology.address(), timeout);
		this.topology = topology;
		this.connections = new LettuceReplicaConnections(connector);
	}

	@Override
	@Nullable NodeAddress primaryOf(byte[] key) {
		RedisURI node = this.topology.primaryOf(SlotHash.getSlot(key));
		if (node == null) {
			return null;
		}
		this.template = node;
		return new NodeAddress(node.getHost(), node.getPort());
	}

	@Override
	CompletionStage<?> refreshTopology(byte[] key) {
		this.topology.refreshTopology();
		return CompletableFuture.completedFuture(true);
	}

	@Override
	CompletionStage<ReplicaConnection> open(NodeAddress node, byte[] key) {
		return this.connections.open(this.topology.isCluster() ? RedisURI.builder(Objects.requireNonNull(this.template))
			.withHost(node.host())
			.withPort(node.port())
			.build() : null);
	}

	/**
	 * A rejected command was not sent. A static master/replica connection rejects
	 * commands after a loss, although it appears open.
	 */
	@Override
	boolean repeats(ReplicaCall call, RedisErrors error) {
		return error == RedisErrors.REJECTED;
	}

	/**
	 * A connection is also lost if a node stops after its removal from the Cluster. Only
	 * a refreshed topology distinguishes that from an outage.
	 */
	@Override
	void report(NodeAddress node, ReplicaCall call, Throwable error) {
		boolean lost = this.topology.isCluster() && RedisErrors.of(error) == RedisErrors.CONNECTION;
		if (lost) {
			reportAfterRefresh(node, call, error, TOPOLOGY_CHECKS);
		}
		else {
			super.report(node, call, error);
		}
	}

	private void reportAfterRefresh(NodeAddress node, ReplicaCall call, Throwable error, int checks) {
		NodeAddress current = primaryOf(call.key());
		if (current != null && !current.equals(node)) {
			super.report(node, call, new FormerNodeException(error));
		}
		else if (checks == 0) {
			super.report(node, call, error);
		}
		else {
			refresh(call.key());
			after(CHECK_MILLIS).execute(() -> reportAfterRefresh(node, call, error, checks - 1));
		}
	}

	@Override
	void closeClient() {
		this.connections.close();
	}

}
