package io.distributedlock.store.redis.replica;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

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

	@Override
	void closeClient() {
		this.connections.close();
	}

}
