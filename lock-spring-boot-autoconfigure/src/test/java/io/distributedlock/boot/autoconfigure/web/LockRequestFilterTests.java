package io.distributedlock.boot.autoconfigure.web;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.test.autoconfigure.AutoConfigureDistributedLock;
import io.distributedlock.spring.DistributedLock;
import jakarta.servlet.Filter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.request.MockMvcRequestBuilders;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Sends requests to a Tomcat with one thread, and through MockMvc.
 */
@SpringBootTest(classes = LockRequestFilterTests.Application.class, webEnvironment = WebEnvironment.RANDOM_PORT,
		properties = { "server.address=127.0.0.1", "server.tomcat.threads.max=1", "server.tomcat.threads.min-spare=1",
				"distributed-lock.wait-time=0s" })
@AutoConfigureDistributedLock
@AutoConfigureMockMvc
@DirtiesContext
@ExtendWith(OutputCaptureExtension.class)
class LockRequestFilterTests {

	private static final LockRequest EXPORT = LockRequest.of("export");

	private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	@LocalServerPort
	private int port;

	@Autowired
	private MockMvc mvc;

	@Autowired
	private LockTemplate locks;

	@Autowired
	private Exports exports;

	@AfterEach
	void finishExports() {
		this.exports.finish();
	}

	@ParameterizedTest
	@CsvSource({ "/start, 202", "/start-async, 202", "/start-and-fail, 500", "/start-in-filter, 202" })
	void laterRequestsAreRejectedUntilAnotherThreadClosesTheLease(String path, int status, CapturedOutput output)
			throws Exception {
		assertThat(post(path)).isEqualTo(status);
		assertThat(post("/start")).isEqualTo(409);
		assertThat(post("/annotated")).isEqualTo(409);
		this.exports.finish();
		assertThat(post("/annotated")).isEqualTo(200);
		assertThat(output).doesNotContain("another thread");
	}

	@Test
	void lockOfFilterIsReentrant() throws Exception {
		assertThat(post("/locked-by-filter")).isEqualTo(200);
	}

	@Test
	void lockOfTestIsReentrantInMockMvc() throws Exception {
		try (Lease lease = this.locks.acquire(EXPORT)) {
			assertThat(perform("/annotated")).isEqualTo(200);
			assertThat(perform("/annotated")).isEqualTo(200);
			assertThat(this.locks.current(EXPORT)).contains(lease);
		}
	}

	@Test
	void mockMvcSeparatesRequests() throws Exception {
		assertThat(perform("/start")).isEqualTo(202);
		assertThat(perform("/start")).isEqualTo(409);
	}

	@Test
	void transactionOfTestKeepsLocksReentrant() {
		DataSourceTransactionManager manager = new DataSourceTransactionManager(
				new DriverManagerDataSource("jdbc:h2:mem:"));
		new TransactionTemplate(manager).executeWithoutResult((status) -> {
			assertThat(perform("/annotated")).isEqualTo(200);
			assertThat(this.locks.current(EXPORT)).isPresent();
			assertThat(perform("/annotated")).isEqualTo(200);
		});
		assertThat(this.locks.current(EXPORT)).isEmpty();
	}

	private int post(String path) throws Exception {
		HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + this.port + path))
			.timeout(Duration.ofSeconds(60))
			.POST(HttpRequest.BodyPublishers.noBody())
			.build();
		return HTTP.send(request, BodyHandlers.discarding()).statusCode();
	}

	private int perform(String path) {
		try {
			return this.mvc.perform(MockMvcRequestBuilders.post(path)).andReturn().getResponse().getStatus();
		}
		catch (Exception ex) {
			throw new IllegalStateException(ex);
		}
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
			WebMvcAutoConfiguration.class })
	@Import(Exports.class)
	static class Application {

		@Bean
		FilterRegistrationBean<Filter> leavingFilter(Exports exports) {
			return first("/start-in-filter", (request, response, chain) -> {
				exports.start();
				chain.doFilter(request, response);
			});
		}

		@Bean
		FilterRegistrationBean<Filter> lockingFilter(LockTemplate locks) {
			return first("/locked-by-filter", (request, response, chain) -> {
				try (Lease lease = locks.acquire(EXPORT)) {
					chain.doFilter(request, response);
					lease.assertHeld();
				}
			});
		}

		private static FilterRegistrationBean<Filter> first(String path, Filter filter) {
			FilterRegistrationBean<Filter> registration = new FilterRegistrationBean<>(filter);
			registration.addUrlPatterns(path);
			registration.setOrder(Ordered.HIGHEST_PRECEDENCE);
			return registration;
		}

	}

	@RestController
	static class Exports {

		private final List<Lease> running = new CopyOnWriteArrayList<>();

		private final LockTemplate locks;

		Exports(LockTemplate locks) {
			this.locks = locks;
		}

		@PostMapping("/start")
		ResponseEntity<Void> start() {
			Optional<Lease> lease = this.locks.tryAcquire(EXPORT);
			lease.ifPresent(this.running::add);
			return ResponseEntity.status(lease.isPresent() ? 202 : 409).build();
		}

		@PostMapping("/start-async")
		CompletableFuture<ResponseEntity<Void>> startAsync() {
			return CompletableFuture.completedFuture(start());
		}

		@PostMapping("/start-and-fail")
		void startAndFail() {
			start();
			throw new IllegalStateException("The request fails after the export has started");
		}

		@PostMapping("/start-in-filter")
		ResponseEntity<Void> accept() {
			return ResponseEntity.accepted().build();
		}

		@PostMapping({ "/annotated", "/locked-by-filter" })
		@DistributedLock(name = "export")
		ResponseEntity<Void> annotated() {
			return ResponseEntity.ok().build();
		}

		@ExceptionHandler(LockNotAcquiredException.class)
		ResponseEntity<Void> conflict() {
			return ResponseEntity.status(409).build();
		}

		void finish() {
			this.running.forEach((lease) -> CompletableFuture.runAsync(lease::close).join());
			this.running.clear();
		}

	}

}
