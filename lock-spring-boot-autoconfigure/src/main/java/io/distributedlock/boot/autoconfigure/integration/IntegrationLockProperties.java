package io.distributedlock.boot.autoconfigure.integration;

import io.distributedlock.spring.integration.DistributedLockRegistry;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of Spring Integration over distributed locks.
 *
 * @param enabled Whether to provide a Spring Integration LockRegistry that uses the lock
 * stores. Applies only if the application does not define a LockRegistry.
 * @param name Lock name of all locks of the registry.
 */
@ConfigurationProperties("distributed-lock.integration")
public record IntegrationLockProperties(@DefaultValue("true") boolean enabled,
		@DefaultValue(DistributedLockRegistry.DEFAULT_NAME) String name) {
}
