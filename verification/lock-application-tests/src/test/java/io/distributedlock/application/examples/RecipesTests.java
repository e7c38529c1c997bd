package io.distributedlock.application.examples;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.Principal;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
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
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Runs each recipe with the configuration of its own section.
 */
@Tag("all")
class RecipesTests {

	private static final String BOOK = "{\"productId\":\"book\",\"quantity\":1}";

	private static final String PEN = "{\"productId\":\"pen\",\"quantity\":1}";

	@Test
	@Example(page = Page.RECIPES, section = "Stock deduction", classes = "StockService")
	void stockIsNotOversoldAndStaleTokenIsRejected(ExampleProject project) {
		List<ExampleInstance> instances = startTwo(project, WebApplicationType.NONE);
		List<Object> sold = Callers.run(60, (index) -> instances.get(index % 2).call("StockService", "deduct", "book"));
		assertThat(sold).filteredOn(Boolean.TRUE::equals).hasSize(20);
		assertThat(project.database().queryForObject("SELECT stock FROM product", Integer.class)).isZero();
		project.database().update("UPDATE product SET stock = 1, fence = ?", Long.MAX_VALUE);
		assertThatIllegalStateException().isThrownBy(() -> instances.get(0).call("StockService", "deduct", "book"))
			.withMessageContaining("stale fencing token");
	}

	@Test
	@Example(page = Page.RECIPES, section = "Double submit", classes = "OrderController")
	void duplicateRequestReceivesConflict(ExampleProject project) {
		ExampleInstance instance = project.start(WebApplicationType.SERVLET, List.of(LoginFilter.class));
		assertThat(instance.postJson("/orders", BOOK, "Idempotency-Key", "1").body()).isEqualTo("Ordered book");
		assertThat(instance.postJson("/orders", BOOK, "Idempotency-Key", "1").statusCode()).isEqualTo(409);
		assertThat(instance.postJson("/orders", BOOK, "Idempotency-Key", "2").statusCode()).isEqualTo(200);
		assertThat(instance.postJson("/my/orders", BOOK, "X-User", "alice").body()).isEqualTo("Ordered book");
		assertThat(instance.postJson("/my/orders", BOOK, "X-User", "alice").statusCode()).isEqualTo(409);
		assertThat(instance.postJson("/my/orders", PEN, "X-User", "alice").statusCode()).isEqualTo(200);
		assertThat(instance.postJson("/my/orders", BOOK, "X-User", "bob").statusCode()).isEqualTo(200);
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	@Example(page = Page.RECIPES, section = "Nightly job", classes = "NightlyJob")
	void jobRunsOnOnlyOneInstance(ExampleProject project, CapturedOutput output) {
		// Both schedulers fire every second, like instances whose clocks differ.
		List<ExampleInstance> instances = startTwo(project, WebApplicationType.NONE, "--nightly-job.cron=* * * * * *",
				"--logging.level.com.example.demo.NightlyJob=info");
		Awaitility.await()
			.atMost(Duration.ofSeconds(20))
			.until(() -> instances.stream().allMatch(RecipesTests::jobHasReturnedNormally));
		assertThat(output.getOut()).containsOnlyOnce("Running the nightly job");
	}

	@Test
	@Example(page = Page.RECIPES, section = "Per-tenant locks",
			classes = { "TenantConfiguration", "InvoiceController" })
	void tenantsDoNotBlockEachOther(ExampleProject project) {
		ExampleInstance instance = project.start(WebApplicationType.SERVLET);
		instance.whileHeld(LockRequest.of("invoice", "42").forTenant("acme"), () -> {
			assertThat(instance.postJson("/invoices/42", "", "X-Tenant", "acme").statusCode()).isEqualTo(409);
			assertThat(instance.postJson("/invoices/42", "", "X-Tenant", "globex").body()).isEqualTo("Sent invoice 42");
		});
		assertThatIllegalStateException().isThrownBy(() -> instance.call("InvoiceController", "send", "42"));
	}

	@Test
	@Example(page = Page.RECIPES, section = "Per-tenant locks",
			classes = { "TenantConfiguration", "TestTenantConfiguration", "InvoiceController" })
	void testConfigurationProvidesTenantOutsideOfRequests(ExampleProject project) {
		assertThat(project.start(WebApplicationType.SERVLET).call("InvoiceController", "send", "42"))
			.isEqualTo("Sent invoice 42");
	}

	@Test
	@Example(page = Page.RECIPES, section = "HTTP responses", classes = "PaymentController")
	void propertyEnablesHttpResponses(ExampleProject project) {
		assertConflictAndUnavailable(project);
	}

	@Test
	@Example(page = Page.RECIPES, section = "HTTP responses",
			classes = { "PaymentController", "GlobalExceptionHandler" })
	void catchAllHandlerKeepsHttpResponses(ExampleProject project) {
		assertConflictAndUnavailable(project);
	}

	@Test
	@Example(page = Page.RECIPES, section = "Fallback", classes = "ExportService")
	void fallbackHandlesContentionAndUnavailableStore(ExampleProject project) {
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			ExampleInstance instance = project.start(WebApplicationType.NONE,
					"--spring.data.redis.port=" + redis.port());
			assertThat(instance.call("ExportService", "export", "42")).isEqualTo("Exported 42");
			instance.whileHeld(LockRequest.of("export", "42"),
					() -> assertThat(instance.call("ExportService", "export", "42")).isEqualTo("Already running"));
			redis.kill();
			assertThat(instance.call("ExportService", "export", "42")).isEqualTo("Try again later");
		}
	}

	@Test
	@Example(page = Page.RECIPES, section = "Transfer between two accounts", classes = "TransferService")
	void oppositeTransfersLoseNoUpdate(ExampleProject project) {
		List<ExampleInstance> instances = startTwo(project, WebApplicationType.NONE);
		Callers.run(60,
				(index) -> (index % 2 == 0) ? instances.get(0).call("TransferService", "transfer", "alice", "bob", 3L)
						: instances.get(1).call("TransferService", "transfer", "bob", "alice", 1L));
		assertThatIllegalStateException()
			.isThrownBy(() -> instances.get(0).call("TransferService", "transfer", "alice", "bob", 1000L))
			.withMessage("Insufficient funds");
		assertThat(project.database().queryForList("SELECT cents FROM account ORDER BY id", Long.class))
			.containsExactly(940L, 1060L);
	}

	@Test
	@Example(page = Page.RECIPES, section = "Read-write lock", classes = "CatalogService")
	void readersShareLockAndWriterRunsAlone(ExampleProject project, @TempDir Path directory) {
		ExampleInstance instance = project.start(WebApplicationType.NONE, "--catalog.directory=" + directory,
				"--distributed-lock.wait-time=100ms");
		instance.call("CatalogService", "write", 1L, "books");
		instance.whileHeld(LockRequest.of("catalog", 1L).withMode(LockMode.READ), () -> {
			assertThat(instance.call("CatalogService", "read", 1L)).isEqualTo("books");
			assertNotAcquired(() -> instance.call("CatalogService", "write", 1L, "pens"));
		});
		instance.whileHeld(LockRequest.of("catalog", 1L),
				() -> assertNotAcquired(() -> instance.call("CatalogService", "read", 1L)));
	}

	@Test
	@Example(page = Page.RECIPES, section = "Semaphore", classes = "PdfService")
	void semaphoreAdmitsThreeCallers(ExampleProject project) {
		ExampleInstance instance = project.start(WebApplicationType.NONE, "--distributed-lock.locks.pdf.wait-time=0s");
		LockRequest permit = LockRequest.of("pdf").withPermits(3);
		instance.whileHeld(permit, () -> instance.whileHeld(permit, () -> {
			assertThat(instance.call("PdfService", "render", "42")).isEqualTo("Rendered 42");
			instance.whileHeld(permit, () -> assertNotAcquired(() -> instance.call("PdfService", "render", "42")));
		}));
	}

	@Test
	@Example(page = Page.RECIPES, section = "WebFlux", classes = "PointsController")
	void reactiveControllerLosesNoUpdate(ExampleProject project) {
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
	@Example(page = Page.RECIPES, section = "Unit tests", classes = { "SeatService", "SeatServiceTests" })
	void documentedTestPasses(ExampleProject project) {
		project.assertTestsPass("SeatServiceTests");
	}

	private static List<ExampleInstance> startTwo(ExampleProject project, WebApplicationType type,
			String... arguments) {
		return List.of(project.start(type, arguments), project.start(type, arguments));
	}

	private static boolean jobHasReturnedNormally(ExampleInstance instance) {
		return instance.bean(MeterRegistry.class)
			.find("tasks.scheduled.execution")
			.tag("outcome", "SUCCESS")
			.timer() != null;
	}

	private static void assertConflictAndUnavailable(ExampleProject project) {
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			ExampleInstance instance = project.start(WebApplicationType.SERVLET,
					"--spring.data.redis.port=" + redis.port());
			assertThat(instance.post("/payments/42").body()).isEqualTo("Paid 42");
			instance.whileHeld(LockRequest.of("payment", "42"), () -> {
				HttpResponse<String> conflict = instance.post("/payments/42");
				assertThat(conflict.statusCode()).isEqualTo(409);
				project.assertContainsDocumentedJson(conflict.body());
			});
			redis.kill();
			HttpResponse<String> unavailable = instance.post("/payments/42");
			assertThat(unavailable.statusCode()).isEqualTo(503);
			assertThat(unavailable.headers().firstValue("Retry-After")).isPresent();
		}
	}

	private static void assertNotAcquired(Runnable call) {
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(call::run);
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
