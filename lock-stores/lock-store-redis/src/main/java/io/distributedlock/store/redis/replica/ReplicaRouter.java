package io.distributedlock.store.redis.replica;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.client.ReplicaCalls;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;

/**
 * Routes calls that wait for replicas to the {@link ReplicaPool} of their primary, and
 * follows the redirections of a Cluster (rule R9). Nothing is opened or started before
 * the first call, and no method except {@link #close()} blocks.
 * <p>
 * WAIT counts the replicas that have all writes of its own connection. On another
 * connection, it would succeed without confirming anything. A script and its WAIT
 * therefore use one connection, which never reconnects. If that connection fails between
 * them, the outcome is unknown.
 */
abstract class ReplicaRouter implements ReplicaCalls {

	private static final int MAX_REDIRECTS = 5;

	/** The time for a topology refresh before a call is routed again. */
	private static final long RETRY_MILLIS = 100;

	private final boolean cluster;

	private final String address;

	private final Duration timeout;

	/** Runs everything that blocks. The pools limit the number of tasks. */
	private final ExecutorService threads = new ThreadPoolExecutor(0, Integer.MAX_VALUE, 30, TimeUnit.SECONDS,
			new SynchronousQueue<>(), DaemonThreads.withCurrentValues(() -> "distributed-lock-redis-replicas"));

	private final Map<PoolId, ReplicaPool> pools = new ConcurrentHashMap<>();

	private volatile boolean closed;

	ReplicaRouter(boolean cluster, String address, Duration timeout) {
		this.cluster = cluster;
		this.address = address;
		this.timeout = timeout;
	}

	/** Returns the Cluster primary that serves a key, or null if none is known. */
	abstract @Nullable NodeAddress primaryOf(byte[] key);

	/**
	 * Starts a refresh of the Cluster topology, unless one has just been started.
	 * @param key a key whose primary is in doubt
	 * @return a stage after which {@link #primaryOf} should be called again
	 */
	abstract CompletionStage<?> refreshTopology(byte[] key);

	/**
	 * Opens a connection, and verifies that it accepts commands. May block.
	 * @param node the primary
	 * @param key a key that the primary serves
	 */
	abstract CompletionStage<ReplicaConnection> open(NodeAddress node, byte[] key);

	/** Returns whether a call is sent again after an error of its connection. */
	abstract boolean repeats(ReplicaCall call, RedisErrors error);

	abstract void closeClient();

	@Override
	public void run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			RedisTransport.ReplicatedAnswer answer) {
		route(new ReplicaCall(script, withSource, keys, arguments, false, 0, answer));
	}

	private void route(ReplicaCall call) {
		NodeAddress known = this.cluster ? primaryOf(call.key()) : NodeAddress.STANDALONE;
		if (known != null) {
			submit(known, call);
			return;
		}
		refreshTopology(call.key()).whenComplete((done, error) -> {
			NodeAddress node = primaryOf(call.key());
			if (node != null) {
				submit(node, call);
			}
			else {
				fail(call, (error != null) ? error
						: new IllegalStateException("CLUSTERDOWN No primary is known that serves the slot"));
			}
		});
	}

	private void submit(NodeAddress node, ReplicaCall call) {
		ReplicaPool pool = this.pools.computeIfAbsent(new PoolId(node, call.renews()),
				(id) -> new ReplicaPool(this, node, call.key(), this.timeout));
		// Checked afterwards, so that close() retires every pool that receives a call.
		if (this.closed) {
			fail(call, closedError());
		}
		else {
			pool.submit(call);
		}
	}

	CompletionStage<ReplicaConnection> connect(NodeAddress node, byte[] key) {
		return inBackground(() -> open(node, key)).thenCompose(Function.identity());
	}

	void refresh(byte[] key) {
		if (this.cluster && !this.closed) {
			refreshTopology(key);
		}
	}

	/** Handles a call whose pool has no connection and cannot open one. */
	void unreachable(NodeAddress node, ReplicaCall call, Throwable error) {
		ReplicaPool other = this.pools.get(new PoolId(node, !call.renews()));
		if (mayRetry(call) && other != null && other.hasConnections()) {
			// At maxclients, a shared connection is better than none.
			other.submit(call.redirected(call.asking()));
		}
		else if (mayRetry(call) && this.cluster && !RedisErrors.of(error).isRoutingFailure()) {
			// The dispatcher repeats the routing failures.
			after(RETRY_MILLIS).execute(() -> route(call.redirected(false)));
		}
		else {
			call.answer().script(null, RedisErrors.notSent(error, this.cluster ? node.toString() : this.address));
		}
	}

	void scriptFailed(NodeAddress node, ReplicaCall call, Throwable error) {
		RedisErrors kind = RedisErrors.of(error);
		if (kind == RedisErrors.MOVED || kind == RedisErrors.CLUSTERDOWN) {
			refresh(call.key());
		}
		if (mayRetry(call) && this.cluster && isRedirection(error)) {
			String redirection = String.valueOf(error.getMessage());
			submit(node.target(redirection), call.redirected(redirection.startsWith("ASK ")));
		}
		else if (mayRetry(call) && repeats(call, kind)) {
			route(call.redirected(false));
		}
		else {
			report(node, call, error);
		}
	}

	/** Reports the error of a script that is not repeated here. */
	void report(NodeAddress node, ReplicaCall call, Throwable error) {
		call.answer().script(null, error);
	}

	private boolean mayRetry(ReplicaCall call) {
		return call.redirects() < MAX_REDIRECTS && !this.closed;
	}

	private void fail(ReplicaCall call, Throwable error) {
		call.answer().script(null, RedisErrors.notSent(error, this.address));
	}

	private static boolean isRedirection(Throwable error) {
		String message = String.valueOf(error.getMessage());
		return message.startsWith("MOVED ") || message.startsWith("ASK ");
	}

	/** Runs a task that may block. The result is a failure after {@link #close()}. */
	<T> CompletableFuture<T> inBackground(Supplier<T> task) {
		try {
			return CompletableFuture.supplyAsync(task, this.threads);
		}
		catch (RejectedExecutionException ex) {
			return CompletableFuture.failedFuture(closedError());
		}
	}

	Executor after(long millis) {
		return CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, this.threads);
	}

	static StoreException closedError() {
		return StoreFailures.notExecutedRetryable("The Redis client was closed before the command was sent.", null);
	}

	@Override
	public void suspect() {
		this.pools.values().forEach(ReplicaPool::closeIdle);
	}

	@Override
	public void ping() {
		this.pools.forEach((id, pool) -> {
			if (!this.cluster || id.node().equals(primaryOf(pool.lastKey()))) {
				pool.ping();
			}
			else {
				this.pools.remove(id, pool);
				pool.retire();
			}
		});
	}

	@Override
	public void close() {
		this.closed = true;
		this.threads.shutdown();
		closeClient();
		this.pools.values().forEach(ReplicaPool::retire);
	}

	private record PoolId(NodeAddress node, boolean renewals) {
	}

}
