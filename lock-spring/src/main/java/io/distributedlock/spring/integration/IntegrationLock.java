package io.distributedlock.spring.integration;

import io.distributedlock.spring.registry.RegistryLock;
import io.distributedlock.spring.registry.RegistryLocks;

import org.springframework.integration.support.locks.DistributedLock;

/**
 * A lock as Spring Integration sees it.
 */
final class IntegrationLock extends RegistryLock implements DistributedLock {

	IntegrationLock(RegistryLocks locks, Object lockKey) {
		super(locks, lockKey);
	}

}
