package io.distributedlock.store.redis.replica;

import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.client.ReplicaCalls;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.lettuce.core.cluster.SlotHash;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for the connections that run scripts and WAIT in a Cluster.
 */
@Tag("all")
class ClusterReplicaTransportTests {

	private static RedisClusterGroup redis;

	@BeforeAll
	static void start() {
		redis = RedisClusterGroup.start();
		// A node that a test freezes must not be replaced.
		redis.nodes().forEach((node) -> node.command("CONFIG", "SET", "cluster-node-timeout", "60000"));
	}

	@AfterAll
	static void stop() {
		redis.close();
	}

	private static String keyOf(int primary, String name) {
		return IntStream.range(0, 10_000)
			.mapToObj((i) -> name + i)
			.filter((key) -> SlotHash.getSlot(key) / 5461 == primary)
			.findFirst()
			.orElseThrow();
	}

	private static void unblockAll(RedisServerProcess primary) {
		WaitingCall.blocked(primary).forEach((id) -> primary.command("CLIENT", "UNBLOCK", id));
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void callsForDifferentSlotsShareAWaitAndDoNotDelayOtherPrimaries(String client) {
		RedisServerProcess primary = redis.nodes().get(0);
		primary.command("CONFIG", "RESETSTAT");
		try (RedisTransport transport = WaitingCall.open(redis.connections(client))) {
			WaitingCall.occupy(transport, primary, keyOf(0, "a"));
			List<WaitingCall> queued = IntStream.range(0, 64)
				.mapToObj((i) -> WaitingCall.send(transport, keyOf(0, i + "-")))
				.toList();
			WaitingCall other = new WaitingCall(1, WaitingCall.LONG).send(transport, LockScript.MARKS, true,
					keyOf(1, "a"));
			assertThat(other.awaitReplicas()).isOne();
			assertThat(queued).noneMatch((call) -> call.reply().isDone());
			WaitingCall.unblockOne(primary);
			queued.forEach(WaitingCall::awaitReplicas);
			unblockAll(primary);
			assertThat(WaitingCall.count(primary, "wait")).isEqualTo(ReplicaCalls.CONNECTIONS + 1);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void primaryThatHangsDoesNotDelayOtherPrimaries(String client) {
		RedisServerProcess primary = redis.nodes().get(0);
		try (RedisTransport transport = WaitingCall.open(redis.connections(client))) {
			primary.freeze();
			try {
				List<WaitingCall> stuck = IntStream.range(0, 40)
					.mapToObj((i) -> WaitingCall.send(transport, keyOf(0, i + "-")))
					.toList();
				assertThat(WaitingCall.send(transport, keyOf(1, "a")).awaitReply()).isEmpty();
				assertThat(stuck).noneMatch((call) -> call.reply().isDone());
			}
			finally {
				primary.thaw();
			}
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void redirectedScriptsDoNotAffectTheRestOfTheirBatch(String client) {
		RedisServerProcess from = redis.nodes().get(2);
		RedisServerProcess to = redis.nodes().get(1);
		String moved = keyOf(2, "moved-" + client);
		String migrating = keyOf(2, "migrating-" + client);
		String staying = keyOf(2, "staying");
		from.command("SET", moved, "1");
		from.command("SET", migrating, "2");
		from.command("SET", staying, "3");
		try (RedisTransport transport = WaitingCall.open(redis.connections(client))) {
			WaitingCall.occupy(transport, from, staying);
			List<WaitingCall> calls = List.of(WaitingCall.send(transport, moved),
					WaitingCall.send(transport, migrating), WaitingCall.send(transport, staying));
			redis.moveSlot(SlotHash.getSlot(moved), from, to);
			String slot = String.valueOf(SlotHash.getSlot(migrating));
			to.command("CLUSTER", "SETSLOT", slot, "IMPORTING", RedisClusterGroup.id(from));
			from.command("CLUSTER", "SETSLOT", slot, "MIGRATING", RedisClusterGroup.id(to));
			assertThat(from.command("MIGRATE", "127.0.0.1", String.valueOf(to.port()), migrating, "0", "5000"))
				.isEqualTo("+OK");
			WaitingCall.unblockOne(from);
			assertThat(calls).map(WaitingCall::awaitReply).containsExactly(List.of("1"), List.of("2"), List.of("3"));
			calls.forEach(WaitingCall::awaitReplicas);
			unblockAll(from);
		}
	}

	@Test
	void jedisRepeatsACallThatFindsAStaleConnection() {
		String key = keyOf(1, "a");
		try (RedisTransport transport = WaitingCall.open(redis.connections("jedis"))) {
			WaitingCall.send(transport, key).awaitReplicas();
			redis.nodes().get(1).command("CLIENT", "KILL", "TYPE", "normal");
			assertThat(WaitingCall.send(transport, key).awaitReply()).isEmpty();
		}
	}

}
