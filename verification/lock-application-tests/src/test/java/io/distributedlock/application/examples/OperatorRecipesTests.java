package io.distributedlock.application.examples;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import com.jayway.jsonpath.JsonPath;
import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.LockInstanceId;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

/**
 * Runs the admin page, and the manual's commands that clear a kept key. The database is
 * PostgreSQL, unless {@code -Dlock.test.mysql.port=PORT} names a MySQL server.
 */
@Tag("all")
@ExtendWith(OutputCaptureExtension.class)
class OperatorRecipesTests {

	private static final List<String> ARGUMENTS = List.of("--distributed-lock.command-timeout=10s",
			"--distributed-lock.ttl=60s", "--management.endpoints.web.exposure.include=locks",
			"--management.endpoint.locks.access=unrestricted", "--logging.level.com.example.demo=info");

	@Test
	@Example(page = Page.RECIPES, section = "Admin page", classes = "OrderLockController")
	void adminPageShowsAndBreaksLock(ExampleProject project, CapturedOutput output) {
		ExampleInstance instance = start(project, List.of());
		String page = "/admin/orders/42/lock";
		assertThat(instance.<Boolean>read(page, "$.locked")).isFalse();
		Instant before = Instant.now().minusSeconds(1);
		Lease lease = instance.bean(LockTemplate.class).acquire(LockRequest.of("order", 42));
		assertThat(instance.<String>read(page, "$.holder")).isEqualTo(instance.bean(LockInstanceId.class).value());
		assertThat(List.<String>of(instance.read(page, "$.since"),
				instance.read("/actuator/locks?id=order:42", "$.stored.since")))
			.allSatisfy((since) -> assertThat(Instant.parse(since)).isBetween(before, Instant.now()));
		Long token = instance.read(page, "$.token");
		assertThat(instance.post(page + "/release?token=" + token).body()).isEqualTo("true");
		assertThat(instance.post(page + "/release?token=" + token).body()).isEqualTo("false");
		assertThat(instance.<Boolean>read(page, "$.locked")).isFalse();
		assertThat(lease.release()).isFalse();
		assertThat(output.getOut()).contains("the force release with token " + token + " has succeeded");
	}

	@Test
	@Example(page = Page.RECIPES, section = "Nightly job", classes = "DailyReports")
	void clearedJobRunsOnceMoreOnRedis(ExampleProject project, CapturedOutput output) throws Exception {
		assertJobIsRepeated(project, output, "redis", List.of());
	}

	@Test
	@Example(page = Page.RECIPES, section = "Nightly job", classes = "DailyReports")
	void clearedJobRunsOnceMoreOnDatabase(ExampleProject project, CapturedOutput output) throws Exception {
		List<String> arguments = new ArrayList<>(List.of("--distributed-lock.jdbc.enabled=true",
				"--distributed-lock.store=jdbc", "--distributed-lock.jdbc.initialize-schema=always"));
		Integer mySqlPort = Integer.getInteger("lock.test.mysql.port");
		if (mySqlPort != null) {
			arguments.add("--spring.datasource.url=jdbc:mysql://127.0.0.1:" + mySqlPort + "/test");
			arguments.add("--spring.datasource.username=root");
		}
		assertJobIsRepeated(project, output, "jdbc", arguments);
	}

	private static void assertJobIsRepeated(ExampleProject project, CapturedOutput output, String store,
			List<String> arguments) throws Exception {
		ExampleInstance keeper = start(project, arguments);
		ExampleInstance other = start(project, arguments);
		assertThat(runsAfterTrigger(output, keeper, other, keeper)).isOne();
		String lookup = curl(other, 0, "");
		assertThat(JsonPath.<String>read(lookup, "$.store")).isEqualTo(store);
		String first = JsonPath.read(lookup, "$.stored.period");
		assertThat(curl(other, 1, first)).contains("CLEARED");
		Awaitility.await().atMost(Duration.ofSeconds(10)).until(() -> runsAfterTrigger(output, keeper) == 2);
		assertThat(curl(other, 1, first)).contains("PERIOD_MISMATCH");
		assertThat(runsAfterTrigger(output, other, keeper)).isEqualTo(2);

		assertThat(curl(keeper, 1, JsonPath.read(curl(keeper, 0, ""), "$.stored.period"))).contains("CLEARED");
		assertThat(runsAfterTrigger(output, other, keeper, other)).isEqualTo(3);
		assertThat(curl(keeper, 1, JsonPath.read(curl(other, 0, ""), "$.stored.period"))).contains("CLEARED");
	}

	private static int runsAfterTrigger(CapturedOutput output, ExampleInstance... instances) {
		for (ExampleInstance instance : instances) {
			instance.call("DailyReports", "create", "acme", LocalDate.of(2026, 11, 20));
		}
		return StringUtils.countOccurrencesOf(output.getOut(), "Created the report of acme");
	}

	/** Runs a line of the manual with the address of an instance and a real period. */
	private static String curl(ExampleInstance instance, int line, String period)
			throws IOException, InterruptedException {
		String documented = Page.read("docs/reference/operations.md")
			.blocks()
			.stream()
			.filter((block) -> block.section().equals("Clearing a kept key"))
			.flatMap((block) -> block.code().lines())
			.toList()
			.get(line);
		String command = documented.replace("localhost:8080", instance.address())
			.replace("-u operator", "-s --noproxy 127.0.0.1 -m 30 -u operator:secret")
			.replaceAll("period=[\\d-]+", "period=" + period)
			.replace("'", "");
		Process process;
		try {
			process = new ProcessBuilder(command.split(" ")).start();
		}
		catch (IOException ex) {
			return abort("curl is not on the PATH");
		}
		String body = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		assertThat(process.waitFor()).as("exit code of %s", command).isZero();
		return body;
	}

	private static ExampleInstance start(ExampleProject project, List<String> arguments) {
		return project.start(WebApplicationType.SERVLET,
				Stream.concat(ARGUMENTS.stream(), arguments.stream()).toArray(String[]::new));
	}

}
