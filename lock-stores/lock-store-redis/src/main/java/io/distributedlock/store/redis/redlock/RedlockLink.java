package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StartupRetry;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.TransportSupervisor;
import io.distributedlock.store.redis.dispatch.Dispatcher;
import io.distributedlock.store.redis.operation.StoreContext;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.Replication;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.recovery.RecordKeeper;
import io.distributedlock.store.redis.replica.ReplicaRule;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;
import io.distributedlock.store.redis.startup.FirstVisit;

/**
 * The connections to one Redlock server. As with a single Redis, the server pauses after
 * a restart, and the keeper restores the records that it had (rule R18). To the votes,
 * the server therefore appears to have kept its data.
 *
 * @param transport the connections
 * @param primaries what is known of the server
 * @param dispatcher sends the operations
 * @param context what the operations share
 * @param keeper restores this instance's records after a restart
 */
record RedlockLink(TransportSupervisor transport, Primaries primaries, Dispatcher dispatcher, StoreContext context,
		RecordKeeper keeper) {

	static RedlockLink of(TransportSupervisor transport, RedisDialect dialect, StoreOptions options) {
		Replication replication = new Replication(ReplicaRule.NONE, transport, dialect, new PrimaryTracker(), null);
		Primaries primaries = new Primaries(dialect, transport.address(), options.instanceId(), replication);
		Dispatcher dispatcher = new Dispatcher(transport, primaries,
				new Heartbeat(transport, options.commandTimeout()));
		StoreContext context = new StoreContext(primaries, transport.address(), options, () -> false, dispatcher, true);
		RecordKeeper keeper = context.createKeeper(transport::isConnected, options.commandTimeout());
		return new RedlockLink(transport, primaries, dispatcher, context, keeper);
	}

	/** Identifies the server, and waits for the end of its pause. */
	void start(Duration timeout) {
		this.dispatcher.periodicTask(this.keeper::tick);
		this.dispatcher.start();
		new FirstVisit(this.transport, this.primaries, this.keeper, timeout).run();
	}

	/** Returns a future that fails if a holder can currently restore its records. */
	CompletableFuture<?> requireNoPause(long deadline) {
		if (!this.primaries.areIdentifiable()) {
			return CompletableFuture.completedFuture(true);
		}
		return this.keeper.visit(0, deadline).thenAccept((report) -> {
			if (!report.pause().isZero()) {
				throw StoreFailures.asOutcomeUnknown(RedisErrors.paused(report.pause(), this.transport.address()));
			}
		});
	}

	/** Returns the server section of {@code INFO}, or nothing if it cannot be read. */
	Map<String, String> info(StartupRetry retry) {
		Map<String, String> values = new HashMap<>();
		try {
			for (String line : retry.run(() -> this.transport.info("server")).split("\\r?\\n")) {
				int colon = line.indexOf(':');
				if (colon > 0) {
					values.put(line.substring(0, colon), line.substring(colon + 1).trim());
				}
			}
		}
		catch (StoreException ex) {
			// Locks work without INFO.
			return Map.of();
		}
		return values;
	}

	void close() {
		this.dispatcher.close();
		this.transport.close();
	}

}
