package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.recovery.Deployment.Replica;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A replica lags, stalls or is promoted while locks are held (rules R9 and R18).
 */
@Tag("all")
@Execution(ExecutionMode.CONCURRENT)
class PromotionTests {

	@AutoClose
	private final Deployment deployment = new Deployment();

	@BothClients
	@Tag("gate")
	void everyKindOfLeaseSurvivesWhenAnAddressMovesToAStalledReplica(String client) {
		RedisServerProcess primary = this.deployment.server();
		Replica replica = this.deployment.replicaOf(primary, 1);
		TcpProxy address = this.deployment.linkTo(primary);
		LockEngine holder = this.deployment.instance(client, address.port());
		LockEngine rival = this.deployment.instance(client, address.port());
		replica.link().holdTraffic();
		List<Lease> leases = Deployment.holdEachKind(holder);
		replica.replace(primary, address);
		Deployment.assertExcludeUntilReleased(leases, rival);
	}

	@BothClients
	@Tag("gate")
	void detachedLocksAndKeptKeysWaitForAReplicaAndOrdinaryReleasesDoNot(String client) {
		RedisServerProcess primary = this.deployment.server();
		Replica replica = this.deployment.replicaOf(primary, 1);
		TcpProxy address = this.deployment.linkTo(primary);
		LockEngine holder = this.deployment.instance(client, address.port());
		LockEngine rival = this.deployment.instance(client, address.port());
		primary.command("CONFIG", "RESETSTAT");
		Deployment.lockOnce(holder);
		assertThat(waits(primary)).isEqualTo(1);
		holder.detachedLocks().acquire(LockRequest.of("detached", 7));
		holder.acquire(Deployment.request("kept").withMinHold(Duration.ofMinutes(1))).release();
		assertThat(waits(primary)).isEqualTo(4);
		replica.replace(primary, address);
		assertThat(Deployment.acquires(rival, Deployment.request("detached"))).isFalse();
		assertThat(Deployment.acquires(rival, Deployment.request("kept"))).isFalse();
	}

	@BothClients
	@Tag("gate")
	void detachedLocksAndKeptKeysSurviveThePromotionOfAStalledReplica(String client) {
		RedisServerProcess primary = this.deployment.server();
		Replica replica = this.deployment.replicaOf(primary, 1);
		TcpProxy address = this.deployment.linkTo(primary);
		LockEngine holder = this.deployment.instance(client, address.port());
		LockEngine rival = this.deployment.instance(client, address.port());
		LockRequest permit = Deployment.request("permits").withPermits(2);
		LockRequest released = LockRequest.of("released", 7);
		replica.link().holdTraffic();
		holder.detachedLocks().acquire(LockRequest.of("detached", 7));
		holder.detachedLocks().release(released, holder.detachedLocks().acquire(released).token());
		for (LockRequest request : List.of(Deployment.request("kept"), permit, permit)) {
			holder.acquire(request.withMinHold(Duration.ofMinutes(1))).release();
		}
		replica.replace(primary, address);
		assertThat(List.of(Deployment.request("detached"), Deployment.request("kept"), permit))
			.noneMatch((request) -> Deployment.acquires(rival, request));
		assertThat(Deployment.acquires(rival, Deployment.request("released"))).isTrue();
	}

	@BothClients
	void instanceThatHasRenewedADetachedLockRestoresIt(String client) {
		RedisServerProcess primary = this.deployment.server();
		Replica replica = this.deployment.replicaOf(primary, 1);
		TcpProxy address = this.deployment.linkTo(primary);
		LockEngine first = this.deployment.instance(client, primary.port());
		LockEngine second = this.deployment.instance(client, address.port());
		LockRequest request = LockRequest.of("detached", 7);
		replica.link().holdTraffic();
		String token = first.detachedLocks().acquire(request).token();
		assertThat(second.detachedLocks().renew(request, token)).isPresent();
		replica.replace(primary, address);
		assertThat(Deployment.acquires(second, Deployment.request("detached"))).isFalse();
		assertThat(second.detachedLocks().release(request, token)).isTrue();
	}

	@BothClients
	void stalledReplicaIsNotAwaitedUntilItAcknowledgesAgain(String client) {
		RedisServerProcess primary = this.deployment.server();
		Replica replica = this.deployment.replicaOf(primary, 1);
		LockEngine instance = this.deployment.instance(client, primary.port());
		replica.link().holdTraffic();
		assertThat(waitsForTwentyLocks(primary, instance)).isLessThan(10);
		replica.link().resume();
		Deployment.eventually().until(() -> waitsForTwentyLocks(primary, instance) >= 20);
	}

	@BothClients
	void stalledReplicaDoesNotCostALockWithAShortTtl(String client) {
		// An idle Redis checks the timeout of WAIT only once per second with this
		// setting.
		RedisServerProcess primary = this.deployment.server("--hz", "1", "--dynamic-hz", "no");
		Replica replica = this.deployment.replicaOf(primary, 1);
		LockEngine instance = this.deployment.instance(client, primary.port());
		replica.link().holdTraffic();
		assertThat(instance.acquire(Deployment.EXCLUSIVE.withTtl(Duration.ofSeconds(3))).release()).isTrue();
	}

	@BothClients
	void readLocksAndPermitsSurviveASlowMigrationOfTheirSlot(String client) {
		RedisClusterGroup cluster = this.deployment.add(RedisClusterGroup.start());
		LockRequest request = Deployment.request("permits").withPermits(2);
		Lease lease = Deployment.hold(this.deployment.instance(cluster.connections(client)), request);
		List<RedisServerProcess> primaries = cluster.nodes().subList(0, 3);
		RedisServerProcess source = primaries.stream()
			.filter((node) -> !node.command("KEYS", "*:l:permits*").isEmpty())
			.findFirst()
			.orElseThrow();
		RedisServerProcess target = primaries.get((primaries.indexOf(source) + 1) % 3);
		String record = source.command("KEYS", "*:l:permits*");
		String slot = source.command("CLUSTER", "KEYSLOT", record).substring(1);
		target.command("CLUSTER", "SETSLOT", slot, "IMPORTING", RedisClusterGroup.id(source));
		source.command("CLUSTER", "SETSLOT", slot, "MIGRATING", RedisClusterGroup.id(target));
		source.command("MIGRATE", "127.0.0.1", String.valueOf(target.port()), "", "0", "5000", "KEYS", record,
				record.replaceFirst(":l:.*", ":mark"), record.replaceFirst(":l:.*", ":server"));
		Deployment.eventually().during(Duration.ofSeconds(2)).until(lease::isHeld);
		cluster.moveSlot(Integer.parseInt(slot), source, target);
		assertThat(lease.release()).isTrue();
	}

	@BothClients
	void serverReceivesWaitOnlyWhileItHasAReplica(String client) {
		RedisServerProcess primary = this.deployment.server();
		LockEngine instance = this.deployment.instance(client, primary.port());
		assertThat(waitsForTwentyLocks(primary, instance)).isZero();
		Replica replica = this.deployment.replicaOf(primary, 1);
		Deployment.eventually().until(() -> waitsForTwentyLocks(primary, instance) >= 20);
		replica.server().kill();
		Deployment.eventually().until(() -> waitsForTwentyLocks(primary, instance) == 0);
	}

	@BothClients
	void everyKindOfLeaseSurvivesASentinelFailoverToAnEmptyReplica(String client) {
		RedisGroup group = this.deployment.add(RedisGroup.startWithSentinels(1, "--replica-read-only", "no"));
		LockEngine holder = this.deployment.instance(group.behindSentinels(client));
		LockEngine rival = this.deployment.instance(group.behindSentinels(client));
		List<Lease> leases = Deployment.holdEachKind(holder);
		RedisServerProcess primary = group.servers().get(0);
		primary.kill();
		assertThat(group.servers().get(1).command("FLUSHALL")).isEqualTo("+OK");
		group.awaitPrimaryOtherThan(primary);
		Deployment.assertExcludeUntilReleased(leases, rival);
	}

	@BothClients
	@Tag("gate")
	void primaryThatHasLostItsReplicaNeedsAMajorityOfTheSentinels(String client) {
		RedisGroup group = this.deployment.add(RedisGroup.startWithSentinels(1));
		LockEngine instance = this.deployment.instance(group.behindSentinels(client));
		group.servers().get(1).kill();
		group.sentinels().get(0).kill();
		Deployment.lockEventually(instance);
		group.sentinels().get(1).freeze();
		Deployment.eventually()
			.untilAsserted(() -> assertThatExceptionOfType(LockStoreException.class)
				.isThrownBy(() -> Deployment.lockOnce(instance))
				.withMessageContaining("no majority of the Sentinels"));
		group.sentinels().get(1).thaw();
		Deployment.lockEventually(instance);
	}

	@BothClients
	void leasesOnEveryShardSurviveTheFailoverOfOneToAnEmptyReplica(String client) {
		RedisClusterGroup cluster = this.deployment.add(RedisClusterGroup.start());
		LockEngine holder = this.deployment.instance(cluster.connections(client));
		LockEngine rival = this.deployment.instance(cluster.connections(client));
		List<LockRequest> spread = IntStream.range(0, 30).mapToObj((i) -> Deployment.request("spread" + i)).toList();
		List<Lease> leases = new ArrayList<>(Deployment.holdEachKind(holder));
		spread.forEach((request) -> leases.add(Deployment.hold(holder, request)));
		RedisServerProcess replica = cluster.nodes().get(3);
		cluster.nodes().get(0).kill();
		replica.command("CONFIG", "SET", "replica-read-only", "no");
		assertThat(replica.command("FLUSHALL")).isEqualTo("+OK");
		cluster.awaitPromotion(replica);
		assertThat(spread).as("second holders").noneMatch((request) -> Deployment.acquires(rival, request));
		Deployment.assertExcludeUntilReleased(leases, rival);
	}

	@BothClients
	void missingRecordInAClusterIsNoticedBeforeTheNextRenewal(String client) {
		RedisClusterGroup cluster = this.deployment.add(RedisClusterGroup.start());
		LockEngine holder = this.deployment.instance(cluster.connections(client));
		List<Lease> leases = IntStream.range(0, 12)
			.mapToObj((i) -> Deployment.hold(holder, Deployment.request("many" + i).withTtl(Duration.ofMinutes(5))))
			.toList();
		for (int i = 0; i < 5; i++) {
			Lease lease = leases.get(i);
			for (RedisServerProcess node : cluster.nodes().subList(0, 3)) {
				node.command("KEYS", "*:l:" + lease.key().id()).lines().forEach((key) -> node.command("DEL", key));
			}
			Deployment.eventually().atMost(Duration.ofSeconds(4)).until(() -> !lease.isHeld());
		}
		assertThat(leases).filteredOn(Lease::isHeld).hasSize(7);
	}

	private static int waitsForTwentyLocks(RedisServerProcess primary, LockEngine instance) {
		primary.command("CONFIG", "RESETSTAT");
		IntStream.range(0, 20).forEach((i) -> Deployment.lockOnce(instance));
		return waits(primary);
	}

	private static int waits(RedisServerProcess server) {
		return server.command("INFO", "commandstats")
			.lines()
			.filter((line) -> line.startsWith("cmdstat_wait:"))
			.mapToInt((line) -> Integer.parseInt(line.split("[=,]")[1]))
			.sum();
	}

}
