package io.distributedlock.boot.autoconfigure.metrics;

import java.util.List;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.integration.IntegrationLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.integration.support.locks.LockRegistry;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link KnownLockNames}.
 */
class KnownLockNamesTests {

	private final MeterRegistry registry = new SimpleMeterRegistry();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(
				AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class,
						DistributedLockAspectAutoConfiguration.class, LockMetricsAutoConfiguration.class))
		.withPropertyValues("distributed-lock.store=memory", "distributed-lock.locks.configured.ttl=10s")
		.withBean(MeterRegistry.class, () -> this.registry)
		.withBean(Exports.class);

	private List<String> names() {
		return this.registry.find("lock.deadlocks")
			.counters()
			.stream()
			.map((each) -> each.getId().getTag("lock.name"))
			.toList();
	}

	@Test
	void declaredAndConfiguredLocksHaveAllCountersBeforeTheirFirstCall() {
		this.runner.run((context) -> {
			assertThat(names()).containsExactlyInAnyOrder("export", "configured");
			assertThat(this.registry.get("lock.lost").tags("lock.name", "export", "store", "memory").counters())
				.hasSize(5)
				.allMatch((counter) -> counter.count() == 0);
			assertThat(this.registry.get("lock.acquire").tag("lock.name", "export").timers())
				.hasSize(AcquireOutcome.values().length);
		});
	}

	@Test
	void unusedNamesTakeHalfOfTheLimitAndOtherExistsBeforeItIsNeeded() {
		this.runner.withPropertyValues("distributed-lock.metrics.max-names=2").run((context) -> {
			assertThat(names()).containsExactly("export");
			context.getBean(LockTemplate.class).acquire(LockRequest.of("used")).close();
			assertThat(names()).containsExactlyInAnyOrder("export", "used", LockMetrics.OTHER);
		});
	}

	@Test
	void lockRegistryHasMetersInAdvanceOnlyIfItIsInjected() {
		ApplicationContextRunner integration = this.runner
			.withConfiguration(AutoConfigurations.of(IntegrationLockAutoConfiguration.class));
		integration.run((context) -> assertThat(names()).doesNotContain("integration"));
		integration.withBean(RegistryUser.class).run((context) -> assertThat(names()).contains("integration"));
	}

	record RegistryUser(LockRegistry<?> registry) {
	}

	static class Exports {

		@DistributedLock(name = "export")
		public void export() {
		}

	}

}
