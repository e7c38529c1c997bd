package io.distributedlock.store.redis.cluster;

import java.util.stream.IntStream;

import io.lettuce.core.cluster.SlotHash;

import io.distributedlock.LockKey;
import io.distributedlock.store.redis.protocol.KeyLayout;

/**
 * Finds locks by where a Cluster has them.
 */
public final class ClusterKeys {

	private static final KeyLayout LAYOUT = new KeyLayout("lock:", true);

	private static final int SLOTS_OF_EACH = 5461;

	private ClusterKeys() {
	}

	public static int slot(LockKey key) {
		return SlotHash.getSlot(LAYOUT.record(key.id()));
	}

	/**
	 * Finds a lock whose slot one of the three first primaries has.
	 */
	public static LockKey keyOf(int primary, String name) {
		return IntStream.range(0, 10_000)
			.mapToObj((i) -> LockKey.of(name, i))
			.filter((key) -> slot(key) / SLOTS_OF_EACH == primary)
			.findFirst()
			.orElseThrow();
	}

}
