package io.distributedlock.application.examples;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import io.distributedlock.LockTemplate;
import io.distributedlock.spring.leader.LeaderElection;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.WebApplicationType;
import org.springframework.context.annotation.Bean;
import org.springframework.test.util.TestSocketUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs a {@link LeaderElection} alongside the released recipe in real time, which takes
 * 17 minutes. It requires {@code prometheus} on the PATH, and
 * {@code -Pprometheus -Dtest=LeaderAlertDrill}.
 */
@Timeout(1500)
class LeaderAlertDrill {

	private static final Duration LENGTH = Duration.ofMinutes(15);

	private static final String WAITING = "--distributed-lock.locks.leader.wait-time=3s";

	private final String prometheus = "127.0.0.1:" + TestSocketUtils.findAvailableTcpPort();

	/**
	 * The control pair has no threshold, and shows that the drill detects alerts.
	 */
	@Test
	@Example(page = Page.RELEASED_RECIPES, section = "Leader election",
			classes = { "LeaderElection", "JobConsumer", "LeaderHealthIndicator" })
	void healthyLeaderCausesNoAlertAndNoAdvice(ExampleProject project, @TempDir Path directory) throws IOException {
		Pair recipe = startPair(project, "recipe");
		Pair waiting = startPair(project, "waiting", WAITING);
		Pair control = startPair(project, "control", WAITING,
				"--distributed-lock.locks.leader.leak-detection-threshold=0s");
		Process process = startPrometheus(directory, recipe, waiting, control);
		try {
			await().ignoreExceptions().until(() -> labels("lock_held{lock_name='leader'}", "instance").size() == 6);
			await().during(LENGTH)
				.atMost(LENGTH.plusMinutes(1))
				.pollInterval(Duration.ofSeconds(10))
				.untilAsserted(() -> List.of(recipe, waiting).forEach(this::assertHealthy));
			assertThat(labels("lock_held_longest_seconds > " + LENGTH.toSeconds(), "job")).contains("recipe");
			assertThat(firedAlerts(control)).containsExactlyInAnyOrder("LockHolderHangs", "LockStarving");
			assertThat(advice(control.leader())).contains("HOLDER_HANGS");
			assertThat(advice(control.follower())).contains("NOBODY_SERVED");
		}
		finally {
			process.destroyForcibly().onExit().join();
		}
	}

	@Test
	@Example(page = Page.RELEASED_RECIPES, section = "Leader election",
			classes = { "LeaderElection", "JobConsumer", "LeaderHealthIndicator" })
	void leaderStopsDuringOutageAndResumesAfterIt(ExampleProject project) {
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			ExampleInstance leader = project.start(WebApplicationType.SERVLET,
					"--spring.data.redis.port=" + redis.port());
			await().until(() -> isConsuming(leader));
			redis.kill();
			await().atMost(Duration.ofSeconds(28)).until(() -> !isConsuming(leader));
			Map<String, Object> details = leader.read("/actuator/health/leader", "$.details");
			assertThat(details).containsEntry("leader", "unknown");
			redis.restart();
			await().until(() -> isConsuming(leader));
		}
	}

	private void assertHealthy(Pair pair) {
		assertThat(isConsuming(pair.leader())).isTrue();
		assertThat(isConsuming(pair.follower())).isFalse();
		assertThat(firedAlerts(pair)).isEmpty();
		assertThat(advice(pair.leader())).isEmpty();
		assertThat(advice(pair.follower())).isEmpty();
	}

	private static Pair startPair(ExampleProject project, String job, String... overrides) {
		String[] arguments = Stream
			.concat(Stream.of(overrides),
					Stream.of("--distributed-lock.redis.prefix=" + job + ":",
							"--management.endpoints.web.exposure.include=health,locks,prometheus"))
			.toArray(String[]::new);
		ExampleInstance leader = project.start(WebApplicationType.SERVLET, List.of(Election.class), arguments);
		await().until(() -> isConsuming(leader));
		return new Pair(job, leader, project.start(WebApplicationType.SERVLET, List.of(Election.class), arguments));
	}

	private Process startPrometheus(Path directory, Pair... pairs) throws IOException {
		StringBuilder configuration = new StringBuilder("""
				global: { scrape_interval: 15s, evaluation_interval: 15s }
				rule_files: [ '%s' ]
				scrape_configs:
				""".formatted(Page.REPOSITORY.resolve("docs/dashboards/prometheus-rules.yml").toRealPath()));
		for (Pair pair : pairs) {
			configuration.append("""
					- job_name: %s
					  metrics_path: /actuator/prometheus
					  static_configs: [ { targets: [ '%s', '%s' ] } ]
					""".formatted(pair.job(), pair.leader().address(), pair.follower().address()));
		}
		Files.writeString(directory.resolve("prometheus.yml"), configuration);
		return new ProcessBuilder("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data",
				"--web.listen-address=" + this.prometheus)
			.directory(directory.toFile())
			.redirectErrorStream(true)
			.redirectOutput(directory.resolve("log").toFile())
			.start();
	}

	private List<String> firedAlerts(Pair pair) {
		return labels("max_over_time(ALERTS{alertstate='firing',job='" + pair.job() + "'}[1h])", "alertname");
	}

	private List<String> labels(String query, String label) {
		String path = "/api/v1/query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8);
		return ExampleInstance.read(URI.create("http://" + this.prometheus + path), "$.data.result[*].metric." + label);
	}

	/**
	 * Returns the findings about the lock, but not those about the test's Redis server.
	 */
	private static List<String> advice(ExampleInstance instance) {
		return instance.read("/actuator/locks/advice", "$.findings[?(@.subject != 'redis')].rule");
	}

	private static boolean isConsuming(ExampleInstance instance) {
		return (Boolean) instance.call("JobConsumer", "isRunning");
	}

	private static ConditionFactory await() {
		return Awaitility.await().atMost(Duration.ofMinutes(2));
	}

	static class Election {

		@Bean
		LeaderElection election(LockTemplate locks) {
			return new LeaderElection(locks, "elected", (token) -> {
			}, () -> {
			});
		}

	}

	private record Pair(String job, ExampleInstance leader, ExampleInstance follower) {
	}

}
