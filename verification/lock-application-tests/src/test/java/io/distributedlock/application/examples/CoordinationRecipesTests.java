package io.distributedlock.application.examples;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import io.distributedlock.LockInspector;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.beans.factory.BeanCreationException;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Runs the recipes in which two instances share a task or a limited resource.
 */
@Tag("all")
class CoordinationRecipesTests {

	private static final String TIMEOUT = "--distributed-lock.command-timeout=10s";

	private static final String LOG_EXAMPLE = "--logging.level.com.example.demo=info";

	private static final String REPEATABLE_READ = "--spring.datasource.hikari.transaction-isolation=TRANSACTION_REPEATABLE_READ";

	private static final String RATE = "permits = \"5\", minHold = \"1s\"";

	private static final String PARTNER = """
			import io.distributedlock.spring.DistributedLock;
			import org.springframework.transaction.annotation.*;

			@org.springframework.stereotype.Service
			public class Partner {
				@DistributedLock(name = "rate", waitTime = "30s", %s)
				public void limited() { }
				@DistributedLock(name = "partner", permits = "3")
				@Transactional(propagation = Propagation.NOT_SUPPORTED)
				public void locked() { }
				@Transactional(propagation = Propagation.NOT_SUPPORTED)
				public void suspend(Runnable call) { call.run(); }
			}
			""".formatted(RATE);

	private static final Pattern TRIGGER = Pattern.compile("for the trigger of \\S+");

	private static final Pattern CREATED_REPORT = Pattern.compile("Created the report of .+");

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	@Example(page = Page.RECIPES, section = "Nightly job", classes = "NightlyJob")
	void jobRunsOnceForEachTrigger(ExampleProject project, CapturedOutput output) {
		for (int i = 0; i < 2; i++) {
			project.start(WebApplicationType.NONE, TIMEOUT, LOG_EXAMPLE, "--nightly-job.cron=* * * * * *",
					"--logging.level.io.distributedlock.spring.job=debug");
		}
		await(() -> output.getOut().contains("Sent the invoices") && output.getOut().contains("another instance runs"));
		assertThat(TRIGGER.matcher(output.getOut()).results().map(MatchResult::group)).isNotEmpty()
			.doesNotHaveDuplicates();
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	@Example(page = Page.RECIPES, section = "Nightly job", classes = "DailyReports")
	void reportIsCreatedOnceForEachDayAndTenant(ExampleProject project, CapturedOutput output) {
		LocalDate day = LocalDate.of(2020, 1, 1);
		for (int i = 0; i < 2; i++) {
			ExampleInstance instance = project.start(WebApplicationType.NONE, TIMEOUT, LOG_EXAMPLE);
			instance.call("DailyReports", "create", "acme", day);
			instance.call("DailyReports", "create", "globex", day);
			instance.shutDown();
		}
		assertThat(CREATED_REPORT.matcher(output.getOut()).results().map(MatchResult::group)).containsExactly(
				"Created the report of acme for 2020-01-01", "Created the report of globex for 2020-01-01");
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	@Example(page = Page.RECIPES, section = "Migration at startup", classes = "PriceMigration")
	void migrationRunsOnceAndDelaysWebServer(ExampleProject project, CapturedOutput output) {
		project.database().execute("ALTER TABLE price ADD CONSTRAINT low CHECK (amount < 100)");
		assertThatExceptionOfType(BeanCreationException.class).isThrownBy(() -> start(project))
			.withMessageContaining("priceMigration");
		project.database().execute("ALTER TABLE price DROP CONSTRAINT low");
		ExampleInstance first = start(project);
		LockRequest lock = LockRequest.of("migration", "prices-in-cents");
		LockInspector inspector = first.bean(LockInspector.class);
		List<CompletableFuture<Object>> startups = new ArrayList<>();
		first.whileHeld(lock, () -> {
			startups.add(onThread(() -> project.start(WebApplicationType.SERVLET, TIMEOUT,
					"--logging.level.org.springframework.boot.tomcat=info")));
			await(() -> !inspector.find(lock.key(), null).orElseThrow().queue().isEmpty());
			assertThat(output.getOut()).doesNotContain("Tomcat started");
		});
		assertThat(startups.get(0)).succeedsWithin(Duration.ofSeconds(50));
		assertThat(output.getOut()).contains("Tomcat started");
		assertThat(project.database().queryForObject("SELECT amount FROM price", Long.class)).isEqualTo(1200);
	}

	@Test
	@Example(page = Page.RECIPES, section = "Refresh a token once", classes = "AccessTokens")
	void waitingCallersShareOneRefreshedToken(ExampleProject project) {
		ExampleInstance first = start(project);
		ExampleInstance second = start(project);
		String client = UUID.randomUUID().toString();
		Object expired = first.call("AccessTokens", "get", client);
		List<CompletableFuture<Object>> tokens = new ArrayList<>();
		first.whileHeld(LockRequest.of("token-refresh", client), () -> {
			assertThat(second.call("AccessTokens", "get", client)).as("A valid token needs no lock").isEqualTo(expired);
			StringRedisTemplate redis = first.bean(StringRedisTemplate.class);
			assertThat(redis.getExpire("access-token:" + client)).isPositive();
			redis.delete("access-token:" + client);
			for (ExampleInstance instance : List.of(first, second)) {
				tokens.add(onThread(() -> instance.call("AccessTokens", "get", client)));
				await(() -> !instance.bean(LockInspector.class).waiting().isEmpty());
			}
		});
		assertThat(tokens.get(0).join()).isEqualTo(tokens.get(1).join()).isNotEqualTo(expired);
	}

	@Test
	@Example(page = Page.RECIPES, section = "Refresh a token once", classes = "AccessTokens")
	void expiredTokenIsRefreshedInsideTransactionWithSnapshot(ExampleProject project) {
		ExampleInstance instance = project.start(WebApplicationType.NONE, TIMEOUT, REPEATABLE_READ);
		String client = UUID.randomUUID().toString();
		Object expired = instance.call("AccessTokens", "get", client);
		instance.bean(StringRedisTemplate.class).delete("access-token:" + client);
		afterStatement(instance, () -> {
			assertThat(instance.call("AccessTokens", "get", client)).isNotNull().isNotEqualTo(expired);
			assertThat(instance.bean(LockInspector.class).held()).isEmpty();
			assertThatExceptionOfType(IllegalTransactionStateException.class).as("Without NOT_SUPPORTED")
				.isThrownBy(() -> instance.bean(LockTemplate.class)
					.execute(LockRequest.of("token-refresh", client), (lease) -> "token"));
		});
	}

	@Test
	@Example(page = Page.RECIPES, section = "Limit calls to a partner", classes = {})
	void permitIsHeldUntilCommitUnlessCallerSuspendsTransaction(ExampleProject project) throws IOException {
		project.add("Partner", PARTNER);
		ExampleInstance instance = project.start(WebApplicationType.NONE, TIMEOUT, REPEATABLE_READ);
		LockInspector inspector = instance.bean(LockInspector.class);
		Runnable call = () -> instance.call("Partner", "locked");
		afterStatement(instance, () -> {
			instance.call("Partner", "suspend", call);
			assertThat(inspector.held()).isEmpty();
			call.run();
			assertThat(inspector.held()).hasSize(1);
		});
		assertThat(inspector.held()).isEmpty();
	}

	@Test
	@Example(page = Page.RECIPES, section = "Limit calls to a partner", classes = {})
	void permitsWithMinHoldAdmitFiveCallsPerSecond(ExampleProject project) throws IOException {
		assertThat(Page.REPOSITORY.resolve(Page.RECIPES)).content().contains(RATE);
		project.add("Partner", PARTNER);
		List<ExampleInstance> instances = List.of(start(project), start(project));
		List<Long> requested = new ArrayList<>();
		for (int call = 0; call < 16; call++) {
			requested.add(System.nanoTime());
			instances.get(call % 2).call("Partner", "limited");
			if (call >= 5) {
				assertThat(Duration.ofNanos(System.nanoTime() - requested.get(call - 5))).as("Six consecutive calls")
					.isGreaterThan(Duration.ofMillis(950));
			}
		}
		assertThat(Duration.ofNanos(System.nanoTime() - requested.get(0))).as("The permits are used in parallel")
			.isLessThan(Duration.ofSeconds(14));
	}

	@Test
	@Example(page = Page.RECIPES, section = "Limit calls to a partner", classes = "QuoteController")
	void fourthConcurrentCallReceivesTooManyRequests(ExampleProject project) {
		ExampleInstance other = start(project);
		ExampleInstance instance = project.start(WebApplicationType.SERVLET, TIMEOUT);
		LockRequest permit = LockRequest.of("partner").withPermits(3);
		other.whileHeld(permit, () -> other.whileHeld(permit, () -> {
			other.whileHeld(permit, () -> {
				HttpResponse<String> response = instance.post("/quotes/42");
				assertThat(response.statusCode()).isEqualTo(429);
				assertThat(response.headers().firstValue("Retry-After")).hasValue("1");
			});
			assertThat(instance.post("/quotes/42").body()).isEqualTo("Quote 42");
		}));
	}

	@Test
	@Example(page = Page.RECIPES, section = "Hold several seats", classes = "SeatHolds")
	void customerHoldsAllSeatsOrNone(ExampleProject project) {
		ExampleInstance first = start(project);
		List<String> seats = List.of("A3", "A2", "A3");
		Object tokens = first.call("SeatHolds", "hold", "opera", seats);
		first.shutDown();
		ExampleInstance second = start(project);
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> second.call("SeatHolds", "hold", "opera", List.of("A1", "A2")));
		assertThat(second.call("SeatHolds", "isHeld", "opera", seats, tokens)).isEqualTo(true);
		assertThat(second.call("SeatHolds", "isHeld", "opera", seats, Map.of())).isEqualTo(false);
		second.call("SeatHolds", "release", "opera", tokens);
		assertThat((Map<?, ?>) second.call("SeatHolds", "hold", "opera", List.of("A1", "A2", "A3"))).hasSize(3);
		assertThat(second.call("SeatHolds", "isHeld", "opera", seats, tokens)).isEqualTo(false);
	}

	private static ExampleInstance start(ExampleProject project) {
		return project.start(WebApplicationType.NONE, TIMEOUT);
	}

	private static void afterStatement(ExampleInstance instance, Runnable calls) {
		instance.bean(TransactionTemplate.class).executeWithoutResult((status) -> {
			instance.bean(JdbcTemplate.class).queryForList("SELECT 1");
			calls.run();
		});
	}

	// Unlike a pooled thread, a new thread inherits the class loader of the example.
	private static CompletableFuture<Object> onThread(Supplier<Object> call) {
		return CompletableFuture.supplyAsync(call, (task) -> new Thread(task).start());
	}

	private static void await(Callable<Boolean> condition) {
		Awaitility.await().atMost(Duration.ofSeconds(50)).until(condition);
	}

}
