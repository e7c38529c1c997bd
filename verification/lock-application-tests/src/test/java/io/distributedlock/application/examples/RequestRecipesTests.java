package io.distributedlock.application.examples;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import javax.sql.DataSource;

import io.distributedlock.LockInspector;
import io.distributedlock.LockRequest;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs the recipes for a webhook and for a background export.
 */
@Tag("all")
@ExtendWith(OutputCaptureExtension.class)
class RequestRecipesTests {

	private static final String WEBHOOK = "/webhooks/payments";

	private static final String TIMEOUT = "--distributed-lock.command-timeout=10s";

	private static final String[] ONE_THREAD = { TIMEOUT, "--server.tomcat.threads.max=1",
			"--server.tomcat.threads.min-spare=1", "--spring.task.execution.pool.core-size=1",
			"--spring.task.execution.pool.max-size=1", "--spring.task.execution.pool.queue-capacity=1",
			"--logging.level.com.example.demo=info" };

	/** Processes an event, and halts the JVM before or after the commit. */
	private static final String CRASH = """
			import org.springframework.boot.SpringApplication;
			import org.springframework.context.annotation.Bean;
			import org.springframework.jdbc.core.JdbcTemplate;
			import org.springframework.transaction.support.*;

			public class Crash {
				static String moment;
				@Bean JdbcTemplate jdbc(javax.sql.DataSource database) {
					return new JdbcTemplate(database) {
						public int update(String sql, Object... values) {
							TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
								public void beforeCommit(boolean readOnly) { haltAt("before"); }
								public void afterCommit() { haltAt("after"); }
							});
							return super.update(sql, values);
						}
					};
				}
				static void haltAt(String now) { if (now.equals(moment)) Runtime.getRuntime().halt(9); }
				public static void main(String[] args) throws Exception {
					moment = args[0];
					SpringApplication.run(new Class<?>[] { DemoApplication.class, Crash.class }, args)
						.getBean(PaymentWebhook.class).receive(new PaymentWebhook.Event(moment, moment, 100));
					System.exit(0);
				}
			}
			""";

	private static final String ANNOTATED_EXPORTS = """
			import java.util.concurrent.CompletableFuture;
			import io.distributedlock.spring.DistributedLock;
			import org.springframework.scheduling.annotation.*;

			@org.springframework.stereotype.Service
			@EnableAsync
			public class AnnotatedExports {
				@Async @DistributedLock(name = "export", waitTime = "0s")
				public void async() { }
				@DistributedLock(name = "export", waitTime = "0s")
				public CompletableFuture<Void> future() { return CompletableFuture.completedFuture(null); }
				@org.springframework.context.annotation.Bean
				static org.springframework.core.task.TaskDecorator lockTaskDecorator() { return (task) -> task; }
			}
			""";

	@Test
	@Example(page = Page.RECIPES, section = "Webhook", classes = "PaymentWebhook")
	void eventIsProcessedOnceDespiteDuplicatesAndFailures(ExampleProject project) {
		ExampleInstance instance = project.start(WebApplicationType.SERVLET, List.of(Database.class), TIMEOUT);
		Database database = instance.bean(Database.class);
		CompletableFuture<Integer> duplicate = new CompletableFuture<>();
		database.afterNextPayment = () -> duplicate.complete(send(instance, "first"));
		assertThat(send(instance, "first")).isEqualTo(200);
		assertThat(duplicate).as("A duplicate during the first call").isCompletedWithValue(409);
		assertThat(Callers.run(18, (index) -> send(instance, "first"))).as("Concurrent duplicates after the first call")
			.containsOnly(200);
		for (Exception failure : List.of(new IOException("checked"), new IllegalStateException("unchecked"))) {
			database.afterNextPayment = () -> {
				throw failure;
			};
			assertThat(send(instance, failure.getMessage())).isEqualTo(500);
			assertThat(payments(project)).doesNotContain(failure.getMessage());
			assertThat(send(instance, failure.getMessage())).isEqualTo(200);
		}
		assertThat(payments(project)).containsExactlyInAnyOrder("first", "checked", "unchecked");
	}

	@Test
	@Example(page = Page.RECIPES, section = "Webhook", classes = "PaymentWebhook")
	void eventIsProcessedOnceDespiteCrashBeforeOrAfterCommit(ExampleProject project) throws Exception {
		project.add("Crash", CRASH);
		ExampleInstance survivor = project.start(WebApplicationType.SERVLET, TIMEOUT);
		for (String moment : List.of("before", "after")) {
			Process process = project.startProcess("Crash", moment, "--spring.main.web-application-type=none",
					"--distributed-lock.ttl=10s", "--distributed-lock.command-timeout=1500ms");
			try {
				assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
				assertThat(process.exitValue()).isEqualTo(9);
			}
			finally {
				process.destroyForcibly();
			}
			assertThat(payments(project).contains(moment)).isEqualTo(moment.equals("after"));
			assertThat(send(survivor, moment)).isEqualTo(409);
			await(() -> send(survivor, moment) == 200);
		}
		assertThat(payments(project)).containsExactlyInAnyOrder("before", "after");
	}

	@Test
	@Example(page = Page.RECIPES, section = "Background export", classes = "ExportController")
	void duplicateExportIsRejectedOnEveryInstance(ExampleProject project, CapturedOutput output) {
		ExampleInstance first = project.start(WebApplicationType.SERVLET, ONE_THREAD);
		ExampleInstance second = project.start(WebApplicationType.SERVLET, ONE_THREAD);
		CompletableFuture<Void> blocker = blockExecutor(first);
		try {
			assertThat(first.post("/exports/7").statusCode()).isEqualTo(202);
			assertThat(List.of(first.post("/exports/7"), second.post("/exports/7")))
				.extracting(HttpResponse::statusCode)
				.containsExactly(409, 409);
			assertThat(isRunning(second, 7)).isTrue();
			assertThat(first.post("/exports/8").statusCode()).as("The executor's queue is full").isEqualTo(500);
			assertThat(isRunning(second, 8)).isFalse();
		}
		finally {
			blocker.complete(null);
		}
		await(() -> !isRunning(second, 7));
		assertThat(output.getOut()).containsOnlyOnce("Exported 7").doesNotContain("another thread");
		assertThat(second.post("/exports/7").statusCode()).isEqualTo(202);
	}

	@Test
	@Example(page = Page.RECIPES, section = "Background export", classes = "ExportController")
	void shutdownWaitsForExport(ExampleProject project, CapturedOutput output) {
		ExampleInstance instance = project.start(WebApplicationType.SERVLET, ONE_THREAD);
		CompletableFuture<Void> blocker = blockExecutor(instance);
		assertThat(instance.post("/exports/7").statusCode()).isEqualTo(202);
		blocker.completeOnTimeout(null, 3, TimeUnit.SECONDS);
		instance.shutDown();
		assertThat(output.getOut()).contains("Exported 7").doesNotContain("Export 7 failed");
	}

	@Test
	@Example(page = Page.RECIPES, section = "Background export", classes = {})
	void asynchronousMethodReturnsBeforeItIsRejected(ExampleProject project) throws IOException {
		project.add("AnnotatedExports", ANNOTATED_EXPORTS);
		ExampleInstance instance = project.start(WebApplicationType.NONE, TIMEOUT);
		LockInspector inspector = instance.bean(LockInspector.class);
		instance.whileHeld(LockRequest.of("export"), () -> {
			instance.call("AnnotatedExports", "async");
			instance.call("AnnotatedExports", "future");
			await(() -> inspector.statistics().get(0).refused() == 2);
		});
	}

	private static int send(ExampleInstance instance, String id) {
		return instance.postJson(WEBHOOK, "{\"id\":\"%s\",\"orderId\":\"%1$s\",\"cents\":100}".formatted(id))
			.statusCode();
	}

	private static List<String> payments(ExampleProject project) {
		return project.database().queryForList("SELECT order_id FROM payment", String.class);
	}

	private static boolean isRunning(ExampleInstance instance, int id) {
		return instance.<Boolean>read("/exports/" + id, "$.running");
	}

	/** Occupies the executor's thread until the returned future is completed. */
	private static CompletableFuture<Void> blockExecutor(ExampleInstance instance) {
		CompletableFuture<Void> blocker = new CompletableFuture<>();
		instance.context().getBean("applicationTaskExecutor", ThreadPoolTaskExecutor.class).execute(blocker::join);
		return blocker;
	}

	private static void await(Callable<Boolean> condition) {
		Awaitility.await().atMost(Duration.ofSeconds(50)).until(condition);
	}

	/** Lets a test act in the webhook's transaction, and throw a checked exception. */
	static class Database extends JdbcTemplate {

		volatile Callable<?> afterNextPayment = () -> null;

		Database(DataSource dataSource) {
			super(dataSource);
		}

		@Override
		public int update(String sql, Object... values) {
			int rows = super.update(sql, values);
			if (sql.startsWith("INSERT INTO payment")) {
				Callable<?> action = this.afterNextPayment;
				this.afterNextPayment = () -> null;
				Database.<RuntimeException>call(action);
			}
			return rows;
		}

		@SuppressWarnings("unchecked")
		private static <E extends Exception> void call(Callable<?> action) throws E {
			try {
				action.call();
			}
			catch (Exception ex) {
				throw (E) ex;
			}
		}

	}

}
