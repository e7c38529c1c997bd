package io.distributedlock.sample;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.web.server.LocalServerPort;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A real Prometheus scrapes the sample, and has an answer to each query of the dashboard.
 */
@Tag("all")
@SeckillTest
class PrometheusTests {

	@Test
	void everyQueryOfTheDashboardHasFiguresOfTenNamesAtMost(@LocalServerPort int shop, @Autowired LockTemplate locks,
			@TempDir Path directory) throws Exception {
		List<String> queries = new ArrayList<>(JsonMapper.shared()
			.readTree(PrometheusServer.DASHBOARDS.resolve("grafana.json"))
			.findValuesAsString("expr"));
		assertThat(queries).hasSizeGreaterThan(10);
		queries.addAll(List.of("max(lock_name:lock_use:rate5m)", "max(lock_name:lock_demand:rate5m)"));
		try (PrometheusServer prometheus = new PrometheusServer(directory, Duration.ofSeconds(1), new Client(shop))) {
			Awaitility.await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
				IntStream.range(0, 15).forEach((i) -> contend(locks, "name-" + i));
				for (String query : queries) {
					assertThat(prometheus.lastMinute(asGrafanaAsks(query))).as(query)
						.hasSizeBetween(1, 10)
						.anyMatch((series) -> series.get("values").toString().matches(".*\"[0-9].*"));
				}
			});
		}
	}

	private static void contend(LockTemplate locks, String name) {
		LockRequest request = LockRequest.of(name).withWaitTime(Duration.ZERO);
		locks.executeWithoutResult(request, (lease) -> locks.tryAcquire(request.withOwner(LockOwner.create("other"))));
	}

	private static String asGrafanaAsks(String query) {
		return query.replaceAll("\\$(instance|lock_name)", ".*")
			.replaceAll("\\$__(range|rate_interval)", "1m")
			.replace("$__interval", "1s");
	}

}
