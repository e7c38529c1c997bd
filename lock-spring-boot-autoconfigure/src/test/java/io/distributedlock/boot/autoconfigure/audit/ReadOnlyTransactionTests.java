package io.distributedlock.boot.autoconfigure.audit;

import io.distributedlock.LockMode;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for the audit of locked methods that inherit a read-only transaction.
 */
class ReadOnlyTransactionTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner()
		.withPropertyValues(AuditedApplications.STRICT);

	@ParameterizedTest
	@ValueSource(classes = { Seats.class, Subclass.class, Implementation.class })
	void inheritedReadOnlyTransactionIsReported(Class<?> type) {
		this.runner.withBean(type)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll(type.getSimpleName() + ".sell()", "exclusive lock 'seat'",
						"Annotate the method with @Transactional"));
	}

	@Test
	void annotatedMethodsAndSharedLocksAreNotReported() {
		this.runner.withBean(Correct.class).run((context) -> assertThat(context).hasNotFailed());
	}

	@Transactional(readOnly = true)
	static class Seats {

		@DistributedLock(name = "seat")
		void sell() {
		}

	}

	static class Subclass extends Seats {

		@Override
		void sell() {
		}

	}

	@Transactional(readOnly = true, timeoutString = "${timeout:5}")
	interface ReadOnly {

	}

	static class Implementation implements ReadOnly {

		@DistributedLock(name = "seat")
		void sell() {
		}

	}

	interface Writing {

		@Transactional
		void annotatedInInterface();

	}

	@Transactional(readOnly = true)
	static class Correct implements Writing {

		@Override
		@DistributedLock(name = "seat")
		public void annotatedInInterface() {
		}

		@Transactional
		@DistributedLock(name = "seat")
		void writes() {
		}

		@Transactional(readOnly = true)
		@DistributedLock(name = "seat")
		void reads() {
		}

		@DistributedLock(name = "seat", mode = LockMode.READ)
		void readLock() {
		}

		@DistributedLock(name = "export", permits = "3")
		void semaphore() {
		}

	}

}
