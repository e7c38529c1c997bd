package io.distributedlock.store.redis.failover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.failover.Workload.Figures;
import io.distributedlock.store.redis.failover.Workload.Running;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Restarts two replicas and then the primary, under load and with the settings of the
 * production checklist. Runs by name only, and logs the figures.
 */
class GroupRestartFailoverDrill {

	private static final Duration DOWNTIME = Duration.ofSeconds(1);

	private final List<Workload> workloads = new ArrayList<>();

	/**
	 * @param failover whether the primary stays down until locking has continued on a
	 * replica
	 */
	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void lockingContinuesWithOneHolderAndWithoutAnOperator(boolean failover) {
		List<Running> instances = new ArrayList<>();
		try (RedisGroup redis = RedisGroup.startWithSentinels(2, "--appendonly", "yes", "--appendfsync", "always",
				"--maxmemory-policy", "noeviction")) {
			try {
				for (String client : List.of("lettuce", "jedis")) {
					Workload workload = new Workload(client, () -> null);
					this.workloads.add(workload);
					for (int i = 0; i < 3; i++) {
						instances.add(workload
							.start(new Contender.Engine(RedisLockStore.builder(redis.behindSentinels(client))
								.prefix("shop:lock:")
								.waitReplicas(1), false, () -> {
								})));
					}
				}
				restartAll(redis, failover);
			}
			finally {
				instances.forEach(Running::close);
			}
		}
		for (Workload workload : this.workloads) {
			Figures figures = workload.figures();
			LoggerFactory.getLogger(getClass())
				.info("Restart {} a failover: {}", failover ? "with" : "without", figures);
			assertThat(List.of(figures.overlaps(), figures.fallenTokens(), figures.losses())).as("%s", figures)
				.containsOnly(0);
		}
	}

	private void restartAll(RedisGroup redis, boolean failover) {
		RedisServerProcess primary = redis.servers().get(0);
		awaitAcquisitions();
		for (RedisServerProcess replica : redis.servers().subList(1, 3)) {
			replica.kill();
			SentinelExperiment.waitUntil(System.nanoTime(), DOWNTIME);
			replica.restart();
			SentinelExperiment.await().until(() -> redis.isHealthy(primary, 2));
			awaitAcquisitions();
		}
		primary.kill();
		if (failover) {
			redis.awaitPrimaryOtherThan(primary);
			awaitAcquisitions();
		}
		primary.restart();
		SentinelExperiment.await().until(() -> redis.isHealthy(redis.primaryOfSentinels(), 2));
		awaitAcquisitions();
	}

	private void awaitAcquisitions() {
		long now = System.nanoTime();
		SentinelExperiment.await()
			.until(() -> this.workloads.stream().allMatch((workload) -> workload.hasAcquiredSince(now)));
	}

}
