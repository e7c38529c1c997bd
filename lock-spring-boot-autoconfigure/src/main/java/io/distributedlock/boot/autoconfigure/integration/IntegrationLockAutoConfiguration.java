package io.distributedlock.boot.autoconfigure.integration;

import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.AdapterLockName;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.adapter.AdapterFallback;
import io.distributedlock.boot.autoconfigure.spelling.ConditionalOnLockSwitches;
import io.distributedlock.spring.integration.DistributedLockRegistry;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.integration.support.locks.DistributedLock;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * {@link EnableAutoConfiguration Auto-configuration} of Spring Integration's
 * {@link LockRegistry}.
 */
@AutoConfiguration(after = DistributedLockAutoConfiguration.class)
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@ConditionalOnClass({ LockRegistry.class, DistributedLock.class })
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
	@ConditionalOnMissingBean(DistributedLockRegistry.class)
	static AdapterFallback integrationLockFallback(BeanFactory beans,
			ObjectProvider<IntegrationLockProperties> properties) {
		return new AdapterFallback(beans, DistributedLockRegistry.class, DistributedLockRegistry::new,
				"integrationLockName", () -> properties.getObject().name(), AdapterLockName::new);
	}

	@Bean
	@ConditionalOnBean(DistributedLockRegistry.class)
	AdapterLockName integrationLockName(IntegrationLockProperties properties) {
		return new AdapterLockName(properties.name());
	}

}
