package io.distributedlock.boot3;

import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.boot3.autoconfigure.IntegrationLockAutoConfiguration;
import io.distributedlock.spring.integration6.DistributedLockRegistry;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the registry in an application in which another starter offers one.
 */
class AdapterOrderTests {

	@Test
	void registryYieldsToALateAutoConfiguration() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(IntegrationLockAutoConfiguration.class, OtherStarter.class))
			.run((context) -> assertThat(context).getBeanNames(LockRegistry.class).containsExactly("otherRegistry"));
	}

	@Test
	void registryReplacesALocalDefault() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
					DistributedLockAutoConfiguration.class, IntegrationLockAutoConfiguration.class, OtherStarter.class))
			.withPropertyValues("distributed-lock.store=memory")
			.run((context) -> assertThat(context).getBean(LockRegistry.class)
				.isInstanceOf(DistributedLockRegistry.class));
	}

	@AutoConfiguration
	@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE - 1)
	static class OtherStarter {

		@Bean
		@ConditionalOnMissingBean
		LockRegistry otherRegistry() {
			return new DefaultLockRegistry();
		}

	}

}
