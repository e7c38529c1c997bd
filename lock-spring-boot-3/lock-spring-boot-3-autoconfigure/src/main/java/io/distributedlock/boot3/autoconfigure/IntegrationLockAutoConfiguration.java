package io.distributedlock.boot3.autoconfigure;

import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.adapter.AdapterChoice;
import io.distributedlock.boot.autoconfigure.adapter.AdapterLockName;
import io.distributedlock.boot.autoconfigure.integration.IntegrationLockProperties;
import io.distributedlock.boot.autoconfigure.spelling.ConditionalOnLockSwitches;
import io.distributedlock.spring.integration6.DistributedLockRegistry;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * {@link EnableAutoConfiguration Auto-configuration} of the {@link LockRegistry} of
 * Spring Integration 6.
 */
@AutoConfiguration(after = DistributedLockAutoConfiguration.class)
@ConditionalOnClass(LockRegistry.class)
@ConditionalOnLockSwitches(onByDefault = { "enabled", "integration.enabled" })
@EnableConfigurationProperties(IntegrationLockProperties.class)
public final class IntegrationLockAutoConfiguration {

	// Lazy, since an application that switches locks off needs no store.
	@Bean
	@ConditionalOnMissingBean(LockRegistry.class)
	DistributedLockRegistry distributedLockRegistry(@Lazy LockTemplate locks, IntegrationLockProperties properties) {
		return new DistributedLockRegistry(locks, properties.name());
	}

	@Bean
	static AdapterChoice integrationLockChoice() {
		return new AdapterChoice(LockRegistry.class, DistributedLockRegistry.class,
				IntegrationLockAutoConfiguration.class, "integration");
	}

	@Bean
	@ConditionalOnBean(DistributedLockRegistry.class)
	AdapterLockName integrationLockName(IntegrationLockProperties properties) {
		return new AdapterLockName(properties.name());
	}

}
