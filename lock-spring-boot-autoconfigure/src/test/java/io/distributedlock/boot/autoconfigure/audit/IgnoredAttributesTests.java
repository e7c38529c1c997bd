package io.distributedlock.boot.autoconfigure.audit;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;

import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.annotation.AliasFor;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the attributes of a composed annotation that have no effect.
 */
class IgnoredAttributesTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner()
		.withPropertyValues(AuditedApplications.STRICT);

	@ParameterizedTest
	@ValueSource(classes = { Payments.class, ByValue.class, ByOtherName.class })
	void ignoredValueFailsStartup(Class<?> type) {
		AuditedApplications.runner()
			.withBean(type)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll(type.getSimpleName() + ".pay(", "ignores the attribute", "@AliasFor"));
	}

	@Test
	void aliasedEmptyEqualAndUnrelatedValuesAreNotReported() {
		this.runner.withBean(Corrected.class)
			.run((context) -> assertThat(context.getBean(Corrected.class).pay(7)).containsExactly("order:7"));
	}

	@Test
	void valueThatMayBeADescriptionIsAWarning() {
		AuditedApplications.runner()
			.withBean(Described.class)
			.run((context) -> assertThat(context.getBean(Described.class).pay(7)).containsExactly("order"));
		this.runner.withBean(Described.class)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("'value' of @Job"));
	}

	@Retention(RetentionPolicy.RUNTIME)
	@DistributedLock(name = "order")
	@interface Job {

		String value() default "";

		String lockKey() default "";

		String note() default "";

	}

	@Retention(RetentionPolicy.RUNTIME)
	@DistributedLock(name = "order")
	@interface OrderLock {

		String[] key();

		String keepFor() default "10s";

	}

	@Retention(RetentionPolicy.RUNTIME)
	@DistributedLock(name = "order", waitTime = "1s")
	@interface AliasedLock {

		@AliasFor(annotation = DistributedLock.class)
		String[] key();

		String waitTime() default "";

		String name() default "order";

		String team() default "billing";

	}

	@OrderLock(key = "#id")
	static class Payments {

		public List<String> pay(long id) {
			return AuditedApplications.heldLocks();
		}

		public void refund(long id) {
		}

	}

	static class ByValue {

		@Job("#id")
		public void pay(long id) {
		}

	}

	static class ByOtherName {

		@Job(lockKey = "#id")
		public void pay(long id) {
		}

	}

	static class Described {

		@Job(value = "Fixes #12", note = "#id")
		public List<String> pay(long id) {
			return AuditedApplications.heldLocks();
		}

	}

	static class Corrected {

		@AliasedLock(key = "#id")
		public List<String> pay(long id) {
			return AuditedApplications.heldLocks();
		}

	}

}
