package io.distributedlock.store.redis.replica;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

import io.distributedlock.store.redis.client.JedisClient;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.RedisErrors;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Connection;
import redis.clients.jedis.ConnectionPool;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.util.JedisClusterCRC16;

import org.springframework.data.redis.connection.ClusterSlotHashUtil;

/**
 * Calls that wait for replicas, with Jedis. Jedis does not reveal the primary of a slot
 * without connecting to it, so this class reads the slots of a Cluster itself.
 */
public final class JedisReplicaCalls extends ReplicaRouter {

	/** How long one node may delay a refresh before the next node is queried. */
	private static final long QUERY_MILLIS = 200;

	private static final long REFRESH_PAUSE = Duration.ofMillis(200).toNanos();

	private final boolean cluster;

	private final JedisReplicaConnections connections;

	private final AtomicReference<Refresh> lastRefresh = new AtomicReference<>(
			new Refresh(System.nanoTime() - REFRESH_PAUSE, CompletableFuture.completedFuture(true)));

	private volatile @Nullable NodeAddress @Nullable [] primaries;

	/**
	 * Creates an instance, which opens nothing before its first call.
	 * @param client the client of the other commands, whose pools are used in a Cluster
	 * @param connector creates the client for a single server
	 * @param timeout the command timeout
	 */
	public JedisReplicaCalls(JedisClient client, Supplier<JedisClient> connector, Duration timeout) {
		super(client.cluster(), client.address(), timeout);
		this.cluster = client.cluster();
		this.connections = new JedisReplicaConnections(client, connector, timeout);
	}

	@Override
	@Nullable NodeAddress primaryOf(byte[] key) {
		@Nullable NodeAddress[] known = this.primaries;
		return (known != null) ? known[JedisClusterCRC16.getSlot(key)] : null;
	}

	@Override
	CompletionStage<?> refreshTopology(byte[] key) {
		Refresh last = this.lastRefresh.get();
		long now = System.nanoTime();
		if (last.outcome().isDone() && now - last.start() >= REFRESH_PAUSE) {
			Refresh next = new Refresh(now, new CompletableFuture<>());
			if (this.lastRefresh.compareAndSet(last, next)) {
				inBackground(() -> readSlots(key)).whenComplete((read, error) -> {
					if (error != null) {
						next.outcome().completeExceptionally(error);
					}
					else {
						next.outcome().complete(read);
					}
				});
			}
		}
		return this.lastRefresh.get().outcome();
	}

	/** Uses the first reply, so that a node that hangs delays nothing for long. */
	private boolean readSlots(byte[] key) {
		List<ConnectionPool> nodes = new ArrayList<>(this.connections.nodes().values());
		Collections.shuffle(nodes);
		CompletableFuture<@Nullable NodeAddress[]> first = new CompletableFuture<>();
		List<CompletableFuture<?>> queries = new ArrayList<>();
		for (int i = 0; i < nodes.size() && !first.isDone(); i++) {
			ConnectionPool node = nodes.get(i);
			CompletableFuture<?> query = inBackground(() -> first.complete(slots(node))).exceptionally((ex) -> false);
			queries.add(query);
			CompletableFuture.anyOf(first, query).completeOnTimeout(false, QUERY_MILLIS, TimeUnit.MILLISECONDS).join();
		}
		CompletableFuture.anyOf(first, CompletableFuture.allOf(queries.toArray(CompletableFuture<?>[]::new))).join();
		if (!first.isDone()) {
			// All known nodes may have been replaced. Throws if the Cluster is down.
			this.connections.discover(key);
			return false;
		}
		this.primaries = first.join();
		return true;
	}

	private @Nullable NodeAddress[] slots(ConnectionPool node) {
		@Nullable NodeAddress[] slots = new NodeAddress[ClusterSlotHashUtil.SLOT_COUNT];
		try (Connection connection = this.connections.borrowVerified(node)) {
			connection.sendCommand(Command.CLUSTER, "SLOTS");
			List<?> ranges = (List<?>) connection.getOne();
			if (ranges.isEmpty()) {
				throw new IllegalStateException("The node has left the Cluster");
			}
			for (Object element : ranges) {
				List<?> range = (List<?>) element;
				List<?> primary = (List<?>) range.get(2);
				Arrays.fill(slots, number(range.get(0)), number(range.get(1)) + 1,
						new NodeAddress(Ascii.text((byte[]) primary.get(0)), number(primary.get(1))));
			}
		}
		return slots;
	}

	private static int number(Object reply) {
		return ((Long) reply).intValue();
	}

	@Override
	CompletionStage<ReplicaConnection> open(NodeAddress node, byte[] key) {
		return CompletableFuture.completedFuture(this.connections.open(node, key, this));
	}

	/**
	 * The Cluster client repeats every other command after a lost connection, so a stale
	 * connection must not fail these calls either. The dispatcher repeats the scripts
	 * that tolerate duplicates.
	 */
	@Override
	boolean repeats(ReplicaCall call, RedisErrors error) {
		return this.cluster && error == RedisErrors.CONNECTION && !call.script().script().toleratesDuplicates();
	}

	@Override
	void closeClient() {
		this.connections.close();
	}

	private record Refresh(long start, CompletableFuture<Boolean> outcome) {
	}

}
