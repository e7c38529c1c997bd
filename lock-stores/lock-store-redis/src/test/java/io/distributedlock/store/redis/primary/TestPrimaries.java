package io.distributedlock.store.redis.primary;

import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.replica.ReplicaRule;
import io.distributedlock.store.redis.sentinel.PrimaryTracker;

/**
 * Creates {@link Primaries} for tests that have no server.
 */
public final class TestPrimaries {

	private TestPrimaries() {
	}

	/**
	 * Returns an instance that verifies nothing and waits for no replica.
	 */
	public static Primaries unverified(RedisTransport transport, RedisDialect dialect) {
		Primaries primaries = new Primaries(dialect, transport.address(), "",
				new Replication(ReplicaRule.NONE, transport, dialect, new PrimaryTracker(), null));
		primaries.unidentifiable("the test has no server");
		return primaries;
	}

}
