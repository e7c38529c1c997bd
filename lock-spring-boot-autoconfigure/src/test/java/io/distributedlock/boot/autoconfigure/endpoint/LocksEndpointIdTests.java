package io.distributedlock.boot.autoconfigure.endpoint;

import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

import com.jayway.jsonpath.JsonPath;
import io.distributedlock.LockKey;
import io.distributedlock.boot.autoconfigure.endpoint.AdviceDescriptor.FindingDescriptor;
import io.distributedlock.boot.autoconfigure.endpoint.IncidentSection.Incidents;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests that the endpoint finds exactly the lock that has an id.
 */
@Tag("all")
class LocksEndpointIdTests {

	private static final String LOCKS = "/actuator/locks";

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

	private static String read(HttpResponse<String> response, String path) {
		return JsonPath.read(response.body(), path);
	}

	@ParameterizedTest
	@CsvSource({ "stock, /stock:42", "stock, /stock%3A42", "stock, ?id=stock:42",
			"orders/import, /orders%252Fimport:42", "orders/import, ?id=orders%2Fimport:42", "a+b, ?id=a%2Bb:42",
			"order:import, ?id=order%3Aimport:42", "order:import, /order:import/42",
			"order:import, /order:import?key=42", "größe, /gr%C3%B6%C3%9Fe:42" })
	void lockIsFoundAndReleased(String name, String request) throws Exception {
		LockKey key = LockKey.of(name, 42);
		application.locks().heldElsewhere(key);
		assertThat(read(application.get(LOCKS + request), "id")).isEqualTo(key.id());
		String delete = LOCKS + request + (request.contains("?") ? "&" : "?") + "token=";
		assertThat(application.delete(delete + 9).statusCode()).isEqualTo(409);
		assertThat(application.delete(delete + 15).statusCode()).isEqualTo(200);
		assertThat(application.locks().stored).isEmpty();
	}

	@Test
	void anyIdCanBePastedOrEncoded() throws Exception {
		Random random = new Random(Seeds.fixed(9));
		for (int i = 0; i < 100; i++) {
			LockKey key = LockKey.of(text(random),
					IntStream.rangeClosed(0, random.nextInt(2)).mapToObj((j) -> text(random)).toArray());
			application.locks().stored.clear();
			application.locks().heldElsewhere(key);
			for (String id : List.of(key.id(), URLEncoder.encode(key.id(), StandardCharsets.UTF_8))) {
				HttpResponse<String> response = application.get(LOCKS + "?id=" + id);
				assertThat(response.statusCode()).as(id).isEqualTo(200);
				assertThat(read(response, "id")).isEqualTo(key.id());
			}
		}
	}

	@Test
	void pageShowsTheKeyAsWritten() throws Exception {
		LockKey key = LockKey.of("库存", "sku:1", "<b>");
		application.locks().heldHere(key, 5);
		application.locks().heldHere(LockKey.of("line", "a\nb"), 6);
		assertThat(application.get(LOCKS + "/index.html").body()).contains(">库存:sku:1:&lt;b&gt;</a>",
				">line:a\\nb</a>");
		assertThat(application.get(LOCKS).body()).contains(key.id());
	}

	@Test
	void remedyOnThePageContainsTheEncodedId() {
		FindingDescriptor finding = new FindingDescriptor("NOBODY_SERVED", "warning", LockKey.of("stock", "a&b").id(),
				"", "", "/actuator/locks?id=<subject> names the holder.");
		LocksPage page = new LocksPage(application.bean(LocksEndpoint.class).locks(null),
				new AdviceDescriptor("test", List.of(finding), List.of()), Incidents.NONE);
		assertThat(page.render(LookupRequest.NONE, () -> null))
			.contains("<a href=\"?id=stock%3Aa%2526b\">stock:a&amp;b</a>", "/actuator/locks?id=stock:a%2526b names");
	}

	private static String text(Random random) {
		String special = ":/% +&~é\n";
		return "x" + special.charAt(random.nextInt(special.length())) + "y" + random.nextInt(100);
	}

	@Test
	@Tag("gate")
	void idSelectsOnlyItsOwnLockRegardlessOfWhichLocksAreHeld() throws Exception {
		List<LockKey> similar = List.of(LockKey.of("stock", "a", "b"), LockKey.of("stock", "a:b"),
				LockKey.of("stock", "a%3Ab"), LockKey.of("stock:a", "b"), LockKey.of("stock:a:b"),
				LockKey.of("stock", "a b"), LockKey.of("stock", "a+b"), LockKey.of("stock", "a%20b"));
		for (LockKey key : similar) {
			similar.forEach(application.locks()::heldElsewhere);
			String request = LOCKS + "?id=" + URLEncoder.encode(key.id(), StandardCharsets.UTF_8);
			assertThat(read(application.get(request), "id")).isEqualTo(key.id());
			assertThat(read(application.get(request.replace("%3A", ":")), "id")).isEqualTo(key.id());
			assertThat(read(application.delete(request + "&token=15"), "lock.id")).isEqualTo(key.id());
			assertThat(application.get(request).statusCode()).as(request).isEqualTo(404);
			assertThat(application.delete(request + "&token=15").statusCode()).as(request).isEqualTo(404);
			assertThat(application.locks().stored).hasSize(similar.size() - 1).doesNotContainKey(key);
		}
	}

	@ParameterizedTest
	@CsvSource({ "stock:@tenant=acme:42, stock:%40tenant%3Dacme:42", "stock:50%25deal, stock:50%25deal",
			"daily-report:acme:2026-11-20, daily-report:acme:2026-11-20", "stock:a%3Ab%2520, stock:a%3Ab%2520",
			"stock:gift+wrap, stock:gift%20wrap", "stock:gift%2Bwrap, stock:gift%2Bwrap" })
	void textInTheUrlHasOneMeaning(String text, String id) throws Exception {
		assertThat(read(application.get(LOCKS + "?id=" + text), "id")).isEqualTo(id);
	}

	@Test
	void freeLockIsReportedWithItsIdAndStore() throws Exception {
		HttpResponse<String> response = application.delete(LOCKS + "/stock:42?token=15");
		assertThat(response.statusCode()).isEqualTo(404);
		assertThat(read(response, "message")).contains("'stock:42' is not held in store 'redis'");
	}

	@Test
	void hashedIdIsFoundAndReleasedOnAnyInstance() throws Exception {
		for (LockKey hashed : List.of(LockKey.of("stock", "x".repeat(600)), LockKey.of("库".repeat(100), 1))) {
			application.locks().heldElsewhere(hashed);
			assertThat(application.get(LOCKS + "?id=" + hashed.id()).statusCode()).isEqualTo(200);
			assertThat(application.delete(LOCKS + "?id=" + hashed.id() + "&token=15").statusCode()).isEqualTo(200);
		}
		assertThat(application.locks().stored).isEmpty();
	}

	@ParameterizedTest
	@CsvSource({ "my stock", "order:pay", "orders/import", "库存", "50%" })
	void hashedIdWithAnEncodedNameCanBePastedOrEncoded(String name) throws Exception {
		LockKey hashed = LockKey.of(name, "x".repeat(600));
		for (String id : List.of(hashed.id(), URLEncoder.encode(hashed.id(), StandardCharsets.UTF_8))) {
			application.locks().heldElsewhere(hashed);
			assertThat(read(application.get(LOCKS + "?id=" + id), "id")).isEqualTo(hashed.id());
			assertThat(application.delete(LOCKS + "?id=" + id + "&token=15").statusCode()).as(id).isEqualTo(200);
		}
	}

	@Test
	void formFindsALongKeyByItsHash() throws Exception {
		LockKey hashed = LockKey.of("order:pay", "x".repeat(600));
		application.locks().heldElsewhere(hashed);
		String form = LOCKS + "/index.html?name=order%3Apay&key=";
		assertThat(application.get(form + hashed.id().split(":")[1]).body()).contains("The lock is held");
		assertThat(application.get(form + "~" + "0".repeat(64)).body()).contains("The lock is not held");
	}

	@Test
	@Tag("gate")
	void sanitizedIdDoesNotSelectALock() {
		application.locks().heldHere(LockKey.of("account", 1), 15);
		LocksEndpoint endpoint = TestEndpoints.create(application.locks(), "test",
				List.of(SanitizingFunction.sanitizeValue().ifKeyEquals("lock.account")), (event) -> {
				});
		String shown = endpoint.locks(null).held().get(0).id();
		assertThat(shown).isEqualTo("account:******");
		assertThatExceptionOfType(InvalidEndpointRequestException.class)
			.isThrownBy(() -> endpoint.forceRelease(new String[] { shown }, 15, null, null))
			.withMessageContaining("does not identify one lock");
	}

	@Test
	void lockThatOnlyThisInstanceKnowsIsNotReportedAsFree() throws Exception {
		application.locks().heldHere(LockKey.of("stock", 42), 0);
		HttpResponse<String> response = application.delete(LOCKS + "/stock/42?token=15");
		assertThat(response.statusCode()).isEqualTo(409);
		assertThat(read(response, "message")).contains("still holds a lease");
	}

	@Test
	void jmxAcceptsTheIdAsName() {
		application.locks().heldElsewhere(LockKey.of("orders/import", 7));
		LocksEndpointJmxExtension jmx = new LocksEndpointJmxExtension(application.bean(LocksEndpoint.class));
		assertThat(jmx.lock("orders%2Fimport:7", new String[0], null, null).stored()).isNotNull();
		assertThat(jmx.forceRelease("orders%2Fimport:7", new String[0], 15, null, null).result())
			.isEqualTo(ForceReleaseDescriptor.Result.RELEASED);
	}

	@Test
	@Tag("gate")
	void releaseByIdRequiresUnrestrictedAccess() throws Exception {
		try (EndpointApplication readOnly = EndpointApplication.start(EndpointApplication.EXPOSED,
				"management.endpoints.access.default=unrestricted")) {
			readOnly.locks().heldElsewhere(LockKey.of("stock", 42));
			assertThat(readOnly.delete(LOCKS + "?id=stock:42&token=15").statusCode()).isEqualTo(405);
		}
	}

}
