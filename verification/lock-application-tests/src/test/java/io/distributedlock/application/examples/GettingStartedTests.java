package io.distributedlock.application.examples;

import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockInspector;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.WebApplicationType;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Follows the steps of the getting-started guide.
 */
@Tag("all")
class GettingStartedTests {

	@Test
	@Example(page = Page.GETTING_STARTED, classes = "ReportController")
	void secondInstanceRespondsWithConflict(ExampleProject project) {
		ExampleInstance first = project.start(WebApplicationType.SERVLET);
		ExampleInstance second = project.start(WebApplicationType.SERVLET);
		assertThat(second.post("/reports/42").body()).isEqualTo("Created report 42");
		CompletableFuture<HttpResponse<String>> slow = first.postAsync("/reports/42?seconds=5", "");
		Awaitility.await()
			.atMost(Duration.ofSeconds(30))
			.until(() -> !first.bean(LockInspector.class).held().isEmpty());
		HttpResponse<String> rejected = second.post("/reports/42");
		assertThat(rejected.statusCode()).isEqualTo(409);
		project.assertContainsDocumentedJson(rejected.body());
		assertThat(second.post("/reports/43").body()).isEqualTo("Created report 43");
		assertThat(slow.join().body()).isEqualTo("Created report 42");
		assertThat(second.post("/reports/42").statusCode()).isEqualTo(200);
	}

	@Test
	@Example(page = Page.GETTING_STARTED, classes = { "ReportController", "ReportControllerTests" })
	void documentedTestPasses(ExampleProject project) {
		project.assertTestsPass("ReportControllerTests");
	}

}
