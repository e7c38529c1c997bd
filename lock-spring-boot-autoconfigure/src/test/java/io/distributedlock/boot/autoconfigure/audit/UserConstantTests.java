package io.distributedlock.boot.autoconfigure.audit;

import java.security.Principal;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for constant keys that look like expressions of Spring Security.
 */
class UserConstantTests {

	private static final String REMEDY = "T(org.springframework.security.core.context.SecurityContextHolder)"
			+ ".getContext().authentication.name";

	@AfterEach
	void logOut() {
		SecurityContextHolder.clearContext();
	}

	@Test
	void constantThatNamesTheUserFailsStartup() {
		AuditedApplications.runner()
			.withBean(Mistaken.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll(".name(", ".username(", ".id(", ".property(", ".prefixed(", ".part(",
						".nameless(", "all users share one lock", "Write key = \"" + REMEDY + "\".", "#principal.name",
						"name = \"${:cart}\".",
						"name = \"${:authentication.principal}\" and remove that text from the key."));
	}

	@Test
	void formThatKeepsTheLockRepeatsAPlaceholderOfTheKey() {
		AuditedApplications.runner()
			.withPropertyValues("stage=test")
			.withBean(Staged.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContaining("name = \"${:${stage}-cart}\" and remove that text from the key."));
	}

	@Test
	void remediesLockPerUserAndOrdinaryConstantsAreNotReported() {
		AuditedApplications.runner()
			.withPropertyValues(AuditedApplications.STRICT)
			.withBean(Correct.class)
			.run((context) -> {
				for (String user : List.of("ann", "bob")) {
					SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken(user, ""));
					assertThat(context.getBean(Correct.class).holder()).containsExactly("cart:" + user);
					assertThat(context.getBean(Correct.class).parameter(() -> user)).containsExactly("cart:" + user);
				}
				assertThat(context.getBean(Correct.class).confirmed())
					.containsExactly(LockKey.of("cart", "authentication.name").id());
			});
	}

	@ParameterizedTest
	@ValueSource(classes = { Getter.class, Variable.class, Concatenation.class })
	void invalidExpressionForTheUserIsNotReplacedByAConstant(Class<?> bean) {
		AuditedApplications.runner()
			.withBean(bean)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("Write key = \"" + REMEDY + "\"."));
	}

	public static class Getter {

		@DistributedLock(name = "cart", key = "authentication.getName()")
		public void add(String product) {
		}

	}

	public static class Variable {

		@DistributedLock(name = "cart", key = "#authentication.name")
		public void add(String product) {
		}

	}

	public static class Concatenation {

		@DistributedLock(name = "cart", key = "'user:' + authentication.name")
		public void add(String product) {
		}

	}

	public static class Mistaken {

		@DistributedLock(name = "cart", key = "authentication.name")
		public List<String> name() {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(name = "cart", key = "principal.username")
		public void username() {
		}

		@DistributedLock(name = "cart", key = "authentication.principal.id")
		public void id() {
		}

		@DistributedLock(name = "cart", key = "principal.userId")
		public void property() {
		}

		@DistributedLock(name = "cart", key = "user:principal.id")
		public void prefixed() {
		}

		@DistributedLock(name = "cart", key = { "#product", "authentication.name" })
		public void part(String product) {
		}

		@DistributedLock("authentication.principal")
		public void nameless() {
		}

	}

	public static class Correct {

		@DistributedLock(name = "cart", key = REMEDY)
		public List<String> holder() {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(name = "cart", key = "#principal.name")
		public List<String> parameter(Principal principal) {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(name = "${:cart}", key = "authentication.name")
		public List<String> confirmed() {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(name = "job",
				key = { "report.daily", "authentication", "authentication.cleanup", "authentication.name-sync",
						"principal.repayment", "principal.paid", "loan.principal.id", "'authentication.name'" })
		public void constants() {
		}

	}

	static class Staged {

		@DistributedLock(key = { "${stage}-cart", "principal.name" })
		public void checkOut() {
		}

	}

}
