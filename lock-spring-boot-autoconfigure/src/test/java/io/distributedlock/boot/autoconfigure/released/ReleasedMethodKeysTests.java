package io.distributedlock.boot.autoconfigure.released;

import java.math.BigDecimal;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.key.LockKeyConverter;
import io.distributedlock.spring.key.LockUserResolver;
import jakarta.servlet.http.HttpServletRequest;
import kotlin.Pair;
import org.assertj.core.api.SoftAssertions;
import org.assertj.core.api.junit.jupiter.InjectSoftAssertions;
import org.assertj.core.api.junit.jupiter.SoftAssertionsExtension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.http.HttpEntity;
import org.springframework.http.HttpHeaders;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockMultipartFile;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.userdetails.User;
import org.springframework.ui.ExtendedModelMap;
import org.springframework.ui.Model;
import org.springframework.validation.BeanPropertyBindingResult;
import org.springframework.validation.BindingResult;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.multipart.MultipartFile;

/**
 * The ids that releases since 8a1b021a write to the store for annotated methods. Do not
 * change an expected id. Instances that compute different ids do not exclude each other
 * during a rolling upgrade.
 * <p>
 * The hash of {@link DistributedLock#USER_AND_ARGUMENTS} includes the names of packages,
 * classes, methods and fields. Do not move or rename this class or its nested types.
 */
@ExtendWith(SoftAssertionsExtension.class)
class ReleasedMethodKeysTests {

	private static final Line LINE = new Line("A-1", 2);

	private final ApplicationContextRunner runner = AuditedApplications.runner()
		.withUserConfiguration(Shop.class)
		.withBean(LockKeyConverter.class, () -> LockKeyConverter.of(Coupon.class, (coupon) -> coupon.code));

	@InjectSoftAssertions
	private SoftAssertions softly;

	@AfterEach
	void logOut() {
		SecurityContextHolder.clearContext();
		RequestContextHolder.resetRequestAttributes();
	}

	@Test
	void valueObjectsInExpressionsHaveTheirReleasedIds() {
		run(this.runner, (shop) -> {
			assertId(shop.byValue(LINE), "n:%28A-1%2C2%29");
			assertId(shop.byValue(new Pair<>("a", Delivery.EXPRESS)), "n:%28a%2CEXPRESS%29");
			// Inside a string, a record is represented by its toString().
			assertId(shop.byConcatenation(LINE), "n:line%3ALine%5Bsku%3DA-1%2C%20quantity%3D2%5D");
			assertId(shop.byTemplate(LINE), "n:line%3ALine%5Bsku%3DA-1%2C%20quantity%3D2%5D");
			assertId(shop.byEach(List.of(new Line("B", 1), LINE)), "n:%28A-1%2C2%29 n:%28B%2C1%29");
		});
		// One application rejects a list and a record of equal length under one name.
		run(this.runner, (shop) -> assertId(shop.byValue(List.of(new Coupon("X"), LINE)), "n:%5BX%2C%28A-1%2C2%29%5D"));
	}

	@Test
	void typicalRequestsHaveTheirReleasedIds() {
		logIn("ann");
		run(this.runner, (shop) -> {
			assertId(shop.checkIn(), "Shop.checkIn:c1f1faeee5e189b6237ed241879977fed081e2ceda0a2e341f2005cdd801059e");
			assertId(shop.pay(42, "gift"), "Shop.pay:e15d0d08281e526829bfc27677cef9b257dc44ef94e2ffc3130915045f8464ed");
			assertId(shop.pay(42, ""), "Shop.pay:b52c2dafe76bbb0b6b0ac9bd80f1651e58797284e9a4f03acf3bf88e40bc8a56");
			assertId(shop.pay(42, null), "Shop.pay:eab2e6a008582186eea904004cc0898974e2ef2426e5740899e60091d2b957b2");
			assertId(
					shop.order(new Order(new UUID(1, 2), List.of(LINE, new Line("B", 1)), Delivery.EXPRESS,
							new BigDecimal("42.00"), LocalDate.of(2026, 3, 1))),
					"Shop.order:55cca2512eaea34697f79c73bd3115ab147318b32ef399feb98d2c3cc50a41a4");
			assertId(shop.update(Map.of("size", "XL", "tags", Set.of("b", "a")), new long[] { 2, 1 }, Optional.of("x")),
					"Shop.update:3fcca4fd8240354ed6da56ea24ccf4ba22eefb61966c21ee58814ced847ef889");
			assertId(shop.redeem(new Coupon("X")),
					"Shop.redeem:181beaf979031e6a6740ed50ac7139e54a4d416c997031bb6821c3db11b6d587");
		});
	}

	@Test
	void formsAndFilesHaveTheirReleasedIds() {
		logIn("ann");
		run(this.runner, (shop) -> {
			AddressForm form = new AddressForm();
			assertId(
					shop.submit(form, new BeanPropertyBindingResult(form, "form"), new ExtendedModelMap(),
							new MockHttpServletRequest()),
					"Shop.submit:54ee1f7a91c3ba5006447a6ec189b383e17424b53f53ec852f59884d20bc5044");
			byte[] content = "content".getBytes(StandardCharsets.UTF_8);
			assertId(shop.upload(new MockMultipartFile("file", "a.txt", "text/plain", content)),
					"Shop.upload:105446e8c4929407bbf10c73918b9b82a41dd8ece8526be7683476304f81a11e");
			assertId(shop.store(content, URI.create("urn:file:1")),
					"Shop.store:9216d9ed2e2008c3bc3ea3a03096b540f9e569942a2317ccd507c1c067d4df16");
			assertId(shop.forward(new HttpEntity<>(LINE)),
					"Shop.forward:c12daf63b5233821cd3ce5f28b98df769a4447c96f27a6b97bd087b5c919518d");
		});
	}

	@Test
	void usersHaveTheirReleasedIds() {
		run(this.runner, (shop) -> {
			assertId(shop.cancel(authentication("ann"), 42),
					"Shop.cancel:a54c48a440a4c28432af4329ee07fff794978744a61785f987975541b5db11f7");
			MockHttpServletRequest request = new MockHttpServletRequest();
			request.setUserPrincipal(authentication("bob"));
			RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(request));
			assertId(shop.checkIn(), "Shop.checkIn:972449bc319d04e123d9e357069c3fb03c32b3c778c3bcb75938877907e97f93");
			logIn("张三");
			assertId(shop.checkIn(), "Shop.checkIn:c1bdba5e7f5bfb56701b35336e90266a65399e4a007a003fb8ce1bf9ed0c2b99");
			logIn("cn=ann,ou=shop");
			assertId(shop.checkIn(), "Shop.checkIn:072d82ae27f19a876ef9c451511e28be4ab484c40cf55b10324f92764cabea63");
		});
		run(this.runner.withBean(LockUserResolver.class, () -> () -> "1001"), (shop) -> assertId(shop.checkIn(),
				"Shop.checkIn:82201d4eda86e629daf36935e5084c01fca2f5e0d9e9d5aa9ea552bc053b9a25"));
	}

	@Test
	void serverValuesAndCustomPrincipalsHaveTheIdsOfRelease71c1e418() {
		logIn("ann");
		run(this.runner, (shop) -> {
			assertId(shop.follow(authentication("ann").getPrincipal(), 42),
					"Shop.follow:709792b776f961519e8fb7b20e3e35e4fd6e0c2f2668316bc72796982a5e773b");
			assertId(shop.track(new HttpHeaders(), Map.of("trace", "1"), 42),
					"Shop.track:a514aa14b8327e731ec6e53733f2512899a71547d5ba27856fa190980a4b2bf1");
			assertId(shop.review(new Review("good", 1)),
					"Shop.review:4bbde390357d44bbaa90de9f1744e8314e6e95ea0278eac5fbe1764765437956");
			SecurityContextHolder.getContext()
				.setAuthentication(
						UsernamePasswordAuthenticationToken.authenticated(new Member(7, "eu"), null, List.of()));
			assertId(shop.checkIn(), "Shop.checkIn:fec7bb981456114592e0464147196067be303c3612682cdc97b537ba2f304a9f");
		});
	}

	private void assertId(String actual, String released) {
		this.softly.assertThat(actual).isEqualTo(released);
	}

	private static void run(ApplicationContextRunner runner, Consumer<Shop> calls) {
		runner.run((context) -> calls.accept(context.getBean(Shop.class)));
	}

	private static void logIn(String name) {
		SecurityContextHolder.getContext().setAuthentication(authentication(name));
	}

	private static Authentication authentication(String name) {
		return UsernamePasswordAuthenticationToken.authenticated(new User(name, "", List.of()), null, List.of());
	}

	enum Delivery {

		EXPRESS

	}

	record Line(String sku, int quantity) {
	}

	record Order(UUID cart, List<Line> lines, Delivery delivery, BigDecimal total, LocalDate day) {
	}

	record Review(String text, @JsonIgnore long receivedAt) {
	}

	record Member(long id, String tenantId) {
	}

	static class Coupon {

		final String code;

		Coupon(String code) {
			this.code = code;
		}

	}

	static class Form {

		static final String VERSION = "1";

		final String name = "Ann";

		final transient Object scratch = new Object();

	}

	static class AddressForm extends Form {

		final String street = "Main Street 1";

		final String floor = null;

		final Line gift = LINE;

	}

	static class Shop {

		@DistributedLock(name = "n", key = "#value")
		public String byValue(Object value) {
			return heldLocks();
		}

		@DistributedLock(name = "n", key = "'line:' + #line")
		public String byConcatenation(Line line) {
			return heldLocks();
		}

		@DistributedLock(name = "n", key = "line:#{#line}")
		public String byTemplate(Line line) {
			return heldLocks();
		}

		@DistributedLock(name = "n", lockAll = "#lines")
		public String byEach(List<Line> lines) {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String checkIn() {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String pay(long orderId, String note) {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String order(Order order) {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String update(Map<String, Object> body, long[] ids, Optional<String> note) {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String redeem(Coupon coupon) {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String submit(Form form, BindingResult errors, Model model, HttpServletRequest request) {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String upload(MultipartFile file) {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String store(byte[] content, URI location) {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String forward(HttpEntity<Line> entity) {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String cancel(Principal user, long orderId) {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String follow(@AuthenticationPrincipal Object user, long shopId) {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String track(HttpHeaders headers, @RequestHeader Map<String, String> headerMap, long orderId) {
			return heldLocks();
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public String review(Review review) {
			return heldLocks();
		}

		private static String heldLocks() {
			return String.join(" ", AuditedApplications.heldLocks());
		}

	}

}
