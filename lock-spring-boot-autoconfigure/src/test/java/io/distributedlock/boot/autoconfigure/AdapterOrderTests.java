package io.distributedlock.boot.autoconfigure;

import java.util.Optional;

import io.distributedlock.boot.autoconfigure.cache.CacheLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.integration.IntegrationLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.shedlock.ShedLockAutoConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.integration.support.locks.DefaultLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the adapters in an application in which another starter offers the same beans.
 */
@ExtendWith(OutputCaptureExtension.class)
class AdapterOrderTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(
				AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class,
						DistributedLockAspectAutoConfiguration.class, ShedLockAutoConfiguration.class,
						IntegrationLockAutoConfiguration.class, CacheLockAutoConfiguration.class))
		.withPropertyValues("distributed-lock.store=memory");

	@Test
	void adaptersYieldToALateAutoConfiguration(CapturedOutput output) {
		this.runner.withConfiguration(AutoConfigurations.of(OtherStarter.class)).run((context) -> {
			assertThat(context).getBeanNames(LockProvider.class).containsExactly("otherProvider");
			assertThat(context).getBeanNames(LockRegistry.class).containsExactly("otherRegistry");
			assertThat(output).doesNotContain("uses the lock store");
		});
	}

	@Test
	void activeAdaptersLogTheirStore(CapturedOutput output) {
		this.runner.withPropertyValues("distributed-lock.cache.enabled=true", "distributed-lock.shedlock.name=jobs")
			.run((context) -> assertThat(output).contains(
					"ShedLock's LockProvider uses the lock store 'memory' and the lock name 'jobs'",
					"Spring Integration's LockRegistry uses the lock store 'memory'",
					"Cache locking uses the lock store 'memory'"));
	}

	@AutoConfiguration
	@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE - 1)
	static class OtherStarter {

		@Bean
		@ConditionalOnMissingBean
		LockProvider otherProvider() {
			return (configuration) -> Optional.empty();
		}

		@Bean
		@ConditionalOnMissingBean(LockRegistry.class)
		DefaultLockRegistry otherRegistry() {
			return new DefaultLockRegistry();
		}

	}

}
