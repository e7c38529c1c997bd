package io.distributedlock.boot.autoconfigure.endpoint;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

import com.jayway.jsonpath.JsonPath;
import io.distributedlock.LockKey;
import io.distributedlock.boot.autoconfigure.endpoint.IncidentSection.Incidents;
import io.distributedlock.boot.autoconfigure.endpoint.LocksDescriptor.HotLockDescriptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.core.env.Environment;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for the lookup on the incident page, and for the messages of invalid requests.
 */
@Tag("all")
class LocksPageTests {

	private static final String PAGE = "/actuator/locks/index.html";

	private static EndpointApplication application;

	@BeforeAll
	static void start() {
		application = EndpointApplication.start(EndpointApplication.EXPOSED, EndpointApplication.UNRESTRICTED);
	}

	@AfterAll
	static void stop() {
		application.close();
	}

	@BeforeEach
	void clear() {
		application.locks().clear();
		application.locks().stores = List.of("redis");
	}

	@ParameterizedTest
	@ValueSource(strings = { "R&D #1+2", "50%", "50%25", "50%deal", "a:b", "a,b", "a/b?c=d", "库存",
			"</textarea><script>'", "end " })
	void typedKeyIsFound(String part) throws Exception {
		application.locks().heldElsewhere(LockKey.of("stock", part));
		assertThat(lookUp("stock", part)).contains("The lock is held in store").doesNotContain("<script");
	}

	@ParameterizedTest
	@ValueSource(strings = { "R&D #1+2", "50%", "a\nb", "\"><script>'" })
	void linkOfAShownKeyLeadsToItsLookup(String part) throws Exception {
		LockKey key = LockKey.of("stock", part);
		application.locks().heldHere(key, 5);
		String page = application.get(PAGE).body();
		String link = Pattern.compile("href=\"([^\"]+)\"").matcher(page).results().findFirst().orElseThrow().group(1);
		application.locks().clear();
		application.locks().heldElsewhere(key);
		assertThat(application.get(PAGE + link).body()).contains("The lock is held in store");
	}

	@Test
	void eachLineOfTheKeyIsAPart() throws Exception {
		application.locks().heldElsewhere(LockKey.of("stock", "@tenant=acme", 42));
		assertThat(lookUp("stock", "@tenant=acme\r\n42\r\n")).contains("The lock is held in store");
		assertThat(lookUp("stock", "@tenant=acme:42")).contains("is not held", "each part of a key on a separate line");
	}

	@Test
	void nameWithoutAKeyIsALockOfItsOwn() throws Exception {
		application.locks().heldElsewhere(LockKey.of("stock", 42));
		application.locks().heldElsewhere(LockKey.of("report:daily"));
		assertThat(lookUp("stock", "")).contains("No key was specified", "may be held").doesNotContain("not held");
		assertThat(lookUp("report:daily", "")).contains("The lock is held in store");
	}

	@Test
	void freeLockAndInvalidRequestAreExplainedOnThePage() throws Exception {
		assertThat(lookUp("stock", "42 ")).contains("The lock is not held in store", "its key is &#39;42 &#39;");
		assertThat(lookUp("", "42")).contains("the lock may be held", "The lock name is blank");
		assertThat(application.get(PAGE + "?id=account:******").body()).contains("the lock may be held",
				"does not identify one lock");
		assertThat(lookUp("", "")).contains("Look up").doesNotContain("Lookup");
	}

	@Test
	void decayedCountIsLabeledAndMaskedKeyIsNotLinked() {
		HotLockDescriptor hot = new HotLockDescriptor("account:******", "account", List.of("******"), "redis", 1, 0,
				Duration.ofSeconds(3));
		LocksDescriptor locks = new LocksDescriptor("test", List.of("redis"), 0, List.of(), 0, List.of(), List.of(hot),
				List.of(), List.of(), 0, List.of(), null, List.of(), List.of());
		assertThat(new LocksPage(locks, new AdviceDescriptor("test", List.of(), List.of()), Incidents.NONE)
			.render(LookupRequest.NONE, () -> null)).contains("\"Recent waits\">fewer than 1<", "halves every minute")
			.doesNotContain("href");
	}

	@Test
	void pastedIdIsAlsoFoundOnASeparateManagementPort() throws Exception {
		try (EndpointApplication separate = EndpointApplication.start(EndpointApplication.EXPOSED,
				"management.server.port=0", "management.server.address=127.0.0.1",
				"management.server.base-path=/manage", "management.endpoints.web.base-path=/")) {
			separate.locks().heldElsewhere(LockKey.of("stock", "a:b"));
			assertThat(send(port(separate, "local.management.port"), "GET /manage/locks?id=stock:a%3Ab"))
				.contains(" 200 ", "HELD");
		}
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
			DELETE | ?id=stock:42                  | pass the value of 'stored.period' as 'period'
			DELETE | /stock/42?period=             | The parameter 'period' or 'token' is missing
			DELETE | ?period=1                     | The parameter 'id' is missing
			DELETE | ?id=stock:42&token=all        | 'token' is 'all'
			DELETE | ?id=stock:42&token=1&period=1 | Specify either 'token'
			GET    | ?limit=many                   | 'limit' is 'many'
			GET    | /stock/42?store=other         | There is no store 'other'
			""")
	void invalidRequestNamesItsCause(String method, String request, String message) throws Exception {
		HttpResponse<String> response = application.send(method, "/actuator/locks" + request, null);
		assertThat(response.statusCode()).isEqualTo(400);
		assertThat(JsonPath.<String>read(response.body(), "message")).contains(message);
	}

	private static String lookUp(String name, String key) throws Exception {
		HttpResponse<String> page = application.get(PAGE + "?name=" + URLEncoder.encode(name, StandardCharsets.UTF_8)
				+ "&key=" + URLEncoder.encode(key, StandardCharsets.UTF_8));
		assertThat(page.statusCode()).isEqualTo(200);
		return page.body();
	}

	private static int port(EndpointApplication running, String property) {
		return running.bean(Environment.class).getRequiredProperty(property, Integer.class);
	}

	private static String send(int port, String request) throws IOException {
		try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
			socket.setSoTimeout(30_000);
			socket.getOutputStream().write((request + " HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.UTF_8));
			return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		}
	}

}
