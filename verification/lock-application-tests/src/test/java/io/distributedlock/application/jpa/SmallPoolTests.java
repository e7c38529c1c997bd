package io.distributedlock.application.jpa;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.Servers;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * More web requests than connections, with {@code release-idle-connection}, and locks in
 * the same database.
 */
@Tag("long")
class SmallPoolTests {

	private static final int CONNECTIONS = 10;

	private static final int REQUESTS = 60;

	private static ConfigurableApplicationContext application;

	private static HikariDataSource pool;

	@BeforeAll
	static void start() {
		// Others make their tables anew at any time.
		Servers.POSTGRES.query("CREATE DATABASE small_pool");
		application = new SpringApplicationBuilder(ShopApplication.class)
			.run(Servers.argumentsOn(Servers.POSTGRES.url().replace("/postgres?", "/small_pool?"),
					"--spring.jpa.hibernate.ddl-auto=create", "--distributed-lock.locks.stock.store=jdbc",
					"--spring.datasource.hikari.maximum-pool-size=" + CONNECTIONS,
					"--distributed-lock.transaction.release-idle-connection=true",
					"--spring.datasource.hikari.connection-timeout=3000"));
		pool = application.getBean(HikariDataSource.class);
	}

	@AfterAll
	static void stop() {
		application.close();
	}

	@BeforeEach
	void fill() {
		application.getBean(Products.class).save(new Product("phone", REQUESTS));
	}

	@Test
	void requestsThatHaveReadKeepNoConnectionWhileTheyWaitForALock() {
		List<CompletableFuture<HttpResponse<String>>> answers;
		try (Lease lease = application.getBean(LockTemplate.class).acquire(LockRequest.of("stock", "phone"))) {
			answers = order(REQUESTS);
			LockInspector locks = application.getBean(LockInspector.class);
			Awaitility.await()
				.untilAsserted(() -> assertThat(locks.waiting()).singleElement()
					.satisfies((lock) -> assertThat(lock.waiters()).isEqualTo(REQUESTS)));
			// What is left listens for signals, or looks after the lock.
			assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isLessThan(CONNECTIONS / 2);
			lease.assertHeld();
		}
		assertThat(answers.stream().map(CompletableFuture::join).toList())
			.allSatisfy((answer) -> assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200));
		assertThat(application.getBean(Products.class).findById("phone").orElseThrow().stock).isZero();
	}

	private static List<CompletableFuture<HttpResponse<String>>> order(int buyers) {
		HttpClient client = HttpClient.newHttpClient();
		HttpRequest request = HttpRequest
			.newBuilder(URI.create("http://127.0.0.1:" + application.getEnvironment().getProperty("local.server.port")
					+ "/products/phone/orders"))
			.POST(HttpRequest.BodyPublishers.noBody())
			.build();
		List<CompletableFuture<HttpResponse<String>>> answers = new ArrayList<>();
		for (int i = 0; i < buyers; i++) {
			answers.add(client.sendAsync(request, HttpResponse.BodyHandlers.ofString()));
		}
		return answers;
	}

}
