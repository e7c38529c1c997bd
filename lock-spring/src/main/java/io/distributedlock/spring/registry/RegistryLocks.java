package io.distributedlock.spring.registry;

import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;
import io.distributedlock.hook.Internals;
import org.jspecify.annotations.Nullable;

/**
 * The locks of a registry. Keeps nothing per key, so that there is nothing to expire.
 */
public final class RegistryLocks {

	private final LockTemplate locks;

	private final Function<Object, LockRequest> requests;

	private final @Nullable LossInterrupts interrupts;

	/**
	 * Takes locks of one name, by Spring Integration's key.
	 * @param locks takes the locks
	 * @param name what all locks are called
	 * @throws IllegalArgumentException if the name is not usable
	 */
	public RegistryLocks(LockTemplate locks, String name) {
		this(locks, named(name));
	}

	/**
	 * Takes locks.
	 * @param locks takes the locks
	 * @param requests what to ask for, by Spring Integration's key
	 */
	public RegistryLocks(LockTemplate locks, Function<Object, LockRequest> requests) {
		this(Objects.requireNonNull(locks, "locks"), Objects.requireNonNull(requests, "requests"),
				new LossInterrupts());
	}

	private RegistryLocks(LockTemplate locks, Function<Object, LockRequest> requests,
			@Nullable LossInterrupts interrupts) {
		this.locks = locks;
		this.requests = requests;
		this.interrupts = interrupts;
	}

	private static Function<Object, LockRequest> named(String name) {
		String checked = LockKey.of(name).name();
		// Leader election and the reaper of an aggregator run on threads without a
		// tenant.
		return (key) -> LockRequest.of(checked, key).asGlobal();
	}

	/**
	 * Returns the same locks, whose loss interrupts nobody.
	 * @return the locks
	 */
	public RegistryLocks withoutInterrupts() {
		return new RegistryLocks(this.locks, this.requests, null);
	}

	LockTemplate template() {
		return this.locks;
	}

	@Nullable LossInterrupts interrupts() {
		return this.interrupts;
	}

	LockRequest request(Object lockKey) {
		return Internals.ACCESS.asManaged(this.requests.apply(lockKey));
	}

	/**
	 * Makes sure that the calling thread still holds a lock. If its request has a ttl, it
	 * is held for at least that time from now.
	 * @param lockKey Spring Integration's key
	 * @throws IllegalMonitorStateException if the thread does not hold it
	 * @throws io.distributedlock.LockLostException if it was lost
	 */
	public void renew(Object lockKey) {
		LockRequest request = request(lockKey);
		Duration ttl = request.settings().ttl();
		Lease lease = held(request);
		lease.assertHeld();
		if (ttl != null) {
			lease.extend(ttl);
		}
	}

	/**
	 * Makes sure that the calling thread holds a lock for at least the given time.
	 * @param lockKey Spring Integration's key
	 * @param ttl the time from now
	 * @throws IllegalMonitorStateException if the thread does not hold it
	 * @throws io.distributedlock.LockLostException if it was lost
	 */
	public void renew(Object lockKey, Duration ttl) {
		held(request(lockKey)).extend(supportedTtl(ttl));
	}

	// Spring Integration accepts any positive ttl.
	static Duration supportedTtl(Duration ttl) {
		if (ttl.compareTo(LockSettings.MAX_DURATION) > 0) {
			return LockSettings.MAX_DURATION;
		}
		return (ttl.compareTo(LockSettings.MIN_TTL) < 0) ? LockSettings.MIN_TTL : ttl;
	}

	private Lease held(LockRequest request) {
		return this.locks.current(request)
			.orElseThrow(() -> new IllegalMonitorStateException(
					"Lock '" + request.key().toDisplayString() + "' cannot be renewed, because " + LockContext.owner()
							+ " does not hold it. Only the thread that acquired the lock can renew it."));
	}

}
