package io.distributedlock.boot.autoconfigure.transaction;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

import com.baomidou.dynamic.datasource.annotation.DSTransactional;
import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.spring.DistributedLock;
import org.apache.seata.spring.annotation.GlobalTransactional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link ForeignTransactions}.
 */
@ExtendWith(OutputCaptureExtension.class)
class ForeignTransactionsTests {

	private static final String WARNING = "Locks do not wait for the transactions of";

	private final ApplicationContextRunner runner = AuditedApplications.runner()
		.withPropertyValues(AuditedApplications.STRICT);

	@Test
	void oneWarningNamesAllBeansAndDoesNotFailStartup(CapturedOutput output) {
		this.runner.withBean("method", OnMethod.class)
			.withBean("type", OnType.class)
			.withBean("interface", OnInterface.class)
			.withBean("composed", WithComposedAnnotation.class)
			.withBean("global", LockedGlobal.class)
			.run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).containsOnlyOnce(WARNING)
			.contains("@DSTransactional in bean 'method'", "@GlobalTransactional in bean 'method'", "'type'",
					"'interface'", "'composed'", "@GlobalTransactional in bean 'global'");
	}

	@Test
	void transactionThatBeginsInsideTheLockIsNotReported(CapturedOutput output) {
		this.runner.withBean(Locked.class).run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).doesNotContain(WARNING);
	}

	@Test
	void applicationWithoutLockedMethodsIsNotWarned(CapturedOutput output) {
		this.runner.withBean(OnMethod.class).run((context) -> assertThat(context).hasNotFailed());
		assertThat(output).doesNotContain(WARNING);
	}

	static class OnMethod {

		@DSTransactional
		@GlobalTransactional
		void order() {
		}

	}

	@DSTransactional
	static class OnType {

		public void order() {
		}

	}

	interface Orders {

		@DSTransactional
		void order();

	}

	static class OnInterface implements Orders {

		@Override
		public void order() {
		}

	}

	@DSTransactional
	@Retention(RetentionPolicy.RUNTIME)
	@interface Composed {

	}

	static class WithComposedAnnotation {

		@Composed
		void order() {
		}

	}

	static class LockedGlobal {

		@io.seata.spring.annotation.GlobalTransactional
		@DistributedLock(name = "stock")
		public void order() {
		}

	}

	@DSTransactional
	static class Locked implements Orders {

		@Override
		@GlobalTransactional
		@DistributedLock(name = "stock")
		public void order() {
		}

	}

}
