package io.distributedlock.store.redis.sentinel;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.store.redis.client.RedisTransport;

import org.springframework.data.redis.connection.RedisNode;

/**
 * Runs one {@link ServerMonitor} for each disputed server, and none while the Sentinels
 * agree. The disputed servers are read under the monitor of this object, so an outdated
 * set cannot replace a newer one. No I/O runs under that monitor.
 */
final class ServerMonitors {

	private final Supplier<Set<RedisNode>> disputed;

	private final Function<RedisNode, RedisTransport> opener;

	private final BiConsumer<RedisNode, ServerStatus> listener;

	private final Map<RedisNode, ServerMonitor> running = new HashMap<>();

	private boolean closed;

	ServerMonitors(Supplier<Set<RedisNode>> disputed, Function<RedisNode, RedisTransport> opener,
			BiConsumer<RedisNode, ServerStatus> listener) {
		this.disputed = disputed;
		this.opener = opener;
		this.listener = listener;
	}

	synchronized void adjust() {
		Set<RedisNode> servers = this.closed ? Set.of() : this.disputed.get();
		this.running.forEach((server, monitor) -> {
			if (!servers.contains(server)) {
				monitor.stop();
			}
		});
		this.running.keySet().retainAll(servers);
		servers.forEach((server) -> this.running.computeIfAbsent(server, this::start));
	}

	private ServerMonitor start(RedisNode server) {
		ServerMonitor monitor = new ServerMonitor(server, this.opener, this.listener);
		DaemonThreads.create(monitor, "distributed-lock-redis-sentinel").start();
		return monitor;
	}

	/** Waits until the open connections are closed, because a checkpoint may follow. */
	void close() {
		List<ServerMonitor> monitors;
		synchronized (this) {
			monitors = List.copyOf(this.running.values());
			this.closed = true;
			adjust();
		}
		monitors.forEach(ServerMonitor::disconnect);
	}

}
