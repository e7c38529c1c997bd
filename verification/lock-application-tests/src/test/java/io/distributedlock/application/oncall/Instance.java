package io.distributedlock.application.oncall;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

import com.jayway.jsonpath.JsonPath;
import com.jayway.jsonpath.PathNotFoundException;
import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.Servers;
import io.distributedlock.boot.autoconfigure.LockInstanceId;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.OnFailure;
import io.distributedlock.spring.event.LockBreachEvent;
import org.awaitility.Awaitility;
import org.slf4j.LoggerFactory;

import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.within;

/**
 * An instance of an application with locks in Redis, seen through its Actuator.
 */
final class Instance implements AutoCloseable {

	private static final HttpClient http = HttpClient.newHttpClient();

	private final ConfigurableApplicationContext context;

	Instance(int redisPort, String... properties) {
		this.context = new SpringApplicationBuilder(Application.class)
			.properties("server.port=0", "server.address=127.0.0.1", "spring.main.banner-mode=off",
					"logging.level.root=warn", "logging.level.io.distributedlock=info",
					"spring.data.redis.host=127.0.0.1", "spring.data.redis.port=" + redisPort,
					"spring.data.redis.repositories.enabled=false", "distributed-lock.jdbc.enabled=false",
					"spring.datasource.url=" + Servers.POSTGRES.url(), "spring.datasource.hikari.maximum-pool-size=3",
					"management.endpoints.web.exposure.include=health,info,locks,metrics",
					"management.endpoint.health.show-details=always")
			.properties(properties)
			.run();
	}

	<T> T bean(Class<T> type) {
		return this.context.getBean(type);
	}

	LockTemplate locks() {
		return bean(LockTemplate.class);
	}

	String id() {
		return bean(LockInstanceId.class).value();
	}

	/** Takes a lock that no thread has to stay for. */
	Lease hold(LockRequest request) {
		return locks().acquire(request.withOwner(LockOwner.create("worker")));
	}

	/** Works under a lock for a time, unless it is refused. */
	void work(LockRequest request, Duration time) {
		locks().tryAcquire(request).ifPresent((lease) -> {
			CompletableFuture.runAsync(() -> {
			}, CompletableFuture.delayedExecutor(time.toNanos(), TimeUnit.NANOSECONDS)).join();
			lease.release();
		});
	}

	HttpResponse<String> get(String path) {
		URI uri = URI.create("http://127.0.0.1:" + this.context.getEnvironment().getProperty("local.server.port")
				+ "/actuator/" + path);
		return http.sendAsync(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString()).join();
	}

	/** Returns a part of an answer as text, empty if it is not there. */
	String json(String path, String part) {
		try {
			return String.valueOf(JsonPath.<Object>read(get(path).body(), part));
		}
		catch (PathNotFoundException ex) {
			return "";
		}
	}

	/** Returns the texts of the findings of a rule. */
	String findings(String rule) {
		List<Object> found = JsonPath.read(get("locks/advice").body(), "findings[?(@.rule == '" + rule + "')]");
		return found.stream().map(Object::toString).collect(Collectors.joining());
	}

	/** Waits for something to show, and logs how long that took. */
	static void shows(String what, Duration within, Callable<Boolean> condition) {
		long start = System.nanoTime();
		Awaitility.await(what)
			.pollDelay(Duration.ZERO)
			.pollInterval(Duration.ofMillis(50))
			.atMost(within)
			.until(condition);
		LoggerFactory.getLogger(Instance.class)
			.info("Shown after {} ms: {}", (System.nanoTime() - start) / 1_000_000, what);
	}

	@Override
	public void close() {
		this.context.close();
	}

	@Configuration(proxyBeanMethods = false)
	@EnableAutoConfiguration(
			excludeName = { "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
					"org.springframework.boot.data.jpa.autoconfigure.DataJpaRepositoriesAutoConfiguration" })
	@EnableScheduling
	@Import({ Jobs.class, Heard.class })
	static class Application {

		@Bean
		SanitizingFunction hideAccounts() {
			return (data) -> data.getKey().equals("lock.account") ? data.withSanitizedValue() : data;
		}

	}

	static class Jobs {

		@Scheduled(cron = "0 0 * * * *")
		@DistributedLock(name = "hourly", minHold = "50m", waitTime = "0s", onFailure = OnFailure.SKIP)
		public void hourly() {
		}

		@Scheduled(fixedRate = 600_000, initialDelay = 600_000)
		@DistributedLock(name = "often", minHold = "9m", waitTime = "0s", onFailure = OnFailure.SKIP)
		public void often() {
		}

	}

	static class Heard {

		final List<LockBreachEvent> breaches = new CopyOnWriteArrayList<>();

		@EventListener
		void on(LockBreachEvent breach) {
			this.breaches.add(breach);
		}

	}

}
