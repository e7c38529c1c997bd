package io.distributedlock.application.examples;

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
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.beans.factory.BeanCreationException;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Runs the recipes in which two instances share a task or a limited resource.
 */
@Tag("all")
class CoordinationRecipesTests {

	private static final String TIMEOUT = "--distributed-lock.command-timeout=10s";

	private static final String LOG_EXAMPLE = "--logging.level.com.example.demo=info";

	private static final Pattern CREATED_REPORT = Pattern.compile("Created the report of .+");

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	@Example(page = Page.RECIPES, section = "Nightly job", classes = { "DailyReports", "NightlyJob" })
	void jobRunsOnceForEachDayAndTenant(ExampleProject project, CapturedOutput output) {
		ExampleInstance first = project.start(WebApplicationType.NONE, TIMEOUT, LOG_EXAMPLE);
		first.call("NightlyJob", "run");
		first.shutDown();
		ExampleInstance late = project.start(WebApplicationType.NONE, TIMEOUT, LOG_EXAMPLE,
				"--nightly-job.cron=* * * * * *");
		await(() -> output.getOut().contains("Skipped the report of initech"));
		late.call("DailyReports", "create", "acme", LocalDate.of(2020, 1, 1));
		assertThat(output.getOut()).contains("Created the report of globex", "Created the report of initech");
		assertThat(CREATED_REPORT.matcher(output.getOut()).results().map(MatchResult::group)).doesNotHaveDuplicates()
			.contains("Created the report of acme for 2020-01-01");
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
	@Example(page = Page.RECIPES, section = "Limit calls to a partner", classes = "QuoteController")
	void fourthConcurrentCallReceivesTooManyRequests(ExampleProject project) {
		ExampleInstance other = start(project);
		ExampleInstance instance = project.start(WebApplicationType.SERVLET, TIMEOUT,
				"--distributed-lock.problem-details.enabled=true");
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

	// Unlike a pooled thread, a new thread inherits the class loader of the example.
	private static CompletableFuture<Object> onThread(Supplier<Object> call) {
		return CompletableFuture.supplyAsync(call, (task) -> new Thread(task).start());
	}

	private static void await(Callable<Boolean> condition) {
		Awaitility.await().atMost(Duration.ofSeconds(50)).until(condition);
	}

}
