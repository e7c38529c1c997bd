package io.distributedlock.store.jdbc.row;

import java.util.concurrent.TimeUnit;

import io.distributedlock.spi.options.StoreOptions;

/**
 * What holds for all rows of one transaction.
 *
 * @param instance the JVM that asks
 * @param reservation how long a lock is kept for a waiter, in microseconds
 * @param queueEntryTtl how long a waiter lives that does not ask again, in microseconds
 * @param subscribed whether this JVM can be told of a reservation
 */
public record Rules(String instance, long reservation, long queueEntryTtl, boolean subscribed) {

	static final Rules NONE = new Rules("", 0, 0, false);

	/** So many entries ahead do not lengthen the ttl of an entry. */
	private static final int NEAR = 3;

	/** Each further entry adds this fraction of the ttl, which is 100 ms by default. */
	private static final int STEPS_PER_TTL = 12;

	/** By default, the entry of a crashed instance therefore expires within 4 s. */
	private static final int MOST_STEPS = 27;

	public static Rules of(StoreOptions options, boolean subscribed) {
		return new Rules(options.instanceId(), TimeUnit.MICROSECONDS.convert(options.reservation()),
				TimeUnit.MICROSECONDS.convert(options.queueEntryTtl()), subscribed);
	}

	/** Returns by how much an entry behind others outlives the usual ttl (rule D42). */
	long extraEntryTtl(int ahead) {
		return Math.clamp(ahead - NEAR, 0, MOST_STEPS) * (this.queueEntryTtl / STEPS_PER_TTL);
	}

}
