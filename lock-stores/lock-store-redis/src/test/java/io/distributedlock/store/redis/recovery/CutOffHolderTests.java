package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.hook.EngineLease;
import io.distributedlock.store.redis.RedlockLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import org.springframework.data.redis.connection.ClusterSlotHashUtil;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A holder that has missed a restart or failover cannot commit (rule R20).
 */
@Tag("all")
@Execution(ExecutionMode.CONCURRENT)
class CutOffHolderTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	@AutoClose
	private final Deployment deployment = new Deployment();

	@BothClients
	@Tag("gate")
	void holderThatMissesARestartIsNotConfirmed(String client) {
		RedisServerProcess redis = this.deployment.server();
		TcpProxy link = this.deployment.linkTo(redis);
		List<Lease> leases = Deployment.holdEachKind(this.deployment.instance(client, link.port()));
		LockEngine rival = this.deployment.instance(client, redis.port());
		link.refuseConnections();
		redis.kill();
		redis.restart();
		assertLostOnceTheRivalHasTheLock(leases, rival, link::restore);
	}

	@BothClients
	@Tag("gate")
	void holderIsConfirmedAfterAnOutageWithoutARestart(String client) {
		TcpProxy link = this.deployment.linkTo(this.deployment.server());
		List<Lease> leases = Deployment.holdEachKind(this.deployment.instance(client, link.port()));
		link.refuseConnections();
		Deployment.eventually().until(() -> leases.stream().allMatch(CutOffHolderTests::needsConfirmation));
		CompletableFuture<?> confirmation = confirm(leases);
		assertThat(confirmation).isNotDone();
		link.restore();
		assertThat(confirmation).succeedsWithin(TIMEOUT);
		assertThat(leases).allMatch(Lease::release);
	}

	@BothClients
	@Tag("timing")
	void healthyHolderOfManyLocksNeverNeedsToAsk(String client) {
		LockEngine holder = this.deployment.instance(client, this.deployment.server().port());
		List<Lease> leases = holdMany(holder);
		Deployment.eventually()
			.during(Duration.ofSeconds(3))
			.atMost(Duration.ofSeconds(4))
			.until(() -> leases.stream().noneMatch(CutOffHolderTests::needsConfirmation));
	}

	@BothClients
	void manyLocksInAClusterAreConfirmedTogether(String client) {
		RedisClusterGroup cluster = this.deployment.add(RedisClusterGroup.start());
		List<Lease> leases = holdMany(this.deployment.instance(cluster.connections(client)));
		Deployment.eventually().until(() -> needsConfirmation(leases.getLast()));
		Deployment.eventually().until(() -> {
			confirm(leases).join();
			return leases.stream().noneMatch(CutOffHolderTests::needsConfirmation);
		});
		assertThat(leases).allMatch(Lease::isHeld);
	}

	@BothClients
	void lockWhoseSlotHasMovedToAnUnreachableNodeIsNotConfirmedByItsFormerNode(String client) {
		RedisClusterGroup cluster = this.deployment.add(RedisClusterGroup.start());
		LockEngine holder = this.deployment.instance(cluster.connections(client));
		List<Lease> others = holdMany(holder);
		Lease lease = Deployment.hold(holder, Deployment.EXCLUSIVE.withTtl(Duration.ofHours(1)));
		List<RedisServerProcess> primaries = cluster.nodes().subList(0, 3);
		RedisServerProcess from = primaries.stream().filter((node) -> !exclusiveKey(node).isEmpty()).findFirst().get();
		RedisServerProcess to = primaries.get((primaries.indexOf(from) + 1) % 3);
		cluster.moveSlot(ClusterSlotHashUtil.calculateSlot(exclusiveKey(from)), from, to);
		cluster.nodes().get(primaries.indexOf(to) + 3).kill();
		to.freeze();
		confirm(others);
		Deployment.eventually().until(() -> needsConfirmation(lease));
		Deployment.eventually().during(Duration.ofSeconds(2)).until(() -> needsConfirmation(lease));
		to.thaw();
		assertThat(confirm(List.of(lease))).succeedsWithin(TIMEOUT);
		assertThat(lease.isHeld()).isTrue();
	}

	private static String exclusiveKey(RedisServerProcess node) {
		return node.command("KEYS", "*:l:exclusive*");
	}

	@BothClients
	void withoutSentinelsOnlyAPrimaryWhoseReplicaAcknowledgesConfirms(String client) {
		RedisGroup group = this.deployment.add(RedisGroup.startWithSentinels(1));
		List<Lease> leases = Deployment.holdEachKind(this.deployment.instance(group.behindSentinels(client)));
		group.sentinels().forEach(RedisServerProcess::freeze);
		Deployment.eventually().until(() -> leases.stream().allMatch(CutOffHolderTests::needsConfirmation));
		assertThat(confirm(leases)).succeedsWithin(Duration.ofSeconds(4));
		group.servers().get(1).freeze();
		Deployment.eventually().until(() -> leases.stream().allMatch(CutOffHolderTests::needsConfirmation));
		CompletableFuture<?> confirmation = confirm(leases.subList(0, 1));
		Deployment.eventually().during(Duration.ofSeconds(2)).until(() -> !confirmation.isDone());
		group.sentinels().forEach(RedisServerProcess::thaw);
		assertThat(confirmation).succeedsWithin(TIMEOUT);
		assertThat(leases).allMatch(Lease::isHeld);
	}

	@Test
	@Tag("gate")
	void redlockNeedsTheConfirmationOfAMajority() {
		List<RedisServerProcess> servers = Stream.generate(this.deployment::server).limit(3).toList();
		List<TcpProxy> links = servers.stream().map(this.deployment::linkTo).toList();
		LockEngine rival = redlock(servers.stream().map(RedisServerProcess::port));
		Lease lease = Deployment.hold(redlock(links.stream().map(TcpProxy::port)), Deployment.EXCLUSIVE);
		Deployment.eventually()
			.until(() -> servers.stream().noneMatch((server) -> server.command("KEYS", "*exclusive*").isEmpty()));
		links.getFirst().refuseConnections();
		Deployment.eventually().during(Duration.ofSeconds(2)).until(() -> !needsConfirmation(lease));
		links.get(1).refuseConnections();
		for (RedisServerProcess server : servers.subList(0, 2)) {
			server.kill();
			server.restart();
		}
		assertLostOnceTheRivalHasTheLock(List.of(lease), rival, () -> links.forEach(TcpProxy::restore));
	}

	private LockEngine redlock(Stream<Integer> ports) {
		RedlockLockStore store = this.deployment
			.add(RedlockLockStore.builder(ports.map(StoreFixture::lettuceFactory).toList())
				.nodeTimeout(Duration.ofSeconds(1))
				.build());
		LockEngine engine = this.deployment.add(LockEngine.builder().store(store).build());
		engine.start();
		Deployment.lockEventually(engine);
		return engine;
	}

	private static void assertLostOnceTheRivalHasTheLock(List<Lease> leases, LockEngine rival, Runnable reconnect) {
		Deployment.eventually().until(() -> Deployment.acquires(rival, Deployment.EXCLUSIVE));
		assertThat(leases).allMatch(Lease::isHeld).allMatch(CutOffHolderTests::needsConfirmation);
		CompletableFuture<?> confirmation = confirm(leases);
		assertThat(confirmation).isNotDone();
		reconnect.run();
		assertThat(confirmation).succeedsWithin(TIMEOUT);
		assertThat(leases).noneMatch(Lease::isHeld);
	}

	private static List<Lease> holdMany(LockEngine holder) {
		List<LockRequest> requests = IntStream.range(0, 10_000)
			.mapToObj((i) -> LockRequest.of("order", i).withTtl(Duration.ofHours(1)))
			.toList();
		return holder.acquireAll(requests).leases();
	}

	private static boolean needsConfirmation(Lease lease) {
		return ((EngineLease) lease).needsConfirmation();
	}

	private static CompletableFuture<?> confirm(List<Lease> leases) {
		return CompletableFuture.allOf(
				leases.stream().map((lease) -> ((EngineLease) lease).confirm()).toArray(CompletableFuture<?>[]::new));
	}

}
