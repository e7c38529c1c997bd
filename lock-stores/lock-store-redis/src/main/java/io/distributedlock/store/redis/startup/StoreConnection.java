package io.distributedlock.store.redis.startup;

import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.TransportSupervisor;
import io.distributedlock.store.redis.dispatch.Dispatcher;
import io.distributedlock.store.redis.operation.StoreContext;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.recovery.RecordKeeper;

/**
 * The parts of a store that exist only after Redis has been probed.
 *
 * @param transport the connections to Redis
 * @param primaries what is known of the servers
 * @param heartbeat keeps the connections open
 * @param dispatcher sends the operations
 * @param context what the operations share
 * @param keeper checks and restores the records of held locks
 * @param info reads the state of the servers
 */
public record StoreConnection(TransportSupervisor transport, Primaries primaries, Heartbeat heartbeat,
		Dispatcher dispatcher, StoreContext context, RecordKeeper keeper, ServerInfo info) {

	/** Returns the result of the probe, including the key layout. */
	public RedisDialect dialect() {
		return this.primaries.dialect();
	}

	public void close() {
		this.dispatcher.close();
		this.transport.close();
	}

}
