package io.distributedlock.boot.autoconfigure.topology;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.health.LockHealthContributorAutoConfiguration;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisReactiveAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.health.DataRedisHealthContributorAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.health.DataRedisReactiveHealthContributorAutoConfiguration;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.ReactiveHealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The Redis user from {@code docs/reference/stores/redis.md} is sufficient for locks and
 * for the health indicators, including the one that Spring Boot provides for Redis.
 */
@Tag("all")
class DocumentedRedisUserTests {

	private static final String USER = "reset ";

	private static final String WAIT_REPLICAS = "+wait";

	private static final String CLUSTER = "+cluster|";

	@ParameterizedTest
	@EnumSource
	void locksWorkAndHealthIsUp(RedisTopology topology) throws IOException {
		try (RedisTopology.Servers servers = topology.start()) {
			permit(servers, USER);
			if (topology == RedisTopology.CLUSTER) {
				permit(servers, CLUSTER);
			}
			RedisTopology.CLIENTS.forEach((client) -> verify(topology, servers, application(servers, client)));
			if (topology != RedisTopology.REDLOCK) {
				permit(servers, WAIT_REPLICAS);
				RedisTopology.CLIENTS.forEach((client) -> verify(topology, servers,
						application(servers, client).withPropertyValues("distributed-lock.redis.wait-replicas=1")));
			}
		}
	}

	private static void permit(RedisTopology.Servers servers, String firstRule) throws IOException {
		List<String> lines = Files.readAllLines(Path.of("../docs/reference/stores/redis.md"))
			.stream()
			.filter((line) -> line.startsWith("ACL SETUSER locks " + firstRule))
			.map((line) -> line.replace("<prefix>", "lock:"))
			.toList();
		assertThat(lines).hasSize(1);
		servers.nodes().forEach((node) -> assertThat(node.command(lines.get(0).split(" "))).isEqualTo("+OK"));
	}

	private static ApplicationContextRunner application(RedisTopology.Servers servers, String client) {
		return servers.application(client)
			.withConfiguration(AutoConfigurations.of(DataRedisReactiveAutoConfiguration.class,
					DataRedisHealthContributorAutoConfiguration.class,
					DataRedisReactiveHealthContributorAutoConfiguration.class,
					LockHealthContributorAutoConfiguration.class))
			.withPropertyValues("spring.data.redis.username=locks", "spring.data.redis.password=secret",
					"distributed-lock.redlock.username=locks", "distributed-lock.redlock.password=secret");
	}

	private static void verify(RedisTopology topology, RedisTopology.Servers servers,
			ApplicationContextRunner application) {
		application.run((first) -> application.run((second) -> {
			Applications.useLocks(first, second);
			assertThat(servers.nodes()).anyMatch((node) -> node.command("CLIENT", "LIST").contains("user=locks"));
			assertThat(health(first, "lockHealthIndicator").getStatus()).isEqualTo(Status.UP);
			if (topology == RedisTopology.REDLOCK) {
				verifyRestoration(first.getBean(LockTemplate.class), servers.nodes());
			}
			else {
				Health redis = health(first, "redisHealthContributor");
				assertThat(redis.getStatus()).as(redis.toString()).isEqualTo(Status.UP);
			}
		}));
	}

	private static Health health(ApplicationContext context, String name) {
		Object indicator = context.getBean(name);
		return (indicator instanceof ReactiveHealthIndicator reactive) ? reactive.health().block()
				: ((HealthIndicator) indicator).health();
	}

	private static void verifyRestoration(LockTemplate locks, List<RedisServerProcess> nodes) {
		try (Lease lease = locks.acquire(LockRequest.of("restored").withTtl(Duration.ofSeconds(4)))) {
			String key = "lock:l:" + lease.key().id();
			await().until(() -> nodes.stream().map((node) -> node.command("GET", key)).distinct().count() == 1);
			String record = nodes.get(0).command("GET", key);
			nodes.get(0).command("DEL", key);
			await().until(() -> nodes.get(0).command("GET", key).equals(record));
		}
	}

}
