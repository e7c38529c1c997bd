package io.distributedlock.application.examples;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.security.Principal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.HeldLock;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.leader.LeaderElection;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.micrometer.core.instrument.MeterRegistry;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Runs each recipe with the configuration of its own section.
 */
@Tag("all")
class RecipesTests {

	private static final String BOOK = "{\"productId\":\"book\",\"quantity\":1}";

	private static final String PEN = "{\"productId\":\"pen\",\"quantity\":1}";

	private static final String SHIPPED = "Updated the shipment of order 42";

	private static final String LOG_EXAMPLE = "--logging.level.com.example.demo=info";

	private static final String PAYMENTS = """
			import org.springframework.web.bind.annotation.*;

			@RestController
			public class Payments {
				@PostMapping("/payments/{id}")
				@io.distributedlock.spring.DistributedLock(name = "payment", key = "#id", waitTime = "0s", message = "In progress.")
				public String pay(@PathVariable String id) { return "Paid " + id; }
			}
			""";

	private static final String POINTS = """
			import io.distributedlock.spring.DistributedLock;
			import org.springframework.data.redis.core.ReactiveStringRedisTemplate;
			import org.springframework.web.bind.annotation.*;
			import reactor.core.publisher.Mono;

			@RestController
			public class PointsController {
				private final ReactiveStringRedisTemplate redis;
				public PointsController(ReactiveStringRedisTemplate redis) {
					this.redis = redis;
				}
				@PostMapping("/points/{userId}")
				@DistributedLock(name = "points", key = "#userId")
				public Mono<Long> addPoint(@PathVariable String userId) {
					String key = "points:" + userId;
					return redis.opsForValue().get(key)
						.map(points -> Long.parseLong(points) + 1)
						.defaultIfEmpty(1L)
						.flatMap(points -> redis.opsForValue().set(key, points.toString()).thenReturn(points));
				}
			}
			""";

	private static final String SHIPMENTS = """
			import org.springframework.jms.core.JmsTemplate;
			import org.springframework.web.bind.annotation.*;

			@RestController
			public class ShipmentController {
				private final JmsTemplate jms;
				public ShipmentController(JmsTemplate jms) {
					this.jms = jms;
				}
				@PostMapping("/shipments/{orderId}")
				public void send(@PathVariable String orderId) {
					jms.convertAndSend("shipments", orderId);
				}
			}
			""";

	private static final String INVOICES = """
			import io.distributedlock.spring.DistributedLock;
			import org.springframework.web.bind.annotation.*;

			@RestController
			public class InvoiceController {
				@PostMapping("/invoices/{id}")
				@DistributedLock(name = "invoice", key = "#id", waitTime = "0s")
				public String send(@PathVariable String id) {
					return "Sent invoice " + id;
				}
			}
			""";

	private static final String TEST_TENANT = """
			import io.distributedlock.LockTenantResolver;
			import org.springframework.context.annotation.Bean;
			import org.springframework.context.annotation.Configuration;
			import org.springframework.context.annotation.Primary;

			@Configuration
			public class TestTenantConfiguration {
				@Bean
				@Primary
				LockTenantResolver testTenantResolver() {
					return () -> "acme";
				}
			}
			""";

	/** Pauses between its check and its write, so that unlocked requests overlap. */
	private static final String ROOMS = """
			import org.springframework.web.bind.annotation.*;

			@RestController
			public class Rooms {
				private final java.util.Set<String> booked = java.util.concurrent.ConcurrentHashMap.newKeySet();
				@PostMapping("/rooms/{id}")
				@io.distributedlock.spring.DistributedLock(name = "room", key = "#id", waitTime = "30s")
				public String book(@PathVariable String id) throws InterruptedException {
					if (booked.contains(id)) return "taken";
					Thread.sleep(500);
					booked.add(id);
					return "booked";
				}
			}
			""";

	@Test
	@Example(page = Page.RECIPES, section = "Per-tenant locks", classes = "TenantConfiguration")
	void tenantsDoNotBlockEachOther(ExampleProject project) throws IOException {
		project.add("InvoiceController", INVOICES);
		ExampleInstance instance = project.start(WebApplicationType.SERVLET);
		instance.whileHeld(LockRequest.of("invoice", "42").forTenant("acme"), () -> {
			assertThat(instance.postJson("/invoices/42", "", "X-Tenant", "acme").statusCode()).isEqualTo(409);
			assertThat(instance.postJson("/invoices/42", "", "X-Tenant", "globex").body()).isEqualTo("Sent invoice 42");
		});
		assertThatIllegalStateException().isThrownBy(() -> instance.call("InvoiceController", "send", "42"));
	}

	@Test
	@Example(page = Page.RECIPES, section = "Per-tenant locks", classes = "TenantConfiguration")
	void testConfigurationProvidesTenantOutsideOfRequests(ExampleProject project) throws IOException {
		project.add("InvoiceController", INVOICES);
		project.add("TestTenantConfiguration", TEST_TENANT);
		assertThat(project.start(WebApplicationType.SERVLET).call("InvoiceController", "send", "42"))
			.isEqualTo("Sent invoice 42");
	}

	@Test
	@Example(page = Page.RECIPES, section = "HTTP responses", classes = {})
	void httpResponsesNeedNoProperty(ExampleProject project) throws IOException {
		assertConflictAndUnavailable(project);
	}

	@Test
	@Example(page = Page.RECIPES, section = "HTTP responses", classes = "GlobalExceptionHandler")
	void catchAllHandlerKeepsHttpResponses(ExampleProject project) throws IOException {
		assertConflictAndUnavailable(project);
	}

	@Test
	@Example(page = Page.RECIPES, section = "HTTP responses", classes = {})
	void reactiveControllerLosesNoUpdate(ExampleProject project) throws IOException {
		project.add("PointsController", POINTS);
		ExampleInstance instance = project.start(WebApplicationType.REACTIVE);
		String user = UUID.randomUUID().toString();
		List<String> points = Callers.run(30, (index) -> instance.post("/points/" + user).body());
		assertThat(instance.bean(StringRedisTemplate.class).opsForValue().getAndDelete("points:" + user))
			.isEqualTo("30");
		assertThat(points)
			.containsExactlyInAnyOrderElementsOf(IntStream.rangeClosed(1, 30).mapToObj(Integer::toString).toList());
		instance.whileHeld(LockRequest.of("points", user),
				() -> assertThat(instance.post("/points/" + user).statusCode()).isEqualTo(409));
	}

	@Test
	@Example(page = Page.RECIPES, section = "Idempotency-Key", classes = { "IdempotentRequests", "PurchaseController" })
	void requestRunsOncePerUserAndIdempotencyKey(ExampleProject project) {
		ExampleInstance instance = project.start(WebApplicationType.SERVLET, List.of(LoginFilter.class),
				"--distributed-lock.command-timeout=10s");
		instance.whileHeld(LockRequest.of("idempotency", "alice", "1"), () -> {
			assertThat(purchase(instance, "alice", "1", BOOK).statusCode()).isEqualTo(409);
			assertThat(purchase(instance, "bob", "1", PEN).statusCode()).isEqualTo(201);
		});
		HttpResponse<String> first = purchase(instance, "alice", "1", BOOK);
		HttpResponse<String> retry = purchase(instance, "alice", "\"1\"", BOOK);
		assertThat(retry.statusCode()).isEqualTo(first.statusCode()).isEqualTo(201);
		assertThat(retry.body()).startsWith("{\"id\":").isEqualTo(first.body());
		assertThat(retry.headers().firstValue("Location")).isPresent()
			.isEqualTo(first.headers().firstValue("Location"));
		assertThat(purchase(instance, "alice", "1", PEN).statusCode()).isEqualTo(422);
		for (String key : List.of("", " ", "\"\"", "\"1", "1,2", "x".repeat(101))) {
			assertThat(purchase(instance, "alice", key, BOOK).statusCode()).as("Key '%s'", key).isEqualTo(400);
		}
		assertThat(instance.postJson("/purchases", BOOK, "X-User", "alice").statusCode()).isEqualTo(400);
		assertThat(instance.postJson("/purchases", BOOK, "Idempotency-Key", "1").statusCode()).isEqualTo(401);
		// A returned error uses up the key, but an exception does not.
		assertThat(purchase(instance, "alice", "2", BOOK.replace('1', '0')).statusCode()).isEqualTo(400);
		assertThat(purchase(instance, "alice", "2", BOOK).statusCode()).isEqualTo(422);
		assertThat(purchase(instance, "alice", "3", BOOK.replace("book", "x".repeat(51))).statusCode()).isEqualTo(500);
		assertThat(purchase(instance, "alice", "3", BOOK).statusCode()).isEqualTo(201);
		assertThat(Callers.run(24, (index) -> purchase(instance, "carol", "key-" + index / 8, BOOK).statusCode()))
			.isSubsetOf(201, 409);
		assertThat(project.database().queryForObject("SELECT count(*) FROM purchase", Integer.class)).isEqualTo(6);
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	@Example(page = Page.RECIPES, section = "Message listeners", classes = "ShipmentListener", libraries = "target/jms")
	void messagesWaitForLock(ExampleProject project, CapturedOutput output) throws IOException {
		project.add("ShipmentController", SHIPMENTS);
		ExampleInstance instance = project.start(WebApplicationType.NONE, LOG_EXAMPLE);
		LockInspector inspector = instance.bean(LockInspector.class);
		instance.whileHeld(LockRequest.of("shipment", "42"), () -> {
			IntStream.range(0, 24).forEach((index) -> instance.call("ShipmentController", "send", "42"));
			await(() -> !inspector.waiting().isEmpty());
			assertThat(output.getOut()).doesNotContain(SHIPPED);
		});
		await(() -> StringUtils.countOccurrencesOf(output.getOut(), SHIPPED) == 24);
		assertThat(inspector.statistics()).allMatch((lock) -> lock.refused() == 0);
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	@Example(page = Page.RECIPES, section = "Message listeners", classes = "ShipmentListener", libraries = "target/jms")
	void messageIsRedeliveredAfterTimeout(ExampleProject project, CapturedOutput output) throws IOException {
		project.add("ShipmentController", SHIPMENTS);
		ExampleInstance instance = project.start(WebApplicationType.SERVLET, LOG_EXAMPLE,
				"--distributed-lock.locks.shipment.wait-time=100ms");
		instance.whileHeld(LockRequest.of("shipment", "42").withWaitTime(Duration.ofSeconds(30)), () -> {
			assertThat(instance.post("/shipments/42").statusCode()).isEqualTo(200);
			await(() -> wasRejected(instance));
			assertThat(output.getOut()).doesNotContain(SHIPPED);
		});
		await(() -> output.getOut().contains(SHIPPED));
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	@Example(page = Page.RECIPES, section = "Leader election", classes = { "LeaderConfiguration", "JobConsumer" })
	void electionNeedsNoPropertiesAndLogsNoWarning(ExampleProject project, CapturedOutput output) {
		ExampleInstance first = project.start(WebApplicationType.NONE);
		await(() -> (Boolean) first.call("JobConsumer", "isRunning"));
		ExampleInstance second = project.start(WebApplicationType.NONE);
		await(() -> !second.bean(LockInspector.class).waiting().isEmpty());
		assertThat(second.call("JobConsumer", "isRunning")).isEqualTo(false);
		first.shutDown();
		await(() -> (Boolean) second.call("JobConsumer", "isRunning"));
		second.shutDown();
		assertThat(output.getAll()).doesNotContainPattern("(?i)(WARN|ERROR).*leader");
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	@Example(page = Page.RELEASED_RECIPES, section = "Leader election",
			classes = { "LeaderElection", "JobConsumer", "LeaderHealthIndicator" })
	void releasedLeaderRecipeStillWorksAndSharesItsLockWithLeaderElection(ExampleProject project,
			CapturedOutput output) {
		ExampleInstance first = project.start(WebApplicationType.NONE, LOG_EXAMPLE,
				"--distributed-lock.instance-id=first", "--distributed-lock.command-timeout=10s");
		await(() -> output.getOut().contains("Polling for jobs"));
		assertThat(first.bean(MeterRegistry.class).get("lock.leak.threshold").timeGauge().value(TimeUnit.DAYS))
			.as("The threshold that suppresses the alerts")
			.isGreaterThan(365);
		LockInspector inspector = first.bean(LockInspector.class);
		HeldLock lock = inspector.held().get(0);
		assertThat(inspector.forceRelease(lock.key(), null, lock.fencingToken())).isTrue();
		await(() -> output.getOut().contains("Stopped the consumer"));
		await(() -> (Boolean) first.call("JobConsumer", "isRunning"));
		ExampleInstance second = project.start(WebApplicationType.SERVLET, LOG_EXAMPLE,
				"--distributed-lock.instance-id=second", "--distributed-lock.command-timeout=10s");
		await(() -> wasRejected(second));
		await(() -> showsLeader(second, "first", false));
		first.shutDown();
		assertThat(StringUtils.countOccurrencesOf(output.getOut(), "Stopped the consumer")).isEqualTo(2);
		assertThat(second.bean(LockInspector.class).find(lock.key(), null).map(StoredLock::instance).orElse("none"))
			.doesNotStartWith("first");
		await(() -> showsLeader(second, "second", true));
		assertSharesLockWithLeaderElection(project, second);
	}

	private static void assertSharesLockWithLeaderElection(ExampleProject project, ExampleInstance leader) {
		ExampleInstance third = project.start(WebApplicationType.NONE, "--distributed-lock.command-timeout=10s");
		LeaderElection election = new LeaderElection(third.bean(LockTemplate.class), "leader", (token) -> {
		}, () -> {
		});
		election.start();
		try {
			await(() -> third.bean(LockInspector.class)
				.find(LockKey.of("leader"), null)
				.filter((lock) -> !lock.queue().isEmpty())
				.isPresent());
			assertThat(election.isLeader()).isFalse();
			assertThat(election.leader().orElseThrow()).startsWith("second");
			leader.shutDown();
			await(election::isLeader);
			assertThat(third.call("JobConsumer", "isRunning")).isEqualTo(false);
		}
		finally {
			election.stop();
		}
		await(() -> (Boolean) third.call("JobConsumer", "isRunning"));
	}

	@Test
	@Example(page = Page.RECIPES, section = "One instance without Redis", classes = {})
	void singleInstanceBooksRoomOnceWithoutRedis(ExampleProject project) throws IOException {
		project.add("Rooms", ROOMS);
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			String port = "--spring.data.redis.port=" + redis.port();
			ExampleInstance withoutProfile = project.start(WebApplicationType.NONE, port);
			assertThat(withoutProfile.bean(LockInspector.class).stores()).containsExactly("redis");
			withoutProfile.shutDown();
			redis.kill();
			ExampleInstance instance = project.start(WebApplicationType.SERVLET, port,
					"--spring.profiles.active=single");
			assertThat(instance.bean(LockInspector.class).stores()).containsExactly("memory");
			List<CompletableFuture<HttpResponse<String>>> responses = IntStream.range(0, 10)
				.mapToObj((index) -> instance.postAsync("/rooms/7", ""))
				.toList();
			assertThat(responses).map((response) -> response.join().body())
				.containsOnly("booked", "taken")
				.containsOnlyOnce("booked");
			assertThat(instance.<String>read("/actuator/health", "$.status")).isEqualTo("UP");
		}
	}

	private static HttpResponse<String> purchase(ExampleInstance instance, String user, String key, String body) {
		return instance.postJson("/purchases", body, "X-User", user, "Idempotency-Key", key);
	}

	private static boolean wasRejected(ExampleInstance instance) {
		return instance.bean(LockInspector.class).statistics().stream().anyMatch((lock) -> lock.refused() > 0);
	}

	private static boolean showsLeader(ExampleInstance instance, String leader, boolean consuming) {
		Map<String, Object> details = instance.read("/actuator/health", "$.components.leader.details");
		return ((String) details.get("leader")).startsWith(leader) && details.get("consuming").equals(consuming);
	}

	private static void await(Callable<Boolean> condition) {
		Awaitility.await().atMost(Duration.ofSeconds(50)).until(condition);
	}

	private static void assertConflictAndUnavailable(ExampleProject project) throws IOException {
		project.add("Payments", PAYMENTS);
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			ExampleInstance instance = project.start(WebApplicationType.SERVLET,
					"--spring.data.redis.port=" + redis.port());
			assertThat(instance.post("/payments/42").body()).isEqualTo("Paid 42");
			instance.whileHeld(LockRequest.of("payment", "42"), () -> {
				HttpResponse<String> conflict = instance.post("/payments/42");
				assertThat(conflict.statusCode()).isEqualTo(409);
				assertThat(conflict.body()).contains("\"detail\":\"In progress.\"");
			});
			redis.kill();
			HttpResponse<String> unavailable = instance.post("/payments/42");
			assertThat(unavailable.statusCode()).isEqualTo(503);
			assertThat(unavailable.headers().firstValue("Retry-After")).isPresent();
		}
	}

	/**
	 * Stands in for Spring Security by taking the user from a header.
	 */
	static class LoginFilter implements Filter {

		@Override
		public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
				throws IOException, ServletException {
			chain.doFilter(new HttpServletRequestWrapper((HttpServletRequest) request) {

				@Override
				public Principal getUserPrincipal() {
					String user = getHeader("X-User");
					return (user != null) ? () -> user : null;
				}

			}, response);
		}

	}

}
