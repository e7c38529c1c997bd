package io.distributedlock.application.examples;

import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.micrometer.core.instrument.MeterRegistry;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.WebApplicationType;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Runs examples of the guide, with bodies in place of their ellipses.
 */
@Tag("all")
class GuideTests {

	private static final String GUIDE = "docs/guide/annotation.md";

	private static final String JOBS = "docs/reference/jobs.md";

	private static final String TESTING = "docs/guide/testing.md";

	private static final String TIMEOUT = "--distributed-lock.command-timeout=10s";

	private static final String SERVICE = """
			import java.math.BigDecimal;
			import io.distributedlock.*;
			import io.distributedlock.spring.*;
			import org.springframework.scheduling.annotation.*;
			import org.springframework.transaction.annotation.Transactional;
			import org.springframework.web.bind.annotation.*;

			@RestController
			@EnableScheduling
			public class Guide {
				@org.springframework.beans.factory.annotation.Autowired
				org.springframework.jdbc.core.JdbcTemplate jdbc;
				record Quote(String source) { }
				record Catalog(String id) { }
				record OrderForm(String product) { }
				record Order(String product) { }
				public record Line(String sku, int quantity) { }
				public record Cart(java.util.List<Line> lines) { }
				%s
			}
			""";

	@Test
	@Example(page = GUIDE, classes = {})
	void fallbackHandlesContentionButOutageOnlyWithParameter(ExampleProject project) throws IOException {
		String methods = methods("Quote refresh(", "return new Quote(\"fresh\");", "return new Quote(\"cached\");");
		String withParameter = methods.replace("cachedQuote(String id", "cachedQuote(String id, LockException ex")
			.replace("cachedQuote", "cachedPrice")
			.replace("refresh", "price");
		project.add("Guide", SERVICE.formatted(methods + withParameter));
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			ExampleInstance instance = project.start(WebApplicationType.NONE,
					"--spring.data.redis.port=" + redis.port());
			assertThat(instance.call("Guide", "refresh", "42")).asString().contains("fresh");
			instance.whileHeld(LockRequest.of("quote", "42"),
					() -> assertThat(instance.call("Guide", "refresh", "42")).asString().contains("cached"));
			redis.kill();
			assertThatExceptionOfType(LockStoreException.class)
				.isThrownBy(() -> instance.call("Guide", "refresh", "42"));
			assertThat(instance.call("Guide", "price", "42")).asString().contains("cached");
		}
	}

	@Test
	@Example(page = GUIDE, classes = {})
	void failedPaymentCanBeRetriedButCompletedOneCannot(ExampleProject project) throws IOException {
		project.database().execute("CREATE SEQUENCE attempt; CREATE TABLE payment (id text)");
		project.add("Guide", SERVICE.formatted(methods("void pay(", """
				jdbc.update("INSERT INTO payment VALUES (?)", paymentId);
				if (jdbc.queryForObject("SELECT nextval('attempt')", Long.class) == 1) throw new Exception("declined");
				""").replace("String paymentId)", "String paymentId) throws Exception")));
		ExampleInstance instance = project.start(WebApplicationType.NONE);
		assertThatException().isThrownBy(() -> instance.call("Guide", "pay", "42"))
			.withStackTraceContaining("declined");
		instance.call("Guide", "pay", "42");
		assertNotAcquired(() -> instance.call("Guide", "pay", "42"));
		assertThat(project.database().queryForList("SELECT id FROM payment", String.class)).containsExactly("42");
	}

	@Test
	@Example(page = TESTING, classes = {})
	void springTestsResetTheStoreAdvanceItsClockAndShareIt(ExampleProject project) throws IOException {
		project.add("Payments", """
				import io.distributedlock.spring.*;
				import org.springframework.transaction.annotation.Transactional;

				@org.springframework.stereotype.Service
				public class Payments { %s }
				""".formatted(methods("void pay(", "")));
		project.add("PaymentTests", """
				import java.time.Duration;
				import io.distributedlock.*;
				import io.distributedlock.test.*;
				import org.junit.jupiter.api.*;
				import org.springframework.beans.factory.annotation.Autowired;
				import org.springframework.boot.builder.SpringApplicationBuilder;
				import org.springframework.boot.test.context.SpringBootTest;
				import org.springframework.context.annotation.Import;
				import static org.assertj.core.api.Assertions.*;
				""" + block(TESTING, "class PaymentTests"));
		project.assertTestsPass("PaymentTests");
	}

	@Test
	@Example(page = GUIDE, classes = {})
	void oppositeTransfersLoseNoUpdate(ExampleProject project) throws IOException {
		project.database().execute("CREATE TABLE account AS SELECT unnest(ARRAY['alice', 'bob']) AS id, 1000 AS cents");
		project.add("Guide", SERVICE.formatted(methods("void transfer(",
				"""
						for (String id : new String[] { from, to }) {
							LockContext.current(LockKey.of("account", id)).orElseThrow().assertHeld();
							BigDecimal cents = jdbc.queryForObject("SELECT cents FROM account WHERE id = ?", BigDecimal.class, id);
							jdbc.update("UPDATE account SET cents = ? WHERE id = ?", id.equals(to) ? cents.add(amount) : cents.subtract(amount), id);
						}
						""")));
		List<ExampleInstance> instances = List.of(project.start(WebApplicationType.NONE),
				project.start(WebApplicationType.NONE));
		Callers.run(60,
				(index) -> (index % 2 == 0) ? instances.get(0).call("Guide", "transfer", "alice", "bob", BigDecimal.TEN)
						: instances.get(1).call("Guide", "transfer", "bob", "alice", BigDecimal.ONE));
		assertThat(project.database().queryForList("SELECT cents FROM account ORDER BY id", Long.class))
			.containsExactly(730L, 1270L);
	}

	@Test
	@Example(page = GUIDE, classes = {})
	void cartsWithDifferentQuantitiesLoseNoUpdate(ExampleProject project) throws IOException {
		project.database().execute("CREATE TABLE product AS SELECT unnest(ARRAY['A', 'B']) AS sku, 100 AS stock");
		project.add("Guide",
				SERVICE.formatted("@PostMapping(\"/carts\")" + methods("void checkOut(",
						"""
								for (Line line : cart.lines()) {
									LockContext.current(LockKey.of("stock", line.sku())).orElseThrow().assertHeld();
									int stock = jdbc.queryForObject("SELECT stock FROM product WHERE sku = ?", Integer.class, line.sku());
									jdbc.update("UPDATE product SET stock = ? WHERE sku = ?", stock - line.quantity(), line.sku());
								}
								""")
					.replace("(Cart cart", "(@RequestBody Cart cart")));
		ExampleInstance instance = project.start(WebApplicationType.SERVLET, "--distributed-lock.wait-time=60s",
				TIMEOUT);
		String cart = "{\"lines\":[{\"sku\":\"%s\",\"quantity\":1},{\"sku\":\"%s\",\"quantity\":2}]}";
		List<String> carts = List.of(cart.formatted("A", "B"), cart.formatted("B", "A"), "{\"lines\":[]}");
		assertThat(Callers.run(60, (index) -> instance.postJson("/carts", carts.get(index % 3)).statusCode()))
			.containsOnly(200);
		assertThat(project.database().queryForList("SELECT stock FROM product", Integer.class)).containsExactly(40, 40);
	}

	@Test
	@Example(page = GUIDE, classes = {})
	void shipmentAndRestockOfOneLineExcludeEachOther(ExampleProject project) throws IOException {
		project.add("Guide",
				"import java.util.List;"
						+ SERVICE.replace("Line(String sku, int quantity)", "Line(String warehouse, String sku)")
							.formatted(methods("void ship(", "", "")
									+ "public List<Line> lines() { return List.of(new Line(\"north\", \"A\")); }"));
		ExampleInstance instance = project.start(WebApplicationType.NONE, "--distributed-lock.wait-time=0s", TIMEOUT);
		Runnable ship = () -> instance.call("Guide", "ship", instance.call("Guide", "lines"));
		Runnable restock = () -> instance.call("Guide", "restock", "north", "A");
		for (Runnable call : List.of(ship, restock)) {
			call.run();
			instance.whileHeld(LockRequest.of("stock", List.of("north", "A")), () -> assertNotAcquired(call));
		}
	}

	@Test
	@Example(page = GUIDE, classes = {})
	void lockAllOnTheCallerCoversALoopOfLocksAtRepeatableRead(ExampleProject project) throws IOException {
		project.database().execute("CREATE TABLE product AS SELECT unnest(ARRAY['A', 'B']) AS sku, 100 AS stock");
		project.add("Guide", SERVICE
			.formatted("@org.springframework.beans.factory.annotation.Autowired LockTemplate locks;"
					+ methods("void checkOut(",
							"""
									cart.lines().forEach((line) -> locks.execute(LockRequest.of("stock", line.sku()),
											(lease) -> jdbc.update("UPDATE product SET stock = stock - 1 WHERE sku = ?", line.sku())));
									""")
					+ """
							public Cart cart(String skus) {
								return new Cart(skus.chars().mapToObj((sku) -> new Line(Character.toString(sku), 1)).toList());
							}
							"""));
		ExampleInstance instance = project.start(WebApplicationType.NONE, "--distributed-lock.wait-time=60s",
				"--spring.datasource.hikari.transaction-isolation=TRANSACTION_REPEATABLE_READ", TIMEOUT);
		Callers.run(100, (index) -> instance.call("Guide", "checkOut",
				instance.call("Guide", "cart", (index % 2 == 0) ? "AB" : "BA")));
		assertThat(project.database().queryForList("SELECT stock FROM product", Integer.class)).containsExactly(0, 0);
	}

	@Test
	@Example(page = Page.RECIPES, section = "A parent and its children", classes = { "Ledger", "Accounts" })
	void closingCanUseTheAccountOfAWaitingBooking(ExampleProject project) {
		ExampleInstance closing = project.start(WebApplicationType.NONE, TIMEOUT);
		ExampleInstance booking = project.start(WebApplicationType.NONE, TIMEOUT);
		CompletableFuture<Object> booked = closing.bean(LockTemplate.class)
			.execute(LockRequest.of("company", "acme"), (lease) -> {
				CompletableFuture<Object> call = CompletableFuture
					.supplyAsync(() -> booking.call("Ledger", "book", "acme", "profit"));
				Awaitility.await().until(() -> !booking.bean(LockInspector.class).waiting().isEmpty());
				closing.call("Ledger", "closeYear", "acme");
				assertThat(call).isNotDone();
				return call;
			});
		assertThat(booked).succeedsWithin(Duration.ofSeconds(30));
	}

	@Test
	@Example(page = GUIDE, classes = {})
	void readersShareLockAndWriterRunsAlone(ExampleProject project) throws IOException {
		project.add("Guide", SERVICE.formatted(methods("Catalog show(", "return new Catalog(id);", "")));
		ExampleInstance instance = project.start(WebApplicationType.NONE, "--distributed-lock.wait-time=100ms");
		instance.call("Guide", "update", "books");
		instance.whileHeld(LockRequest.of("catalog", "books").withMode(LockMode.READ), () -> {
			assertThat(instance.call("Guide", "show", "books")).asString().contains("books");
			assertNotAcquired(() -> instance.call("Guide", "update", "books"));
		});
		instance.whileHeld(LockRequest.of("catalog", "books"),
				() -> assertNotAcquired(() -> instance.call("Guide", "show", "books")));
	}

	@Test
	@Example(page = GUIDE, classes = {})
	void duplicateRequestReceivesConflict(ExampleProject project) throws IOException {
		project.add("Guide", SERVICE
			.formatted("@PostMapping(\"/orders\")" + methods("Order submit(", "return new Order(form.product());")));
		ExampleInstance instance = project.start(WebApplicationType.SERVLET, List.of(RecipesTests.LoginFilter.class),
				"--distributed-lock.locks.order.keep-for=5m", TIMEOUT);
		assertThat(order(instance, "alice", "book")).isEqualTo(200);
		assertThat(order(instance, "alice", "book")).isEqualTo(409);
		assertThat(order(instance, "alice", "pen")).isEqualTo(200);
		assertThat(order(instance, "bob", "book")).isEqualTo(200);
	}

	@Test
	@Example(page = JOBS, classes = {})
	void eachTriggerRunsOnOnlyOneInstance(ExampleProject project) throws IOException {
		project.database().execute("CREATE TABLE run (id int)");
		project.add("Guide",
				SERVICE
					.formatted(block(JOBS, "void send(").replace("...", "jdbc.update(\"INSERT INTO run VALUES (1)\");")
						.replace("0 0 2 * * *", "* * * * * *")));
		List<ExampleInstance> instances = List.of(project.start(WebApplicationType.NONE),
				project.start(WebApplicationType.NONE));
		Awaitility.await()
			.atMost(Duration.ofSeconds(20))
			.until(() -> instances.stream().allMatch(GuideTests::jobHasReturnedNormally));
		IntSupplier runs = () -> project.database().queryForObject("SELECT count(*) FROM run", Integer.class);
		long from = Instant.now().getEpochSecond();
		int before = runs.getAsInt();
		Awaitility.await().until(() -> runs.getAsInt() >= before + 5);
		// One run can belong to an earlier trigger.
		assertThat(runs.getAsInt() - before).isLessThanOrEqualTo((int) (Instant.now().getEpochSecond() - from) + 1);
	}

	@Test
	@Example(page = GUIDE, classes = {})
	void applicationsShareLocksOnlyWithSameTables(ExampleProject project) {
		ExampleInstance shop = startOnDatabase(project, "shop", "shop_lock");
		ExampleInstance admin = startOnDatabase(project, "admin", "shop_lock");
		ExampleInstance blog = startOnDatabase(project, "blog", "blog_lock");
		LockRequest request = LockRequest.of("stock", 42).withWaitTime(Duration.ZERO);
		shop.whileHeld(request, () -> {
			assertThat(admin.bean(LockTemplate.class).tryAcquire(request)).isEmpty();
			blog.bean(LockTemplate.class).executeWithoutResult(request, Lease::assertHeld);
		});
	}

	private static ExampleInstance startOnDatabase(ExampleProject project, String name, String table) {
		return project.start(WebApplicationType.NONE, "--spring.application.name=" + name,
				"--distributed-lock.jdbc.enabled=true", "--distributed-lock.store=jdbc",
				"--distributed-lock.jdbc.initialize-schema=always", "--distributed-lock.jdbc.table=" + table, TIMEOUT);
	}

	private static int order(ExampleInstance instance, String user, String product) {
		return instance.postJson("/orders", "{\"product\":\"" + product + "\"}", "X-User", user).statusCode();
	}

	private static boolean jobHasReturnedNormally(ExampleInstance instance) {
		return instance.bean(MeterRegistry.class)
			.find("tasks.scheduled.execution")
			.tag("outcome", "SUCCESS")
			.timer() != null;
	}

	private static String block(String page, String signature) {
		return Page.read(page)
			.blocks("java")
			.stream()
			.map(Page.Block::code)
			.filter((block) -> block.contains(signature))
			.findFirst()
			.orElseThrow()
			.replaceAll("(?m)^import .*", "");
	}

	private static String methods(String signature, String... bodies) {
		String code = block(GUIDE, signature);
		for (String body : bodies) {
			code = code.replaceFirst(Pattern.quote("..."), Matcher.quoteReplacement(body));
		}
		return code;
	}

	private static void assertNotAcquired(Runnable call) {
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(call::run);
	}

}
