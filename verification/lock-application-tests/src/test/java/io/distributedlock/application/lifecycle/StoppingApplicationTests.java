package io.distributedlock.application.lifecycle;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.Servers;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * A whole application with its locks in PostgreSQL is stopped or closed.
 */
@Tag("long")
@Timeout(120)
class StoppingApplicationTests {

	private static final LockRequest REPORT = LockRequest.of("last-report");

	private static ConfigurableApplicationContext start(WebApplicationType web) {
		return new SpringApplicationBuilder(Application.class).web(web)
			.run("--spring.datasource.url=" + Servers.POSTGRES.url(), "--distributed-lock.store=jdbc",
					"--distributed-lock.redis.enabled=false", "--distributed-lock.jdbc.initialize-schema=always",
					"--distributed-lock.command-timeout=5s", "--spring.task.execution.shutdown.await-termination=true",
					"--spring.task.execution.shutdown.await-termination-period=30s", "--server.shutdown=graceful",
					"--server.port=0", "--server.address=127.0.0.1", "--spring.main.banner-mode=off",
					"--logging.level.root=warn");
	}

	@Test
	void requestAndTaskThatAreAllowedToFinishAcquireTheirLocks() throws Exception {
		AtomicInteger tasks = new AtomicInteger();
		CompletableFuture<HttpResponse<String>> response;
		try (ConfigurableApplicationContext context = start(WebApplicationType.SERVLET)) {
			URI uri = URI.create("http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port"));
			response = HttpClient.newHttpClient()
				.sendAsync(HttpRequest.newBuilder(uri.resolve("/report")).build(), BodyHandlers.ofString());
			context.getBean(Reports.class).requested.await();
			LockTemplate locks = context.getBean(LockTemplate.class);
			ThreadPoolTaskExecutor executor = context.getBean("applicationTaskExecutor", ThreadPoolTaskExecutor.class);
			executor.execute(() -> {
				await().atMost(Duration.ofSeconds(60)).until(executor.getThreadPoolExecutor()::isShutdown);
				locks.execute(REPORT, (lease) -> tasks.incrementAndGet());
			});
		}
		assertThat(response.get().body()).isEqualTo("written");
		assertThat(tasks).hasValue(1);
	}

	@Test
	void listeningConnectionIsReturnedOnStopAndListensAgainOnStart() {
		try (ConfigurableApplicationContext context = start(WebApplicationType.NONE)) {
			HikariPoolMXBean pool = context.getBean(HikariDataSource.class).getHikariPoolMXBean();
			for (int round = 0; round < 2; round++) {
				await().during(Duration.ofMillis(200)).until(() -> pool.getActiveConnections() == 1);
				context.stop();
				await().until(() -> pool.getActiveConnections() == 0);
				context.start();
			}
			assertThat(context.getBean(LockTemplate.class).acquire(REPORT).release()).isTrue();
		}
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration
	@Import(Reports.class)
	static class Application {

	}

	@RestController
	static class Reports {

		private final CountDownLatch requested = new CountDownLatch(1);

		private final LockTemplate locks;

		private volatile boolean closing;

		Reports(LockTemplate locks) {
			this.locks = locks;
		}

		@EventListener(ContextClosedEvent.class)
		void closing() {
			this.closing = true;
		}

		@GetMapping("/report")
		String report() {
			this.requested.countDown();
			await().until(() -> this.closing);
			return this.locks.execute(REPORT, (lease) -> "written");
		}

	}

}
