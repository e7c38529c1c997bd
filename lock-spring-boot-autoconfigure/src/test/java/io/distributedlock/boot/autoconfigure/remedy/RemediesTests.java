package io.distributedlock.boot.autoconfigure.remedy;

import java.time.Duration;
import java.util.function.Consumer;

import io.distributedlock.LockInspector;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.shedlock.ShedLockAutoConfiguration;
import io.distributedlock.hook.Internals;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link Remedies}.
 */
class RemediesTests {

	private static final Duration MINUTE = Duration.ofMinutes(1);

	private void withRemedies(LockRequest request, Consumer<Remedies.OfLock> assertions) {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
					DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class,
					ShedLockAutoConfiguration.class))
			.withPropertyValues("distributed-lock.store=memory", "distributed-lock.locks.report.renew=false",
					"distributed-lock.locks.report.adaptive-ttl.enabled=true")
			.withBean(Exports.class)
			.run((context) -> {
				String name = request.key().name();
				context.getBean(LockTemplate.class).check(request);
				assertions.accept(new Remedies(context.getBean(DistributedLockProperties.class), context).of(name,
						context.getBean(LockInspector.class).settingsInForce().get(name)));
			});
	}

	@Test
	void propertyOverridesAnAnnotation() {
		withRemedies(Internals.ACCESS.asDeclared(LockRequest.of("export").withTtl(Duration.ofSeconds(5))),
				(lock) -> assertThat(lock.ttl(MINUTE)).isEqualTo("Set distributed-lock.locks.export.ttl=60s."));
	}

	@Test
	void requestOverridesTheProperty() {
		withRemedies(LockRequest.of("stock").withWaitTime(Duration.ofMillis(50)), (lock) -> {
			assertThat(lock.waitTime(Duration.ofMillis(900))).contains("withWaitTime(Duration.ofMillis(900))")
				.doesNotContain("distributed-lock.");
			assertThat(lock.ttl(MINUTE)).contains("stock.ttl=60s", "withTtl(Duration.ofSeconds(60))");
		});
	}

	@Test
	void adaptiveTtlOverridesTheTtlAndExcludesRenewal() {
		withRemedies(LockRequest.of("report"), (lock) -> {
			assertThat(lock.ttl(MINUTE)).contains("report.adaptive-ttl.min=60s");
			assertThat(lock.renew()).contains("remove distributed-lock.locks.report.adaptive-ttl");
		});
	}

	@Test
	void shedLockOverridesTheProperties() {
		withRemedies(LockRequest.of("shedlock", "job").withRenew(false),
				(lock) -> assertThat(lock.ttl(MINUTE) + lock.renew()).contains("lockAtMostFor")
					.doesNotContain("distributed-lock."));
	}

	static class Exports {

		@DistributedLock(name = "export", ttl = "5s")
		public void export() {
		}

	}

}
