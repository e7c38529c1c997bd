package io.distributedlock.boot.autoconfigure.advisor;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.endpoint.LockAdvisorAutoConfiguration;
import io.distributedlock.boot.autoconfigure.incident.LockIncidentAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.LockStore;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests which requirements the in-memory store meets, according to the lock advisor.
 */
@Tag("all")
class InMemoryNeedsTests {

	@ParameterizedTest
	@CsvSource({ "memory, critical=true, 0", "memory, survive=restart, 1", "shared, critical=true, 1" })
	void criticalLockMayBeInMemoryOnlyIfThatIsTheDefaultStore(String defaultStore, String need, int findings) {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
					DistributedLockAutoConfiguration.class, LockIncidentAutoConfiguration.class,
					LockAdvisorAutoConfiguration.class))
			.withBean("shared", LockStore.class, InMemoryNeedsTests::sharedStore)
			.withPropertyValues("management.endpoints.web.exposure.include=locks",
					"distributed-lock.memory.enabled=true", "distributed-lock.store=" + defaultStore,
					"distributed-lock.locks.room.store=memory", "distributed-lock.locks.room.needs." + need)
			.run((context) -> {
				LockEngine locks = context.getBean(LockEngine.class);
				locks.executeWithoutResult(LockRequest.of("room", 1), Lease::assertHeld);
				assertThat(context.getBean(LockAdvisor.class).advise(locks).found()).extracting(Finding::rule)
					.filteredOn(Rule.NEED_NOT_MET::equals)
					.hasSize(findings);
			});
	}

	private static LockStore sharedStore() {
		return FaultyLockStore.around(InMemoryLockServer.builder().storeName("shared").build().connect("other"))
			.store();
	}

}
