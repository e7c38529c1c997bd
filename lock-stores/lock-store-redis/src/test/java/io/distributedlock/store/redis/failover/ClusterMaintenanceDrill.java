package io.distributedlock.store.redis.failover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.server.RedisClusterMaintenance;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.lettuce.core.cluster.SlotHash;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Scales a Cluster out, reshards it, fails over and scales it in. Instances with both
 * clients have default settings, and their callers do not wait. {@code lock.test.rounds}
 * sets the number of rounds.
 */
class ClusterMaintenanceDrill {

	private static final int ROUNDS = Integer.getInteger("lock.test.rounds", 3);

	private static final KeyLayout LAYOUT = new KeyLayout("lock:", true);

	private static final int SHARDS = 3;

	private static final int SLOTS_OF_EACH = 5461;

	@AutoClose
	private final RedisClusterMaintenance operator = new RedisClusterMaintenance();

	private final List<RedisServerProcess> primaries = new ArrayList<>(
			this.operator.cluster().nodes().subList(0, SHARDS));

	private final List<RedisServerProcess> replicas = new ArrayList<>(
			this.operator.cluster().nodes().subList(SHARDS, 2 * SHARDS));

	@Test
	@Timeout(1800)
	void noCallFailsAndNoLockIsLost() {
		try (LockEngine lettuce = connect("lettuce"); LockEngine jedis = connect("jedis")) {
			ImpatientLoad load = new ImpatientLoad(lettuce, jedis);
			long began = System.nanoTime();
			try (load) {
				for (int round = 0; round < ROUNDS; round++) {
					maintain(round % SHARDS, load);
				}
			}
			finally {
				System.out.printf(
						"%d rounds in %d s: %s calls, %d failed calls, %d lost locks, %d second holders;"
								+ " longest call %s ms%n",
						ROUNDS, Duration.ofNanos(System.nanoTime() - began).toSeconds(), load.calls,
						load.failures.size(), load.losses.size(), load.secondHolders.size(), load.longestCall);
			}
			SoftAssertions.assertSoftly((softly) -> {
				softly.assertThat(load.failures).as("failed calls").isEmpty();
				softly.assertThat(load.losses).as("lost locks").isEmpty();
				softly.assertThat(load.secondHolders).as("second holders").isEmpty();
			});
		}
	}

	private LockEngine connect(String client) {
		return LockEngine.builder()
			.store(RedisLockStore.builder(this.operator.cluster().connections(client)).build())
			.build();
	}

	/** Afterwards, each slot is on its original shard again. */
	private void maintain(int shard, ImpatientLoad load) {
		List<Integer> slots = slotsWithLocks(shard);
		List<Integer> half = slots.subList(0, slots.size() / 2);
		int neighbor = (shard + 1) % SHARDS;

		begin("scale out", load);
		RedisServerProcess added = this.operator.addNode();
		RedisServerProcess addedReplica = this.operator.addReplica(added);
		move(slots, this.primaries.get(shard), added);

		begin("reshard", load);
		move(half, added, this.primaries.get(neighbor));

		begin("planned failover", load);
		this.operator.failOver(added, addedReplica);
		this.operator.failOver(this.primaries.get(neighbor), this.replicas.get(neighbor));
		this.primaries.set(neighbor, this.replicas.set(neighbor, this.primaries.get(neighbor)));
		this.operator.awaitAgreement();

		begin("scale in", load);
		move(half, this.primaries.get(neighbor), this.primaries.get(shard));
		move(slots.subList(half.size(), slots.size()), addedReplica, this.primaries.get(shard));
		for (RedisServerProcess node : List.of(added, addedReplica)) {
			this.operator.removeNode(node);
			node.kill();
		}
		begin("after the scale in", load);
	}

	private static List<Integer> slotsWithLocks(int shard) {
		return IntStream.range(0, LAYOUT.buckets())
			.map((bucket) -> SlotHash.getSlot(LAYOUT.mark(bucket)))
			.filter((slot) -> slot / SLOTS_OF_EACH == shard)
			.distinct()
			.boxed()
			.toList();
	}

	private void move(List<Integer> slots, RedisServerProcess source, RedisServerProcess target) {
		slots.forEach((slot) -> this.operator.moveSlot(slot, source, target));
		this.operator.awaitAgreement();
	}

	private static void begin(String step, ImpatientLoad load) {
		load.step = step;
		long calls = load.calls.get();
		Awaitility.await("calls before " + step)
			.dontCatchUncaughtExceptions()
			.atMost(Duration.ofSeconds(60))
			.until(() -> load.calls.get() > calls + 500);
	}

}
