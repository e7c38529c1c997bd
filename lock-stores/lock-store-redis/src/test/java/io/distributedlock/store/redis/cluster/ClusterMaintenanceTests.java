package io.distributedlock.store.redis.cluster;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import io.distributedlock.store.redis.server.RedisClusterMaintenance;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A Cluster is maintained while callers do not wait for locks (rules R16 and R18). Each
 * test has instances with both clients.
 */
@Tag("all")
@Execution(ExecutionMode.CONCURRENT)
class ClusterMaintenanceTests {

	private static final List<String> CLIENTS = List.of("lettuce", "jedis");

	/** Long enough for a pause of the machine, because some calls use all of it. */
	private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(3);

	private final RedisClusterMaintenance operator = new RedisClusterMaintenance();

	private final RedisClusterGroup cluster = this.operator.cluster();

	private final List<RedisServerProcess> nodes = List.copyOf(this.cluster.nodes());

	private final List<LockEngine> engines = new ArrayList<>();

	@AfterEach
	void close() {
		try {
			this.engines.forEach(LockEngine::close);
		}
		finally {
			this.operator.close();
		}
	}

	@Test
	void firstCallAfterAPlannedFailoverAcquiresItsLock() {
		LockKey key = ClusterKeys.keyOf(0, "job");
		List<LockEngine> instances = instancesThatHaveLocked(key);
		this.operator.failOver(this.nodes.get(0), this.nodes.get(3));
		lockOnEach(instances, key);
	}

	@Test
	void firstCallAfterASlotHasMovedToANewNodeAcquiresItsLock() {
		LockKey key = ClusterKeys.keyOf(0, "job");
		List<LockEngine> instances = instancesThatHaveLocked(key);
		this.operator.moveSlot(ClusterKeys.slot(key), this.nodes.get(0), this.operator.addNode());
		lockOnEach(instances, key);
	}

	@Test
	void firstCallAfterItsNodeWasRemovedAcquiresItsLock() {
		LockKey key = ClusterKeys.keyOf(0, "job");
		lockOnEach(afterRemovalOfTheNode(key, false), key);
	}

	@Test
	void firstCallAfterItsNodeWasRemovedAndStoppedAcquiresItsLock() {
		LockKey key = ClusterKeys.keyOf(0, "job");
		lockOnEach(afterRemovalOfTheNode(key, true), key);
	}

	private List<LockEngine> afterRemovalOfTheNode(LockKey key, boolean stop) {
		RedisServerProcess node = this.operator.addNode();
		RedisServerProcess replica = this.operator.addReplica(node);
		this.operator.moveSlot(ClusterKeys.slot(key), this.nodes.get(0), node);
		this.operator.awaitAgreement();
		List<LockEngine> instances = instancesThatHaveLocked(key);
		this.operator.moveSlot(ClusterKeys.slot(key), node, this.nodes.get(1));
		this.operator.awaitAgreement();
		for (RedisServerProcess removed : List.of(replica, node)) {
			this.operator.removeNode(removed);
			if (stop) {
				removed.kill();
			}
		}
		return instances;
	}

	@Test
	void acquisitionThatWaitsForAReplicaContinuesAfterAFailover() {
		RedisServerProcess primary = this.nodes.get(0);
		RedisServerProcess replica = this.nodes.get(3);
		List<LockEngine> instances = instances(StoreFixture.TIMEOUT,
				(store) -> store.replicaTimeout(StoreFixture.TIMEOUT.dividedBy(2)));
		replica.command("CLIENT", "PAUSE", "60000", "WRITE");
		List<CompletableFuture<Boolean>> calls = instances.stream()
			.map((instance) -> CompletableFuture.supplyAsync(
					() -> hold(instance, request(ClusterKeys.keyOf(0, "job" + instances.indexOf(instance)))).release(),
					(call) -> new Thread(call).start()))
			.toList();
		eventually().until(() -> primary.command("INFO", "clients").contains("blocked_clients:2"));
		replica.command("CLUSTER", "FAILOVER", "TAKEOVER");
		replica.command("CLIENT", "UNPAUSE");
		assertThat(calls).allSatisfy((call) -> assertThat(call).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(true));
	}

	@Test
	void instancesStartWhileAShardIsDownAndTheirErrorsNameItsPrimary() {
		RedisServerProcess failed = this.nodes.get(0);
		this.nodes.get(3).kill();
		failed.kill();
		LockKey unavailable = ClusterKeys.keyOf(0, "job");
		List<LockEngine> instances = new ArrayList<>();
		// The probes select their shards at random.
		for (int i = 0; i < 3; i++) {
			instances.addAll(instances(SHORT_TIMEOUT, (store) -> store.waitReplicas(0)));
		}
		instances.addAll(instances(SHORT_TIMEOUT, UnaryOperator.identity()));
		lockOnEach(instances, ClusterKeys.keyOf(1, "job"));
		instances.subList(4, 8)
			.forEach((instance) -> eventually().untilAsserted(() -> assertThatExceptionOfType(LockStoreException.class)
				.isThrownBy(() -> instance.acquire(request(unavailable)))
				.withMessageContaining("127.0.0.1:" + failed.port())
				.withMessageNotContaining("is slow")));
	}

	@Test
	void locksSurviveAFailoverWhileTheirSlotIsHalfMoved() {
		List<LockEngine> instances = instances(StoreFixture.TIMEOUT, UnaryOperator.identity());
		List<LockEngine> rivals = instances(StoreFixture.TIMEOUT, UnaryOperator.identity());
		List<Lease> leases = new ArrayList<>();
		for (int i = 0; i < instances.size(); i++) {
			LockEngine holder = instances.get(i);
			leases.add(halfMove(hold(holder, request(ClusterKeys.keyOf(0, "record" + i))), "*:l:*"));
			leases.add(halfMove(hold(holder, request(ClusterKeys.keyOf(0, "bucket" + i))), "*"));
			LockRequest read = request(ClusterKeys.keyOf(0, "reader" + i)).withMode(LockMode.READ);
			leases.add(halfMove(hold(holder, read), "*:[ho]:*"));
		}
		this.operator.failOver(this.nodes.get(0), this.nodes.get(3));
		for (LockEngine rival : rivals) {
			assertThat(leases).as("second holders")
				.noneMatch((lease) -> rival.tryAcquire(request(lease.key())).isPresent());
		}
		assertThat(leases).allMatch(Lease::isHeld).allMatch(Lease::release);
		leases.forEach((lease) -> lockOnEach(rivals, lease.key()));
	}

	@Test
	void errorNamesTheMigrationAfterAFailoverOfItsTarget() {
		List<LockEngine> instances = Stream
			.concat(instances(SHORT_TIMEOUT, UnaryOperator.identity()).stream(),
					instances(SHORT_TIMEOUT, (store) -> store.waitReplicas(0)).stream())
			.toList();
		LockKey key = ClusterKeys.keyOf(0, "job");
		lockOnEach(instances, key);
		halfMove(key, "*");
		this.operator.failOver(this.nodes.get(1), this.nodes.get(4));
		instances.parallelStream()
			.forEach((instance) -> eventually().untilAsserted(() -> assertThatExceptionOfType(LockStoreException.class)
				.isThrownBy(() -> instance.acquire(request(key)))
				.withMessageContaining("migrating this lock's slot")
				.withMessageNotContaining("spring.data.redis.cluster.nodes")));
	}

	private Lease halfMove(Lease lease, String pattern) {
		halfMove(lease.key(), pattern);
		return lease;
	}

	/** Moves the matching keys of a lock's bucket from the first shard to the second. */
	private void halfMove(LockKey key, String pattern) {
		RedisServerProcess source = this.nodes.get(0);
		int slot = ClusterKeys.slot(key);
		List<String> inSlot = source.command("CLUSTER", "GETKEYSINSLOT", String.valueOf(slot), "100").lines().toList();
		List<String> keys = source.command("KEYS", pattern).lines().filter(inSlot::contains).toList();
		assertThat(keys).isNotEmpty();
		this.operator.moveKeys(slot, source, this.nodes.get(1), keys);
	}

	/** Calls that wait for replicas use other connections than calls that do not. */
	private List<LockEngine> instancesThatHaveLocked(LockKey key) {
		List<LockEngine> instances = new ArrayList<>(instances(StoreFixture.TIMEOUT, UnaryOperator.identity()));
		instances.addAll(instances(StoreFixture.TIMEOUT, (store) -> store.waitReplicas(0)));
		lockOnEach(instances, key);
		return instances;
	}

	private List<LockEngine> instances(Duration timeout, UnaryOperator<RedisLockStore.Builder> settings) {
		List<LockEngine> instances = new ArrayList<>();
		for (String client : CLIENTS) {
			RedisLockStore.Builder store = RedisLockStore.builder(this.cluster.connections(client));
			LockEngine engine = LockEngine.builder()
				.commandTimeout(timeout)
				.store(settings.apply(store.commandTimeout(timeout)).build())
				.build();
			this.engines.add(engine);
			engine.start();
			instances.add(engine);
		}
		return instances;
	}

	private static void lockOnEach(List<LockEngine> instances, LockKey key) {
		assertThat(instances).allSatisfy((instance) -> assertThat(hold(instance, request(key)).release()).isTrue());
	}

	private static Lease hold(LockEngine instance, LockRequest request) {
		return instance.acquire(request.withOwner(LockOwner.create("test")));
	}

	private static LockRequest request(LockKey key) {
		return LockRequest.of(key, LockSettings.NONE).withWaitTime(Duration.ZERO);
	}

	private static ConditionFactory eventually() {
		return Awaitility.await().atMost(Duration.ofSeconds(30)).pollInSameThread().pollDelay(Duration.ZERO);
	}

}
