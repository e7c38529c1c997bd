package io.distributedlock.application.pool;

import java.time.Duration;

import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.jdbc.server.PostgresServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * A pool that reports connections which are away for long, as the one that listens is.
 */
@Tag("all")
@ExtendWith(OutputCaptureExtension.class)
class LeakDetectionTests {

	@Test
	@Tag("timing")
	void theConnectionThatListensIsNotReportedAsALeak(CapturedOutput output) {
		try (PostgresServer server = PostgresServer.start();
				ConfigurableApplicationContext application = new SpringApplicationBuilder(
						PoolWithoutAutoCommitTests.Application.class)
					.run("--spring.datasource.url=" + server.url(),
							"--spring.datasource.hikari.leak-detection-threshold=2000",
							"--logging.level.com.zaxxer.hikari.pool.ProxyLeakTask=WARN",
							"--distributed-lock.jdbc.initialize-schema=always",
							"--distributed-lock.redis.enabled=false", "--spring.main.web-application-type=none",
							"--spring.main.banner-mode=off", "--spring.jmx.enabled=false")) {
			assertThat(application.getBean(JdbcLockStore.class).check()).isEmpty();
			JdbcTemplate jdbc = application.getBean(JdbcTemplate.class);
			await().during(Duration.ofSeconds(5))
				.atMost(Duration.ofSeconds(7))
				.until(() -> !output.getAll().contains("leak detection"));
			await().until(() -> !jdbc.queryForList("SELECT 1 FROM pg_stat_activity WHERE query LIKE 'LISTEN lock%'")
				.isEmpty());
		}
	}

}
