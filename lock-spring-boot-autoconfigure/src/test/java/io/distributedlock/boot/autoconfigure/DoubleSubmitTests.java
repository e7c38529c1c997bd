package io.distributedlock.boot.autoconfigure;

import java.security.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.key.LockUserResolver;
import jakarta.servlet.http.HttpServletRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockMultipartFile;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.userdetails.User;
import org.springframework.validation.BeanPropertyBindingResult;
import org.springframework.validation.BindingResult;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.multipart.MultipartFile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/**
 * Tests for {@link DistributedLock#USER_AND_ARGUMENTS}.
 */
class DoubleSubmitTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner().withUserConfiguration(Forms.class);

	@AfterEach
	void logOut() {
		SecurityContextHolder.clearContext();
		RequestContextHolder.resetRequestAttributes();
	}

	@Test
	void onlyTheSameUserWithTheSameContentIsADuplicate() {
		this.runner.run((context) -> {
			Forms forms = context.getBean(Forms.class);
			logIn("ann");
			assertThat(submit(forms, new Form("secret"), "file")).matches("Forms.submit:[0-9a-f]{64}");
			assertDuplicate(() -> submit(forms, new Form("secret"), "file"));
			submit(forms, new Form("other"), "file");
			submit(forms, new Form("secret"), "other file");
			submit(forms, new Form(null), "file");
			logIn("bob");
			submit(forms, new Form("secret"), "file");
			assertThat(context.getBean(DefaultDistributedLockAdvisor.class).declaredLocks())
				.allSatisfy((lock) -> assertThat(lock.settings().waitTime()).isZero());
			Form cyclic = new Form("x");
			cyclic.lines.add(cyclic);
			assertThatIllegalArgumentException().isThrownBy(() -> submit(forms, cyclic, "file"))
				.withMessageContainingAll("refers to itself", "LockKeyConverter")
				.withMessageNotContaining("transient");
		});
	}

	@Test
	void userComesFromTheRequestOrAnArgumentAndIsRequired() {
		this.runner.run((context) -> {
			Forms forms = context.getBean(Forms.class);
			assertNoUser(() -> forms.reactive(null, "a").block());
			forms.reactive(() -> "ann", "a").block();
			forms.reactive(() -> "bob", "a").block();
			assertDuplicate(() -> forms.reactive(() -> "ann", "a").block());
			SecurityContextHolder.getContext()
				.setAuthentication(new AnonymousAuthenticationToken("key", "anonymousUser",
						AuthorityUtils.createAuthorityList("ROLE_ANONYMOUS")));
			MockHttpServletRequest request = new MockHttpServletRequest();
			RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(request));
			assertNoUser(() -> submit(forms, new Form("a"), "file"));
			request.setUserPrincipal(() -> "ann");
			submit(forms, new Form("a"), "file");
			assertDuplicate(() -> submit(forms, new Form("a"), "file"));
			SecurityContextHolder.getContext()
				.setAuthentication(UsernamePasswordAuthenticationToken.authenticated(new Object(), null, List.of()));
			assertThatIllegalArgumentException().isThrownBy(() -> submit(forms, new Form("a"), "file"))
				.withMessageContainingAll("identity hash code", "LockUserResolver");
		});
	}

	@Test
	void resolverReplacesTheDefaultLookup() {
		AtomicReference<String> user = new AtomicReference<>();
		this.runner.withBean(LockUserResolver.class, () -> user::get).run((context) -> {
			Forms forms = context.getBean(Forms.class);
			logIn("ann");
			assertNoUser(() -> submit(forms, new Form("a"), "file"));
			user.set("1");
			submit(forms, new Form("a"), "file");
			assertDuplicate(() -> submit(forms, new Form("a"), "file"));
			user.set("2");
			submit(forms, new Form("a"), "file");
		});
	}

	@Test
	void streamedParameterFailsStartup() {
		AuditedApplications.runner()
			.withUserConfiguration(Streamed.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContaining("Mono parameter can be read only once"));
	}

	@ParameterizedTest
	@EnumSource
	void duplicateFailsImmediatelyWhileOtherBuyersWaitForTheStock(Purchase purchase) {
		ExecutorService threads = Executors.newCachedThreadPool();
		this.runner.withUserConfiguration(Shop.class).run((context) -> {
			Shop shop = context.getBean(Shop.class);
			LockEngine locks = context.getBean(LockEngine.class);
			Lease stock = locks.acquire(LockRequest.of("stock", "book").withOwner(LockOwner.create("test")));
			try {
				List<Future<String>> buyers = Stream.of("ann", "bob")
					.map((name) -> threads.submit(() -> purchase.call.apply(shop, () -> name)))
					.toList();
				await().until(() -> locks.waiting().stream().anyMatch((lock) -> lock.waiters() == 2)
						|| buyers.stream().anyMatch(Future::isDone));
				assertThat(rejection(() -> purchase.call.apply(shop, () -> "ann")))
					.matches((ex) -> ex.reason() == Reason.BUSY && !ex.earlierCallCompleted());
				stock.close();
				for (Future<String> buyer : buyers) {
					assertThat(buyer.get()).isEqualTo("book");
				}
			}
			finally {
				threads.shutdownNow();
			}
		});
	}

	@Test
	void keepForAppliesInsideACallThatHoldsTheSameLockWithoutIt() {
		this.runner.withUserConfiguration(Shop.class).run((context) -> {
			Shop shop = context.getBean(Shop.class);
			shop.withPayment("1", () -> {
				shop.charge("1");
				assertThat(rejection(() -> shop.charge("1")).earlierCallCompleted()).isTrue();
			});
			assertThat(rejection(() -> shop.withPayment("1", () -> shop.charge("1"))).earlierCallCompleted()).isTrue();
		});
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void principalWithoutAnIdIsReportedOnce(CapturedOutput output) {
		this.runner.run((context) -> {
			Forms forms = context.getBean(Forms.class);
			logIn(new Visitor("ann"));
			submit(forms, new Form("a"), "file");
			assertDuplicate(() -> submit(forms, new Form("a"), "file"));
			logIn(new Visitor("bob"));
			submit(forms, new Form("a"), "file");
			assertThat(output.toString())
				.containsOnlyOnce("Forms.submit identifies its user by the toString() of " + Visitor.class.getName());
		});
	}

	@Test
	void usersOfDifferentClassesOrTenantsMayHaveTheSameId() {
		this.runner.run((context) -> {
			Forms forms = context.getBean(Forms.class);
			for (Object user : List.of(new Clerk(1), new Member("a", null, 1, "ann"), new Member("b", null, 1, "ann"),
					new Member("a", "admin", 1, "ann"), new Member(null, null, 0, "ann"),
					new Member(null, null, 0, "bob"))) {
				logIn(user);
				submit(forms, new Form("a"), "file");
				assertDuplicate(() -> submit(forms, new Form("a"), "file"));
			}
		});
	}

	@Test
	void userArgumentDistinguishesUsersWithTheSameName() {
		this.runner.run((context) -> {
			Forms forms = context.getBean(Forms.class);
			for (String tenant : List.of("a", "b")) {
				Admin user = new Admin(tenant);
				logIn(user);
				forms.asUser(user);
				assertDuplicate(() -> forms.asUser(new Admin(tenant)));
			}
		});
	}

	private static LockNotAcquiredException rejection(Runnable call) {
		Throwable thrown = catchThrowable(call::run);
		Throwable cause = (thrown instanceof CompletionException) ? thrown.getCause() : thrown;
		assertThat(cause).isInstanceOf(LockNotAcquiredException.class);
		return (LockNotAcquiredException) cause;
	}

	private static void logIn(Object user) {
		SecurityContextHolder.getContext()
			.setAuthentication(UsernamePasswordAuthenticationToken.authenticated(user, null, List.of()));
	}

	private static String submit(Forms forms, Form form, String file) {
		return forms.submit(form, new BeanPropertyBindingResult(form, "form"), new MockHttpServletRequest(),
				new MockMultipartFile("file", file.getBytes()));
	}

	private static void assertDuplicate(Runnable call) {
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(call::run);
	}

	private static void assertNoUser(Runnable call) {
		assertThatIllegalArgumentException().isThrownBy(call::run).withMessageContaining("must not share a lock");
	}

	static class Form {

		final String password;

		final List<Object> lines = new ArrayList<>(List.of(Map.of("sku", 1)));

		final transient Object scratch = new Object();

		Form(String password) {
			this.password = password;
		}

	}

	static class Forms {

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS, keepFor = "5m")
		public String submit(Form form, BindingResult errors, HttpServletRequest request, MultipartFile file) {
			return AuditedApplications.heldLocks().get(0);
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS, keepFor = "5m")
		public Mono<String> reactive(Principal user, String text) {
			return Mono.just(text);
		}

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS, keepFor = "5m")
		public void asUser(@AuthenticationPrincipal Admin user) {
		}

	}

	record Visitor(String name) {
	}

	record Clerk(long id) {
	}

	record Member(String tenantId, String userType, long id, String email) {
	}

	@SuppressWarnings("serial")
	static class Admin extends User {

		private final String tenantId;

		Admin(String tenantId) {
			super("admin", "", List.of());
			this.tenantId = tenantId;
		}

		public String getTenantId() {
			return this.tenantId;
		}

	}

	enum Purchase {

		BLOCKING((shop, user) -> shop.buy(user, "book")),

		FUTURE((shop, user) -> shop.buyLater(user, "book").join()),

		REACTIVE((shop, user) -> shop.buyReactively(user, "book").block()),

		REQUEST_ID((shop, user) -> shop.buyOnce(user.getName(), "book"));

		private final BiFunction<Shop, Principal, String> call;

		Purchase(BiFunction<Shop, Principal, String> call) {
			this.call = call;
		}

	}

	static class Shop {

		@DistributedLock(name = "submit", keyGenerator = DistributedLock.USER_AND_ARGUMENTS, keepFor = "5m")
		@DistributedLock(name = "stock", key = "#sku", waitTime = "60s")
		public String buy(Principal user, String sku) {
			return sku;
		}

		@DistributedLock(name = "stock", key = "#sku", waitTime = "60s")
		@DistributedLock(name = "submit", keyGenerator = DistributedLock.USER_AND_ARGUMENTS)
		public CompletableFuture<String> buyLater(Principal user, String sku) {
			return CompletableFuture.completedFuture(sku);
		}

		@DistributedLock(name = "click", keyGenerator = DistributedLock.USER_AND_ARGUMENTS, keepFor = "5m")
		@DistributedLock(name = "stock", key = "#sku", waitTime = "60s")
		public Mono<String> buyReactively(Principal user, String sku) {
			return Mono.just(sku);
		}

		@DistributedLock(name = "submit", key = "#requestId", waitTime = "0s", keepFor = "5m")
		@DistributedLock(name = "stock", key = "#sku", waitTime = "60s")
		public String buyOnce(String requestId, String sku) {
			return sku;
		}

		@DistributedLock(name = "payment", key = "#id", waitTime = "0s")
		public void withPayment(String id, Runnable body) {
			body.run();
		}

		@DistributedLock(name = "payment", key = "#id", waitTime = "0s", keepFor = "5m")
		public void charge(String id) {
		}

	}

	static class Streamed {

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS, keepFor = "5m")
		public Mono<Form> submit(Mono<Form> form) {
			return form;
		}

	}

}
