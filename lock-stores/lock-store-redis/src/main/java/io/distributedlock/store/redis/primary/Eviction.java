package io.distributedlock.store.redis.primary;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

import io.distributedlock.spi.internal.StoreFailures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows whether the primaries can evict locks, and whether scripts keep copies against
 * that (rule R19).
 */
public final class Eviction {

	private static final Logger logger = LoggerFactory.getLogger(Eviction.class);

	private static final String ALL_KEYS = "allkeys-";

	private final String address;

	private final BooleanSupplier identifiable;

	/** Never reset, because a release that ignored the copies would leave one behind. */
	private final AtomicBoolean copies = new AtomicBoolean();

	Eviction(String address, BooleanSupplier identifiable) {
		this.address = address;
		this.identifiable = identifiable;
	}

	/**
	 * Returns whether a {@code maxmemory-policy} can evict locks despite their copies.
	 */
	public boolean evictsLocks(String policy) {
		return this.identifiable.getAsBoolean() ? policy.startsWith(ALL_KEYS) : !policy.equals("noeviction");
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

	/**
	 * Fails the startup if a policy can evict the copies too.
	 */
	public void requireSafe(String policy) {
		if (policy.startsWith(ALL_KEYS)) {
			throw StoreFailures.notExecuted(describe(policy), null);
		}
	}

	/**
	 * Logs a policy that would have failed the startup. Locking continues, because
	 * nothing is evicted until the memory is full.
	 */
	void changed(String policy) {
		if (policy.startsWith(ALL_KEYS)) {
			logger.error("{} No instance can start until then.", describe(policy));
		}
	}

	private String describe(String policy) {
		return "Redis at " + this.address + " has maxmemory-policy " + policy
				+ ", so it can evict a held lock and admit a second holder. Set maxmemory-policy to "
				+ policy.replace("allkeys", "volatile")
				+ " or noeviction on every server, or keep the locks on another server with"
				+ " distributed-lock.redis.url.";
	}

}
