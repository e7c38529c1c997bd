package io.distributedlock.boot.autoconfigure.advisor;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.StoreServer;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.incident.Outages.Outage;
import io.distributedlock.boot.autoconfigure.incident.ServerHistory;
import io.distributedlock.boot.autoconfigure.properties.Times;
import io.distributedlock.hook.StoreActivity;
import io.distributedlock.spi.internal.SharedPool;
import org.jspecify.annotations.Nullable;

/**
 * The rules about a store and its servers.
 */
final class StoreRules {

	private static final Duration SLOW = Duration.ofMillis(50);

	/** The first commands of a JVM are slow by themselves. */
	private static final int ENOUGH = 40;

	private final LockInspector inspector;

	private final ServerHistory history;

	private final Findings findings;

	StoreRules(LockInspector inspector, ServerHistory history, Findings findings) {
		this.inspector = inspector;
		this.history = history;
		this.findings = findings;
	}

	void checkLatency(StoreActivity now, StoreActivity before, @Nullable SharedPool pool) {
		if (pool != null && pool.wasExhaustedWithin(Usage.PERIOD.multipliedBy(2))) {
			this.findings.add(Rule.POOL_EXHAUSTED, now.store(),
					"Lock commands had to wait for a connection of the store's pool.", SharedPool.ADVICE);
			return;
		}
		long commands = now.answered() - before.answered();
		Duration mean = now.totalTime().minus(before.totalTime()).dividedBy(Math.max(1, commands));
		if (commands >= ENOUGH && mean.compareTo(SLOW) > 0) {
			this.findings.add(Rule.SLOW_STORE, now.store(),
					"The last " + commands + " commands took " + Times.text(mean) + " on average.",
					"Check the other load on the store's server (for Redis, with SLOWLOG"
							+ " GET), the network, the connection pool, and the CPU of this instance."
							+ " Use a dedicated server for locks in the same availability zone.");
		}
	}

	/**
	 * Asks the servers of a store, and looks at what they say.
	 * @return their answers, empty if there are none
	 */
	List<StoreServer> checkServers(String store, @Nullable Outage outage) {
		if (outage != null) {
			this.findings.add(Rule.STORE_OUT, store,
					"The store has been unavailable for " + Times.text(Duration.between(outage.start(), Instant.now()))
							+ " or longer.",
					"Correct the cause of the store's last error. This instance then recovers without a restart. "
							+ outage.error());
			return List.of();
		}
		try {
			List<StoreServer> servers = this.inspector.servers(store, null);
			if (servers.isEmpty()) {
				this.findings.couldNotCheck(
						"The server settings of store '" + store + "', because the store does not report them.");
			}
			checkSettings(store, servers);
			this.history.before(store, Duration.ofHours(1))
				.ifPresent((reading) -> checkEvents(store, servers, reading));
			return servers;
		}
		catch (LockStoreException ex) {
			this.findings.couldNotCheck(String.valueOf(ex.getMessage()));
			return List.of();
		}
	}

	private void checkSettings(String store, List<StoreServer> servers) {
		servers.stream()
			.map(StoreServer::evictionPolicy)
			.filter(Objects::nonNull)
			.findFirst()
			.ifPresent((policy) -> this.findings.add(Rule.EVICTION_POLICY, store,
					"The store's server has maxmemory-policy " + policy + ".",
					"Run CONFIG SET maxmemory-policy noeviction, or use a dedicated server for locks."));
		if (servers.stream().anyMatch((server) -> !server.persistent() && server.replicas() == 0)) {
			this.findings.add(Rule.NO_PERSISTENCE, store,
					"The store's server has neither an append-only file nor a replica.",
					"If the application uses kept keys or detached locks, set appendonly yes and appendfsync always"
							+ " in redis.conf.");
		}
	}

	private void checkEvents(String store, List<StoreServer> servers, ServerHistory.Reading before) {
		long evicted = 0;
		for (StoreServer server : servers) {
			boolean restarted = before.precedesStartOf(server);
			if (restarted) {
				this.findings.add(Rule.SERVER_RESTARTED, store,
						"The store's server was restarted " + server.uptime().toSeconds()
								+ "s ago, while this instance was running.",
						"Check the server log for the cause, and 'breaches' in /actuator/locks for locks that were lost."
								+ (server.persistent() ? "" : " To retain kept keys and detached locks, set appendonly"
										+ " yes and appendfsync always in redis.conf."));
			}
			if (server.evictionPolicy() != null) {
				evicted += server.evictedKeys() - (restarted ? 0 : before.of(server).orElse(server).evictedKeys());
			}
		}
		if (evicted > 0) {
			this.findings.add(Rule.KEYS_EVICTED, store,
					evicted + " keys were evicted in the last " + Times.text(before.age()) + ".",
					"Increase maxmemory and run CONFIG SET maxmemory-policy noeviction."
							+ " Check 'breaches' in /actuator/locks for the locks that were lost.");
		}
	}

}
