package io.distributedlock.application.oncall;

import java.time.Duration;
import java.util.stream.Collectors;

import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * What the advisor and the health details report about replicas and Sentinels.
 */
@Tag("all")
class RedisDeploymentTests {

	private static final Duration SOON = Duration.ofSeconds(30);

	@Test
	void missingReplicaIsNamedWithoutTheKey() {
		try (RedisGroup redis = RedisGroup.start(1);
				Instance shop = new Instance(redis.servers().get(0).port(), "distributed-lock.redis.wait-replicas=1")) {
			redis.servers().get(1).kill();
			assertThatExceptionOfType(LockStoreException.class)
				.isThrownBy(() -> shop.hold(LockRequest.of("account", "secret").withWaitTime(Duration.ZERO)));
			await().atMost(SOON).untilAsserted(() -> {
				assertThat(shop.findings("STORE_OUT")).contains("Only 0 of 1 Redis replicas")
					.doesNotContain("is running");
				assertThat(shop.get("health/lock").body()).contains("Only 0 of 1 Redis replicas")
					.doesNotContain("secret");
			});
			redis.servers().get(1).restart();
			await().atMost(SOON)
				.untilAsserted(
						() -> assertThat(shop.get("health/lock").body()).contains("UP").doesNotContain("replicas"));
		}
	}

	@Test
	void advisorReportsSentinelsThatDisagreeUntilItsRemedyIsApplied() {
		try (RedisGroup majority = RedisGroup.startWithSentinels(0);
				RedisGroup other = RedisGroup.startWithSentinels(0)) {
			RedisServerProcess lone = other.sentinels().get(0);
			String primary = String.valueOf(majority.servers().get(0).port());
			String nodes = majority.sentinels()
				.stream()
				.map((sentinel) -> ",127.0.0.1:" + sentinel.port())
				.collect(Collectors.joining());
			try (Instance shop = new Instance(majority.servers().get(0).port(),
					"spring.data.redis.sentinel.master=main",
					"spring.data.redis.sentinel.nodes=127.0.0.1:" + lone.port() + nodes)) {
				await().atMost(SOON)
					.untilAsserted(() -> assertThat(shop.findings("SENTINELS_DISAGREE")).contains("critical",
							"locks use 127.0.0.1:" + primary, "SENTINEL REMOVE"));
				lone.command("SENTINEL", "REMOVE", "main");
				lone.command("SENTINEL", "MONITOR", "main", "127.0.0.1", primary, "2");
				await().atMost(SOON).until(() -> shop.findings("SENTINELS_DISAGREE").isEmpty());
			}
		}
	}

}
