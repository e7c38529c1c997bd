package io.distributedlock.boot.autoconfigure.shedlock;

import io.distributedlock.spring.shedlock.DistributedLockProvider;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of ShedLock over distributed locks.
 *
 * @param enabled Whether to provide a ShedLock LockProvider that uses the lock stores.
 * Applies only if the application does not define a LockProvider.
 * @param name Lock name of all ShedLock locks. The name that ShedLock uses becomes the
 * key.
 */
@ConfigurationProperties("distributed-lock.shedlock")
public record ShedLockProperties(@DefaultValue("true") boolean enabled,
		@DefaultValue(DistributedLockProvider.DEFAULT_NAME) String name) {
}
