package io.distributedlock.store.redis.cluster;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisClusterGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A node of a Cluster that takes connections and says nothing.
 */
@Tag("all")
class SilentNodeTests {

	/** Several times what a client has threads for. */
	private static final int CALLERS = 40;

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void locksOnOtherNodesGoOn(String client) {
		try (RedisClusterGroup cluster = RedisClusterGroup.start();
				StoreFixture jvm = StoreFixture.of(cluster.connections(client))) {
			// Calls for one lock go out together, and would need few threads.
			List<LockKey> silent = IntStream.range(0, CALLERS)
				.mapToObj((i) -> ClusterKeys.keyOf(0, "silent-" + i))
				.toList();
			List<LockKey> others = List.of(ClusterKeys.keyOf(1, "healthy"), ClusterKeys.keyOf(2, "healthy"));
			AttemptId holder = AttemptId.random();
			silent.forEach((key) -> jvm.acquire(key, AttemptId.random()));
			others.forEach((key) -> assertThat(jvm.acquire(key, holder)).isInstanceOf(AcquireReply.Granted.class));
			RedisServerProcess primary = cluster.nodes().get(0);
			RedisServerProcess replica = cluster.nodes().get(3);
			replica.freeze();
			primary.freeze();
			try {
				for (int round = 0; round < 5; round++) {
					List<CompletionStage<AcquireReply>> lost = silent.stream()
						.map((key) -> jvm.store().acquire(StoreFixture.command(key, AttemptId.random(), 1, false)))
						.toList();
					others.forEach((key) -> assertThat(jvm.renew(key, holder)).isEqualTo(RenewReply.RENEWED));
					assertThat(lost).anyMatch((stage) -> !stage.toCompletableFuture().isDone());
				}
			}
			finally {
				primary.thaw();
				replica.thaw();
			}
		}
	}

	/**
	 * The node may be replaced while it hangs, and would then reply as a former primary.
	 * Here its replica hangs too, so the speed of a failover has no influence.
	 */
	@Test
	void lettuceClosesTheConnectionAfterOneCommandTimeout() {
		try (RedisClusterGroup cluster = RedisClusterGroup.start();
				StoreFixture jvm = StoreFixture.withDefaultTimeout(cluster.connections("lettuce"))) {
			jvm.acquireEventually(ClusterKeys.keyOf(0, "connected"));
			cluster.nodes().get(3).freeze();
			cluster.nodes().get(0).freeze();
			CompletionStage<AcquireReply> pending = jvm.store()
				.acquire(new AcquireCommand(ClusterKeys.keyOf(0, "pending"), AttemptId.random(), StoreFixture.TTL, 1,
						false, StoreFixture.TIMEOUT));
			assertThatExceptionOfType(StoreException.class).isThrownBy(() -> StoreFixture.get(pending))
				.withMessageContaining("connection to Redis was lost");
		}
	}

}
