package io.distributedlock.store.redis.primary;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Knows whether the primaries can evict locks, and whether scripts keep copies against
 * that (rule R19).
 */
public final class Eviction {

	private final BooleanSupplier identifiable;

	/** Never reset, because a release that ignored the copies would leave one behind. */
	private final AtomicBoolean copies = new AtomicBoolean();

	Eviction(BooleanSupplier identifiable) {
		this.identifiable = identifiable;
	}

	/**
	 * Returns whether a {@code maxmemory-policy} can evict locks despite their copies.
	 */
	public boolean evictsLocks(String policy) {
		return this.identifiable.getAsBoolean() ? policy.startsWith("allkeys-") : !policy.equals("noeviction");
	}

	public boolean keepsCopies() {
		return this.copies.get();
	}

	/**
	 * Applies the policy that a primary has reported.
	 * @param policy the policy, or an empty string if the primary cannot evict keys
	 * @return whether scripts begin to keep copies
	 */
	boolean reported(String policy) {
		return !policy.isEmpty() && !this.copies.getAndSet(true);
	}

}
