package io.distributedlock.application.deployment;

import java.time.Duration;
import java.util.Random;

import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks generated deployments and outages. No two units of work overlap, no tick runs
 * twice, no tick is lost while an instance is healthy, and a shutdown waits only for
 * running work. {@code -Dlock.test.seconds=600} extends the long form.
 */
class DeploymentTests {

	@Test
	@Tag("gate")
	void workRunsOnceDuringEachEvent() throws Exception {
		run(Infrastructure.Store.REDIS, Seeds.fixed(1), Duration.ZERO);
	}

	@ParameterizedTest
	@EnumSource
	@Tag("all")
	void workRunsOnceDuringManyEvents(Infrastructure.Store store) throws Exception {
		run(store, Seeds.fresh(), Duration.ofSeconds(Long.getLong("lock.test.seconds", 55)));
	}

	private static void run(Infrastructure.Store store, long seed, Duration duration) throws Exception {
		Ledger ledger = new Ledger();
		try (Infrastructure infrastructure = new Infrastructure(store);
				Fleet fleet = new Fleet(infrastructure, ledger)) {
			Deployment deployment = new Deployment(new Random(seed), ledger, fleet);
			ledger.verify(seed, () -> deployment.run(duration));
			// Not a logger, because the applications log only errors.
			System.out.println("Deployment on " + store + ": " + deployment);
		}
	}

}
