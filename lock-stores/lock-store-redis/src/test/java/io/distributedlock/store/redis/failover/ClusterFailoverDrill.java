package io.distributedlock.store.redis.failover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.store.redis.failover.Contender.Variant;
import io.distributedlock.store.redis.failover.Workload.Announcement;
import io.distributedlock.store.redis.failover.Workload.Running;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ten failovers of each kind in one shard of a Cluster, while the former primary stays
 * reachable or returns. The promotion of the replica counts as the announcement. The time
 * limit for a hung primary starts when it resumes. Takes about six minutes, runs by name
 * only, and logs the figures.
 */
class ClusterFailoverDrill {

	private static final Logger logger = LoggerFactory.getLogger(ClusterFailoverDrill.class);

	private static final int ROUNDS = 10;

	private final AtomicReference<Announcement> announcement = new AtomicReference<>();

	private final Map<Variant, Workload> workloads = new EnumMap<>(Variant.class);

	@ParameterizedTest
	@EnumSource
	@Execution(ExecutionMode.CONCURRENT)
	void formerPrimaryGrantsNoLocks(Fault fault) {
		run(fault, ROUNDS);
	}

	void run(Fault fault, int rounds) {
		List<Running> running = new ArrayList<>();
		try (RedisClusterGroup redis = RedisClusterGroup.start()) {
			try {
				for (Variant variant : SentinelFailoverDrill.VERIFIED) {
					Workload workload = new Workload(variant.name(), this.announcement::get);
					this.workloads.put(variant, workload);
					for (int i = 0; i < 2; i++) {
						running.add(workload.start(SentinelExperiment.await()
							.until(() -> variant.connect(redis::connections, true), (connected) -> true)));
					}
				}
				List<RedisServerProcess> shard = List.of(redis.nodes().get(0), redis.nodes().get(3));
				for (int round = 0; round < rounds; round++) {
					failOver(fault, shard.get(round % 2), shard.get((round + 1) % 2));
				}
			}
			finally {
				running.forEach(Running::close);
			}
		}
		this.workloads
			.forEach((variant, workload) -> logger.info("{} x {}, {}: {}", rounds, fault, variant, workload.figures()));
		this.workloads.forEach((variant, workload) -> SentinelExperiment.verify(variant, workload.figures()));
	}

	private void failOver(Fault fault, RedisServerProcess primary, RedisServerProcess replica) {
		awaitAcquisitions();
		this.announcement.set(null);
		switch (fault) {
			case FAILOVER -> replica.command("CLUSTER", "FAILOVER");
			case FORCE, TAKEOVER -> replica.command("CLUSTER", "FAILOVER", fault.name());
			case HUNG_PRIMARY -> primary.freeze();
		}
		try {
			SentinelExperiment.await()
				.pollInterval(Duration.ofMillis(5))
				.until(() -> replica.command("INFO", "replication").contains("role:master"));
			this.announcement.set(new Announcement(replica, System.nanoTime(), fault == Fault.HUNG_PRIMARY));
		}
		finally {
			primary.thaw();
		}
		if (fault == Fault.HUNG_PRIMARY) {
			// Thawing starts a process, which can take half a second on a busy machine.
			this.announcement.set(new Announcement(replica, System.nanoTime(), false));
		}
		RedisGroup.awaitFollowers(replica, 1);
		awaitAcquisitions();
		// The other primaries vote again only after twice the node timeout.
		SentinelExperiment.waitUntil(this.announcement.get().at(), Duration.ofSeconds(5));
	}

	private void awaitAcquisitions() {
		long now = System.nanoTime();
		SentinelExperiment.await()
			.until(() -> this.workloads.values().stream().allMatch((workload) -> workload.hasAcquiredSince(now)));
	}

	enum Fault {

		FAILOVER, FORCE, TAKEOVER, HUNG_PRIMARY

	}

}
