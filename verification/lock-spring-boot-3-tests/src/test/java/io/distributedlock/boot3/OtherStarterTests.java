package io.distributedlock.boot3;

import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.boot3.autoconfigure.IntegrationLockAutoConfiguration;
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
class OtherStarterTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, IntegrationLockAutoConfiguration.class, OtherStarter.class))
		.withPropertyValues("distributed-lock.store=memory");

	@Test
	void secondRegistryFailsStartup() {
		this.runner.run((context) -> assertThat(context).getFailure()
			.hasMessageContainingAll("OtherStarter#otherRegistry", "distributed-lock.integration.enabled=false"));
	}

	@Test
	void disabledAdapterLeavesTheOtherRegistry() {
		this.runner.withPropertyValues("distributed-lock.integration.enabled=false")
			.run((context) -> assertThat(context).getBeanNames(LockRegistry.class).containsExactly("otherRegistry"));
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
