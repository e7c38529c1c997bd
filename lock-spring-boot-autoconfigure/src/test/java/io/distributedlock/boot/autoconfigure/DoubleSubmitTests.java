package io.distributedlock.boot.autoconfigure;

import java.security.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.DistributedLockAdvisor;
import io.distributedlock.spring.key.LockUserResolver;
import jakarta.servlet.http.HttpServletRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockMultipartFile;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.validation.BeanPropertyBindingResult;
import org.springframework.validation.BindingResult;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.multipart.MultipartFile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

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
			assertThat(context.getBean(DistributedLockAdvisor.class).declaredLocks())
				.allSatisfy((lock) -> assertThat(lock.settings().waitTime()).isZero());
			Form cyclic = new Form("x");
			cyclic.lines.add(cyclic);
			assertThatIllegalArgumentException().isThrownBy(() -> submit(forms, cyclic, "file"))
				.withMessageContainingAll("refers to itself", "transient");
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

	private static void logIn(String user) {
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

	}

	static class Streamed {

		@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS, keepFor = "5m")
		public Mono<Form> submit(Mono<Form> form) {
			return form;
		}

	}

}
