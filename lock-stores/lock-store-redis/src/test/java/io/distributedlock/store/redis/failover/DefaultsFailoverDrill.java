package io.distributedlock.store.redis.failover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisDeployment;
import io.distributedlock.store.redis.server.RedisDeployment.Topology;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Restarts and failovers under load, with default settings. The topologies run
 * concurrently on separate servers, and each prints its figures. {@code lock.test.events}
 * sets the number of events, and {@code lock.test.topologies} selects topologies.
 */
class DefaultsFailoverDrill {

	private static final int EVENTS = Integer.getInteger("lock.test.events", 50);

	@Test
	@Timeout(3600)
	void restartsAndFailoversAdmitNoSecondHolder() throws InterruptedException {
		String selected = System.getProperty("lock.test.topologies", "SINGLE_SERVER,MOVING_ADDRESS,SENTINEL,CLUSTER");
		List<Callable<Void>> drills = Arrays.stream(selected.split(","))
			.map(Topology::valueOf)
			.<Callable<Void>>map((topology) -> () -> run(topology))
			.toList();
		ExecutorService threads = Executors.newCachedThreadPool();
		try {
			List<Future<Void>> results = threads.invokeAll(drills);
			assertThat(results).allSatisfy((result) -> assertThat(result).succeedsWithin(Duration.ZERO));
		}
		finally {
			threads.shutdownNow();
		}
	}

	private static Void run(Topology topology) throws InterruptedException {
		try (RedisDeployment redis = new RedisDeployment(topology, (topology != Topology.SINGLE_SERVER) ? 2 : 0);
				LockEngine lettuce = connect(redis, "lettuce");
				LockEngine jedis = connect(redis, "jedis")) {
			MixedLoad load = new MixedLoad(List.of(lettuce, jedis));
			long began = System.nanoTime();
			int completed = 0;
			try (load) {
				awaitAcquisitions(topology, load);
				List<Event> events = Event.of(topology);
				for (; completed < EVENTS; completed++) {
					Event event = events.get(completed % events.size());
					load.event = "after event " + (completed + 1) + ", " + event;
					// With seven kinds of events, each kind occurs on each shard.
					int shard = completed % 3;
					cause(event, redis, shard);
					awaitAcquisitions(topology, load);
					redis.rejoin(shard);
				}
			}
			finally {
				System.out.printf(
						"%s: %d events in %d s, %s acquisitions, %d second holders, %d tokens that did not rise, "
								+ "%s lost leases, %s errors; longest time without a grant %s ms, on one key %s ms%n",
						topology, completed, Duration.ofNanos(System.nanoTime() - began).toSeconds(), load.acquisitions,
						load.secondHolders.size(), load.fallenTokens.size(), load.losses, load.errors,
						load.longestShardGap, load.longestKeyGap);
			}
			SoftAssertions.assertSoftly((softly) -> {
				softly.assertThat(load.secondHolders).as("second holders on %s", topology).isEmpty();
				softly.assertThat(load.fallenTokens).as("tokens that did not rise on %s", topology).isEmpty();
				softly.assertThat(load.unexpected).as("unexpected exceptions on %s", topology).isEmpty();
			});
		}
		return null;
	}

	private static LockEngine connect(RedisDeployment redis, String client) {
		return LockEngine.builder().store(RedisLockStore.builder(redis.connections(client)).build()).build();
	}

	private static void awaitAcquisitions(Topology topology, MixedLoad load) {
		// Replies from before the event can still be on their way.
		long since = System.nanoTime() + Duration.ofMillis(200).toNanos();
		Awaitility.await("locking on " + topology + " " + load.event)
			.dontCatchUncaughtExceptions()
			.atMost(Duration.ofSeconds(60))
			.until(() -> load.hasAcquiredSince(since));
	}

	/**
	 * The sleeps let the load change the locks while a fault lasts.
	 */
	private static void cause(Event event, RedisDeployment redis, int shard) throws InterruptedException {
		RedisServerProcess primary = redis.shard(shard).get(0);
		List<RedisServerProcess> replicas = new ArrayList<>(redis.shard(shard));
		replicas.remove(primary);
		if (event == Event.RESTART_FROM_OLD_SNAPSHOT) {
			primary.command("SAVE");
		}
		Thread.sleep(1000);
		switch (event) {
			case RESTART, RESTART_FROM_OLD_SNAPSHOT -> redis.restart(primary, event != Event.RESTART);
			case PLANNED_FAILOVER -> redis.promote(replicas.get(0));
			default -> {
				delay(event, redis, replicas);
				redis.crash(primary);
				redis.promote(replicas.get(0));
			}
		}
	}

	private static void delay(Event event, RedisDeployment redis, List<RedisServerProcess> replicas)
			throws InterruptedException {
		if (event == Event.LAGGING_REPLICA_PROMOTED) {
			for (int i = 0; i < 7; i++) {
				redis.resume(replicas.get(0));
				redis.stall(replicas.get(0));
				Thread.sleep(150);
			}
		}
		else if (event != Event.CRASH) {
			((event == Event.ALL_REPLICAS_STALLED) ? replicas : replicas.subList(0, 1)).forEach(redis::stall);
			Thread.sleep(1500);
		}
	}

	private enum Event {

		RESTART, RESTART_FROM_OLD_SNAPSHOT, CRASH, LAGGING_REPLICA_PROMOTED, STALLED_REPLICA_PROMOTED, PLANNED_FAILOVER,
		ALL_REPLICAS_STALLED;

		static List<Event> of(Topology topology) {
			return (topology != Topology.SINGLE_SERVER) ? List.of(values())
					: List.of(RESTART, RESTART_FROM_OLD_SNAPSHOT);
		}

	}

}
