package io.distributedlock.store.redis.recovery;

import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Redis evicts every key that has a ttl while locks are held (rule R19).
 */
@Tag("gate")
@Execution(ExecutionMode.CONCURRENT)
class EvictionTests {

	@AutoClose
	private final Deployment deployment = new Deployment();

	@BothClients
	void everyKindOfLeaseSurvives(String client) {
		RedisServerProcess redis = this.deployment.server("--maxmemory", "1gb", "--maxmemory-policy", "volatile-ttl");
		LockEngine rival = this.deployment.instance(client, redis.port());
		List<Lease> leases = Deployment.holdEachKind(this.deployment.instance(client, redis.port()));
		evictAll(redis);
		Deployment.assertExcludeUntilReleased(leases, rival);
		assertThat(redis.command("KEYS", "*").lines()).containsExactlyInAnyOrder("lock:mark", "lock:server");
	}

	@Test
	void heldLocksGetCopiesWhenTheServerBeginsToEvict() {
		RedisServerProcess redis = this.deployment.server();
		LockEngine rival = this.deployment.instance("lettuce", redis.port());
		List<Lease> leases = Deployment.holdEachKind(this.deployment.instance("lettuce", redis.port()));
		assertThat(redis.command("EXISTS", "lock:copies")).isEqualTo(":0");
		redis.command("CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "volatile-random");
		Deployment.eventually().until(() -> redis.command("HLEN", "lock:copies").equals(":4"));
		evictAll(redis);
		Deployment.assertExcludeUntilReleased(leases, rival);
	}

	@BothClients
	@Tag("long")
	void everyKindOfLeaseSurvivesInACluster(String client) {
		RedisClusterGroup cluster = this.deployment.add(RedisClusterGroup.start());
		List<RedisServerProcess> primaries = cluster.nodes().subList(0, 3);
		primaries
			.forEach((node) -> node.command("CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "volatile-lru"));
		LockEngine rival = this.deployment.instance(cluster.connections(client));
		List<Lease> leases = Deployment.holdEachKind(this.deployment.instance(cluster.connections(client)));
		primaries.forEach(EvictionTests::evictAll);
		Deployment.assertExcludeUntilReleased(leases, rival);
	}

	@Test
	void policyThatEvictsEveryKeyFailsTheStartupUntilTheRemedyIsApplied() {
		RedisServerProcess redis = this.deployment.server("--maxmemory", "1gb", "--maxmemory-policy", "allkeys-lfu");
		assertThatExceptionOfType(StoreException.class)
			.isThrownBy(() -> this.deployment.instance("lettuce", redis.port()))
			.withMessageContaining("has maxmemory-policy allkeys-lfu")
			.withMessageContaining("Set maxmemory-policy to volatile-lfu");
		redis.command("CONFIG", "SET", "maxmemory-policy", "volatile-lfu");
		assertThat(Deployment.acquires(this.deployment.instance("lettuce", redis.port()), Deployment.EXCLUSIVE))
			.isTrue();
	}

	private static void evictAll(RedisServerProcess redis) {
		redis.command("CONFIG", "SET", "maxmemory", "1");
		redis.command("PING");
		redis.command("CONFIG", "SET", "maxmemory", "1gb");
	}

}
