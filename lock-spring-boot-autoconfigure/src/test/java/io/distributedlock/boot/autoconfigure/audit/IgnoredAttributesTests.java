package io.distributedlock.boot.autoconfigure.audit;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;

import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.annotation.AliasFor;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the warning about attributes of a composed annotation that have no effect.
 */
@ExtendWith(OutputCaptureExtension.class)
class IgnoredAttributesTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner()
		.withPropertyValues(AuditedApplications.STRICT);

	@Test
	void ignoredValuesAreReportedOnceAndTheKeyIsUnchanged(CapturedOutput output) {
		this.runner.withBean(Payments.class).run((context) -> {
			assertThat(context.getBean(Payments.class).pay(7)).containsExactly("order");
			assertThat(warnings(output)).hasSize(2)
				.allMatch((line) -> line.contains("Payments") && line.contains("@AliasFor"))
				.anyMatch((line) -> line.contains("'key' of @OrderLock"))
				.anyMatch((line) -> line.contains("'keepFor' of @OrderLock"));
		});
	}

	@Test
	void aliasedEmptyEqualAndUnrelatedValuesAreNotReported(CapturedOutput output) {
		this.runner.withBean(Corrected.class).run((context) -> {
			assertThat(context.getBean(Corrected.class).pay(7)).containsExactly("order:7");
			assertThat(warnings(output)).isEmpty();
		});
	}

	private static List<String> warnings(CapturedOutput output) {
		return output.getAll().lines().filter((line) -> line.contains("ignores the attribute")).toList();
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

	static class Corrected {

		@AliasedLock(key = "#id")
		public List<String> pay(long id) {
			return AuditedApplications.heldLocks();
		}

	}

}
