package io.distributedlock.boot.autoconfigure.submit;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.security.Principal;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonManagedReference;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.spring.key.LockKeyConverter;
import io.distributedlock.spring.key.LockUserResolver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.userdetails.User;
import org.springframework.validation.annotation.Validated;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestAttribute;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Tests double-submit protection with users that the library cannot identify, and with
 * nested bodies.
 */
@Tag("gate")
@ExtendWith(OutputCaptureExtension.class)
class UsersAndBodiesTests {

	private final ApplicationContextRunner standard = AuditedApplications.runner().withBean(Payments.class);

	private final ApplicationContextRunner resolved = this.standard.withBean(LockUserResolver.class, () -> () -> "ann");

	@AfterEach
	void logOut() {
		SecurityContextHolder.clearContext();
		RequestContextHolder.resetRequestAttributes();
	}

	@Test
	void uncertainUsersAreReportedOnce(CapturedOutput output) {
		run(this.standard, (payments) -> {
			bind(new Wrapper(new Member(7, 100)));
			assertDuplicate((balance) -> payments.body("a"));
			logIn(new Token("token-1"));
			assertDuplicate((balance) -> payments.body("a"));
			assertThat(output.getAll()).containsOnlyOnce("by the name of " + Wrapper.class.getName())
				.containsOnlyOnce("by the id of " + Token.class.getName())
				.contains("LockUserResolver");
		});
	}

	@Test
	void namedUsersAndOrdinaryArgumentsCauseNoWarning(CapturedOutput output) {
		run(this.standard, (payments) -> {
			for (Object user : List.of("ann", new User("bob", "", List.of()), new Login.LoginUser(7, 100))) {
				logIn(user);
				payments.body(new Member(7, 100));
				payments.form(new Member(7, 100), 7);
			}
			assertThat(output).doesNotContain("LockUserResolver");
		});
	}

	@Test
	void userArgumentsDoNotDefeatAResolver(CapturedOutput output) {
		run(this.resolved, (payments) -> {
			assertDuplicate((balance) -> payments.principal(new Wrapper(new Member(7, balance))));
			assertDuplicate((balance) -> payments.member(new Member(7, balance)));
			assertDuplicate((balance) -> payments.optional(Optional.of(new Member(7, balance))));
			assertDuplicate((balance) -> payments.details(new User("name-" + balance, "", List.of())));
			assertDuplicate((balance) -> payments.body(List.of(bind(new Wrapper(new Member(7, balance))))));
			assertThat(output).doesNotContain("LockUserResolver");
		});
	}

	@Test
	void differentRequestsRemainDifferentWithAResolver() {
		run(this.resolved,
				(payments) -> assertThat(List.of(payments.member(new Member(7, 1)), payments.member(new Member(8, 1)),
						payments.decoded(new Member(7, 1)), payments.decoded(new Member(7, 2)),
						payments.body(new Wrapper("bob")), payments.body(new Wrapper("eve"))))
					.doesNotHaveDuplicates());
	}

	@Test
	void principalOfAServiceIsReplacedOnlyIfItIsTheCurrentUser(CapturedOutput output) {
		run(this.resolved, (payments) -> {
			assertDuplicate((balance) -> payments.grant(bind(new Wrapper(new Member(7, balance)))));
			assertDuplicate((balance) -> payments.annotatedPrincipal(new Wrapper(new Member(7, balance))));
			assertThat(output).doesNotContain("LockUserResolver");
			assertThat(payments.grant(new Wrapper("bob"))).isNotEqualTo(payments.grant(new Wrapper("eve")));
			assertThat(output).contains("The LockUserResolver does not apply");
		});
	}

	@Test
	void resolverThatReturnsTheNamePreservesTheKey() {
		run(this.standard, (first) -> run(this.resolved,
				(second) -> assertThat(first.principal(() -> "ann")).isEqualTo(second.principal(() -> "ann"))));
	}

	@Test
	void argumentThatMayBeTheUserIsReportedAndTheAdviceWorks(CapturedOutput output) {
		run(this.resolved.withBean(LockKeyConverter.class, () -> LockKeyConverter.of(Member.class, Member::id)),
				(payments) -> {
					memberCalls(payments)
						.forEach((call) -> assertDuplicate((balance) -> call.accept(new Member(7, balance))));
					assertThat(output).doesNotContain("LockUserResolver");
				});
		logIn("ann");
		run(this.standard, (payments) -> memberCalls(payments).forEach((call) -> call.accept(new Member(7, 1))));
		assertThat(output.getAll().lines().filter((line) -> line.contains("compares all fields"))).hasSize(4)
			.allSatisfy((line) -> assertThat(line).contains("LockUserResolver", "LockKeyConverter"));
	}

	private static List<Consumer<Member>> memberCalls(Payments payments) {
		return List.of(payments::member, payments::decoded, payments::attribute,
				(member) -> payments.byType(member, "a"));
	}

	@Test
	void messagesDistinguishNamelessAndAnonymousUsers() {
		logIn("");
		run(this.standard, (payments) -> assertThatIllegalArgumentException().isThrownBy(() -> payments.body("a"))
			.withMessageContainingAll("user has no name", "LockUserResolver"));
		run(this.standard.withBean(LockUserResolver.class, () -> () -> null),
				(payments) -> assertThatIllegalArgumentException().isThrownBy(() -> payments.body("a"))
					.withMessageContaining("if the arguments distinguish the callers")
					.withMessageNotContaining("session"));
	}

	@Test
	void jsonMayHaveOneHundredLevels() {
		run(this.resolved, (payments) -> {
			assertDuplicate((balance) -> payments.body(nested(100, 1)));
			payments.body(nested(100, 2));
			assertThatIllegalArgumentException().isThrownBy(() -> payments.body(nested(400, 1)))
				.withMessageContaining("more than 100 levels");
		});
	}

	private static Object nested(int levels, int value) {
		return JsonMapper.shared().readTree("{\"a\":".repeat(levels) + value + "}".repeat(levels));
	}

	@Test
	void backReferenceIsComparedOnlyIfTheClientSentIt() {
		run(this.resolved, (payments) -> {
			for (String json : List.of("{'children':[{'id':1}]}", "{'children':[{'id':2}]}", "{'parent':{'id':1}}",
					"{'parent':{'id':2}}")) {
				assertDuplicate((balance) -> payments
					.body(JsonMapper.shared().readValue(json.replace('\'', '"'), Category.class)));
			}
		});
	}

	private static void run(ApplicationContextRunner runner, Consumer<Payments> test) {
		runner.run((context) -> test.accept(context.getBean(Payments.class)));
	}

	private static void assertDuplicate(IntConsumer callWithBalance) {
		callWithBalance.accept(100);
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> callWithBalance.accept(90));
	}

	private static void logIn(Object user) {
		SecurityContextHolder.getContext()
			.setAuthentication(UsernamePasswordAuthenticationToken.authenticated(user, null, List.of()));
	}

	private static Principal bind(Principal user) {
		MockHttpServletRequest request = new MockHttpServletRequest();
		request.setUserPrincipal(user);
		RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(request));
		return user;
	}

	record Member(long id, int balance) {
	}

	record Token(String id) {
	}

	record Wrapper(Object user) implements Principal {

		@Override
		public String getName() {
			return this.user.toString();
		}

	}

	static class Category {

		public long id;

		@JsonManagedReference
		public List<Category> children;

		@JsonBackReference
		public Category parent;

	}

	@Retention(RetentionPolicy.RUNTIME)
	@interface LoginUser {

	}

	@Retention(RetentionPolicy.RUNTIME)
	@interface Decoded {

	}

	@Submissions.Once
	static class Payments {

		public String grant(Principal recipient) {
			return AuditedApplications.heldLocks().get(0);
		}

		@PostMapping
		public String annotatedPrincipal(@LoginUser Wrapper user) {
			return AuditedApplications.heldLocks().get(0);
		}

		@PostMapping
		public String body(@RequestBody Object body) {
			return AuditedApplications.heldLocks().get(0);
		}

		@PostMapping
		public String form(@Validated Member form, @LoginUser long id) {
			return AuditedApplications.heldLocks().get(0);
		}

		@PostMapping
		public String principal(Principal user) {
			return AuditedApplications.heldLocks().get(0);
		}

		@PostMapping
		public String member(@LoginUser Member user) {
			return AuditedApplications.heldLocks().get(0);
		}

		@PostMapping
		public String optional(@LoginUser Optional<Member> user) {
			return AuditedApplications.heldLocks().get(0);
		}

		@PostMapping
		public String details(@AuthenticationPrincipal User user) {
			return AuditedApplications.heldLocks().get(0);
		}

		@PostMapping
		public String decoded(@Decoded Member form) {
			return AuditedApplications.heldLocks().get(0);
		}

		@PostMapping
		public String attribute(@RequestAttribute Member user) {
			return AuditedApplications.heldLocks().get(0);
		}

		@PostMapping
		public String byType(Member user, @RequestBody String body) {
			return AuditedApplications.heldLocks().get(0);
		}

	}

}
