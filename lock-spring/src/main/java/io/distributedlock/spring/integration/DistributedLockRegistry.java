package io.distributedlock.spring.integration;

import java.time.Duration;
import java.util.function.Function;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.registry.RegistryLocks;

import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.RenewableLockRegistry;

/**
 * Spring Integration's locks, kept in the stores of this library. Locks are renewed while
 * they are held, if the configuration of their name does not say otherwise; a ttl given
 * to a lock does not switch that off. They are held until they are unlocked: of all
 * max-holds only one that is set for their own name ends them.
 * <p>
 * A thread whose lock is lost is interrupted, if it has not unlocked it yet, so that a
 * leader steps down at once. Until it has unlocked the lock, it does not get it again,
 * but {@link io.distributedlock.LockLostException}, which {@code unlock()} throws as
 * well. Who does not hold a lock can neither unlock nor renew it, and gets an
 * {@link IllegalMonitorStateException}. An outage is
 * {@link io.distributedlock.LockStoreException}, never false. Conditions are not
 * supported.
 * <p>
 * It keeps nothing per key, so that there is nothing to expire. Safe for use by many
 * threads.
 */
public final class DistributedLockRegistry implements RenewableLockRegistry<DistributedLock> {

	/** Name of all locks, unless given otherwise. */
	public static final String DEFAULT_NAME = "integration";

	private final RegistryLocks locks;

	/**
	 * Makes a registry.
	 * @param locks takes the locks
	 * @param name what all locks are called
	 * @throws IllegalArgumentException if the name is not usable
	 */
	public DistributedLockRegistry(LockTemplate locks, String name) {
		this(new RegistryLocks(locks, name));
	}

	/**
	 * Makes a registry.
	 * @param locks takes the locks
	 * @param requests what to ask for, by Spring Integration's key; must give equal keys
	 * the same lock in all JVMs
	 */
	public DistributedLockRegistry(LockTemplate locks, Function<Object, LockRequest> requests) {
		this(new RegistryLocks(locks, requests));
	}

	private DistributedLockRegistry(RegistryLocks locks) {
		this.locks = locks;
	}

	/**
	 * Returns a registry of the same locks that does not interrupt threads. They hear of
	 * a loss when they unlock, or take the lock again. A leader may lead beside the next
	 * one for as long as it sleeps between two looks at its lock.
	 * @return the registry
	 */
	public DistributedLockRegistry withoutInterrupts() {
		return new DistributedLockRegistry(this.locks.withoutInterrupts());
	}

	/**
	 * Returns the lock of a key.
	 * @param lockKey with the default naming text, a number, boolean, character, UUID or
	 * enum constant
	 * @return the lock; two locks of one key are the same
	 * @throws IllegalArgumentException if the key is of another type, null or blank
	 */
	@Override
	public DistributedLock obtain(Object lockKey) {
		return new IntegrationLock(this.locks, lockKey);
	}

	/**
	 * Makes sure that the calling thread still holds the lock. If the request of the key
	 * has a ttl, the lock is held for at least that time from now; otherwise it goes on
	 * as it was asked for.
	 * @throws IllegalMonitorStateException if the thread does not hold it
	 * @throws io.distributedlock.LockLostException if it was lost
	 */
	@Override
	public void renewLock(Object lockKey) {
		this.locks.renew(lockKey);
	}

	/**
	 * Makes sure that the calling thread holds the lock for at least the given time.
	 * @param customTtl the time from now
	 * @throws IllegalMonitorStateException if the thread does not hold it
	 * @throws io.distributedlock.LockLostException if it was lost
	 */
	@Override
	public void renewLock(Object lockKey, Duration customTtl) {
		this.locks.renew(lockKey, customTtl);
	}

}
