package io.distributedlock.application.deployment;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.spring.leader.LeaderElection;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Checks generated deployments and outages. No two units of work overlap, no tick runs
 * twice, no tick is lost while an instance is healthy, and a shutdown waits only for
 * running work. {@code -Dlock.test.seconds=600} extends the long form.
 */
class DeploymentTests {

	/** Above a pause of the machine, and far below the shutdown timeouts. */
	private static final Duration TOLERANCE = Duration.ofSeconds(5);

	@Test
	@Tag("all")
	void workRunsOnceDuringEachEvent() throws Exception {
		run(Infrastructure.Store.REDIS, Seeds.fixed(1), Duration.ZERO);
	}

	@ParameterizedTest
	@EnumSource
	@Tag("all")
	void workRunsOnceDuringManyEvents(Infrastructure.Store store) throws Exception {
		run(store, Seeds.fresh(), Duration.ofSeconds(Long.getLong("lock.test.seconds", 55)));
	}

	@ParameterizedTest
	@ValueSource(classes = { UnrelatedWork.FrequentJob.class, UnrelatedWork.LongExport.class })
	@Tag("all")
	void shutdownTakesAsLongAsWithoutAnElection(Class<?> unrelatedWork) throws Exception {
		try (Infrastructure infrastructure = new Infrastructure(Infrastructure.Store.REDIS);
				Fleet fleet = new Fleet(infrastructure, new Ledger())) {
			Duration withoutElection = timeShutdown(fleet, List.of(unrelatedWork));
			// The first election has the declaration, and the second has the default.
			for (Class<?> leader : List.of(Leaders.PollingLoop.class, Leaders.UnregisteredContainer.class)) {
				assertThat(timeShutdown(fleet, List.of(unrelatedWork, leader))).as(leader.getSimpleName())
					.isLessThan(withoutElection.plus(TOLERANCE));
			}
		}
	}

	private static Duration timeShutdown(Fleet fleet, List<Class<?>> beans) {
		Instance instance = fleet.create(Instance.Options.SINGLE_THREAD);
		instance.startWith(beans);
		instance.context()
			.getBeanProvider(LeaderElection.class)
			.forEach((election) -> Waits.until("the leadership", election::isLeader));
		List<UnrelatedWork.LongExport> exports = instance.context()
			.getBeanProvider(UnrelatedWork.LongExport.class)
			.stream()
			.toList();
		try {
			exports
				.forEach((export) -> export.begin(instance.context().getBean("exports", ThreadPoolTaskExecutor.class)));
			long start = System.nanoTime();
			CompletableFuture<Void> shutdown = Waits.inBackground(instance::close);
			Waits.until("the shutdown of " + instance.name(), shutdown::isDone);
			shutdown.join();
			return Waits.since(start);
		}
		finally {
			exports.forEach(UnrelatedWork.LongExport::finish);
		}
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
