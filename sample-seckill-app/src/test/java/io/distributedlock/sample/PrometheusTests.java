package io.distributedlock.sample;

import java.io.File;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.util.TestSocketUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * A real Prometheus scrapes the sample, and has an answer to each query of the dashboard.
 */
@Tag("all")
@SeckillTest
class PrometheusTests {

	private static final Path DASHBOARDS = Path.of("..", "docs", "dashboards").toAbsolutePath();

	private final HttpClient http = HttpClient.newHttpClient();

	@Test
	void everyQueryOfTheDashboardHasFiguresOfTenNamesAtMost(@LocalServerPort int shop, @Autowired LockTemplate locks,
			@TempDir Path directory) throws Exception {
		assumeTrue(
				Stream.of(System.getenv("PATH").split(File.pathSeparator))
					.anyMatch((folder) -> Files.isExecutable(Path.of(folder, "prometheus"))),
				"prometheus is not on the PATH (Debian: apt-get install prometheus)");
		List<String> queries = new ArrayList<>(
				JsonMapper.shared().readTree(DASHBOARDS.resolve("grafana.json")).findValuesAsString("expr"));
		assertThat(queries).hasSizeGreaterThan(10);
		queries.addAll(List.of("max(lock_name:lock_use:rate5m)", "max(lock_name:lock_demand:rate5m)"));
		int port = TestSocketUtils.findAvailableTcpPort();
		Process prometheus = start(directory, port, shop);
		try {
			Awaitility.await()
				.atMost(Duration.ofMinutes(1))
				.pollInterval(Duration.ofSeconds(1))
				.ignoreException(ConnectException.class)
				.untilAsserted(() -> {
					IntStream.range(0, 15).forEach((i) -> contend(locks, "name-" + i));
					for (String query : queries) {
						assertThat(seriesOf(port, query)).as(query)
							.hasSizeBetween(1, 10)
							.anyMatch((series) -> series.get("values").toString().matches(".*\"[0-9].*"));
					}
				});
		}
		finally {
			prometheus.destroyForcibly().waitFor();
		}
	}

	private static void contend(LockTemplate locks, String name) {
		LockRequest request = LockRequest.of(name).withWaitTime(Duration.ZERO);
		locks.executeWithoutResult(request, (lease) -> locks.tryAcquire(request.withOwner(LockOwner.create("other"))));
	}

	private static Process start(Path directory, int port, int shop) throws IOException {
		Files.writeString(directory.resolve("prometheus.yml"),
				"""
						global: { scrape_interval: 1s, evaluation_interval: 1s }
						rule_files: [ '%s' ]
						scrape_configs:
						  - { job_name: shop, metrics_path: /actuator/prometheus, static_configs: [ { targets: [ '127.0.0.1:%d' ] } ] }
						"""
					.formatted(DASHBOARDS.resolve("prometheus-rules.yml"), shop));
		return new ProcessBuilder("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data",
				"--web.listen-address=127.0.0.1:" + port)
			.directory(directory.toFile())
			.redirectErrorStream(true)
			.redirectOutput(directory.resolve("log").toFile())
			.start();
	}

	/** Asks as Grafana does for the last minute. */
	private List<JsonNode> seriesOf(int port, String query) throws Exception {
		String filled = query.replaceAll("\\$(instance|lock_name)", ".*")
			.replaceAll("\\$__(range|rate_interval)", "1m")
			.replace("$__interval", "1s");
		long now = Instant.now().getEpochSecond();
		URI uri = URI.create("http://127.0.0.1:%d/api/v1/query_range?step=1&start=%d&end=%d&query=%s".formatted(port,
				now - 60, now, URLEncoder.encode(filled, StandardCharsets.UTF_8)));
		HttpResponse<String> answer = this.http.send(HttpRequest.newBuilder(uri).build(),
				HttpResponse.BodyHandlers.ofString());
		assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
		return JsonMapper.shared().readTree(answer.body()).at("/data/result").valueStream().toList();
	}

}
