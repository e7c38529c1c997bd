package io.distributedlock.application.examples;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.core.env.Environment;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs the edit lock recipe on two instances.
 */
@Tag("gate")
class EditLockTests {

	private static final String PAGE = "docs/reference/detached-locks.md";

	private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	@Test
	void everyJavaBlockHasTest() {
		assertThat(Page.read(PAGE).blocks("java")).hasSize(1);
	}

	@Test
	@Example(page = PAGE, section = "Edit lock", classes = "DocumentController")
	@Tag("long")
	void oneUserEditsAtATime(ExampleProject project) {
		ExampleInstance a = project.start(WebApplicationType.SERVLET, "--distributed-lock.command-timeout=10s");
		ExampleInstance b = project.start(WebApplicationType.SERVLET, "--distributed-lock.command-timeout=10s");
		String alice = open(a, "alice");
		assertThat(b.post("/documents/1/lock?user=bob").statusCode()).isEqualTo(409);
		assertThat(send(b, "GET", "/lock", "").body()).isEqualTo("{\"editor\":\"alice\"}");
		assertThat(send(b, "PUT", "/lock", alice).statusCode()).isEqualTo(200);
		assertThat(send(b, "PUT", "", "wrong").statusCode()).isEqualTo(412);
		assertThat(send(b, "PUT", "", alice).statusCode()).isEqualTo(200);
		assertThat(project.database().queryForObject("SELECT content FROM document", String.class)).isEqualTo("Edited");
		assertThat(send(b, "DELETE", "/lock", alice).statusCode()).isEqualTo(200);
		assertThat(send(a, "GET", "/lock", "").statusCode()).isEqualTo(404);

		String bob = open(b, "bob");
		assertThat(send(a, "DELETE", "/lock", alice).statusCode()).isEqualTo(200);
		assertThat(send(a, "PUT", "/lock", alice).statusCode()).isEqualTo(412);
		assertThat(send(a, "GET", "/lock", "").body()).contains("bob");
		project.database().update("UPDATE document SET fence = fence + 1");
		assertThat(send(a, "PUT", "", bob).statusCode()).isEqualTo(412);

		assertThat(a.post("/documents/2/lock?user=bob").statusCode()).isEqualTo(404);
		assertThat(a.post("/documents/2/lock?user=bob").statusCode()).as("not left locked").isEqualTo(404);
	}

	private static String open(ExampleInstance instance, String user) {
		HttpResponse<String> response = instance.post("/documents/1/lock?user=" + user);
		assertThat(response.statusCode()).isEqualTo(200);
		return (String) JsonParserFactory.getJsonParser().parseMap(response.body()).get("token");
	}

	private HttpResponse<String> send(ExampleInstance instance, String method, String path, String token) {
		String port = instance.bean(Environment.class).getRequiredProperty("local.server.port");
		HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/documents/1" + path))
			.timeout(Duration.ofSeconds(60))
			.headers("Lock-Token", token, "Content-Type", "text/plain")
			.method(method, HttpRequest.BodyPublishers.ofString(path.isEmpty() ? "Edited" : ""))
			.build();
		return this.http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
	}

}
