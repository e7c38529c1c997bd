package io.distributedlock.sample;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.sample.servers.Programs;
import tools.jackson.databind.JsonNode;

import org.springframework.test.util.TestSocketUtils;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * A Prometheus from the PATH, with the project's rules, that scrapes instances of the
 * sample.
 */
final class PrometheusServer implements AutoCloseable {

	static final Path DASHBOARDS = Path.of("..", "docs", "dashboards").toAbsolutePath();

	private final Process process;

	private final Client api;

	PrometheusServer(Path directory, Duration interval, Client... instances) throws IOException {
		assumeTrue(Programs.find("prometheus").isPresent(),
				"prometheus is not on the PATH (Debian: apt-get install prometheus)");
		String targets = Stream.of(instances)
			.map((instance) -> "'" + instance.base().getAuthority() + "'")
			.collect(Collectors.joining(", "));
		Files.writeString(Files.createDirectories(directory).resolve("prometheus.yml"), """
				global: { scrape_interval: %1$ds, evaluation_interval: %1$ds }
				rule_files: [ '%2$s' ]
				scrape_configs:
				  - { job_name: shop, metrics_path: /actuator/prometheus, static_configs: [ { targets: [ %3$s ] } ] }
				""".formatted(interval.toSeconds(), DASHBOARDS.resolve("prometheus-rules.yml"), targets));
		this.api = new Client(TestSocketUtils.findAvailableTcpPort());
		this.process = new ProcessBuilder("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data",
				"--web.listen-address=" + this.api.base().getAuthority())
			.directory(directory.toFile())
			.redirectErrorStream(true)
			.redirectOutput(directory.resolve("log").toFile())
			.start();
	}

	/** Returns the series of a query over the last minute. */
	List<JsonNode> lastMinute(String query) {
		long now = Instant.now().getEpochSecond();
		String route = "query_range?step=1&start=%d&end=%d&".formatted(now - 60, now);
		return this.api.get("/api/v1/" + route + "query=" + URLEncoder.encode(query, StandardCharsets.UTF_8))
			.as(200)
			.at("/data/result")
			.valueStream()
			.toList();
	}

	@Override
	public void close() {
		this.process.destroyForcibly().onExit().join();
	}

}
