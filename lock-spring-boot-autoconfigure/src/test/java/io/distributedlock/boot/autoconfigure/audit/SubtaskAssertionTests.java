package io.distributedlock.boot.autoconfigure.audit;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockInspector;
import io.distributedlock.LockLostException;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests the remedy for {@link LockContext#assertHeld} in a subtask of a locked method.
 */
class SubtaskAssertionTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner().withBean(Imports.class);

	@Test
	void messageExplainsThatASubtaskInheritsNoLock() {
		this.runner.run((context) -> assertThatExceptionOfType(CompletionException.class)
			.isThrownBy(
					() -> context.getBean(Imports.class).run(() -> inSubtask(() -> LockContext.assertHeld("import"))))
			.withMessageContainingAll("A subtask on another thread does not inherit", "lease.assertHeld()"));
	}

	@Test
	void leaseDetectsALossInASubtask() {
		this.runner.run((context) -> assertThatExceptionOfType(LockLostException.class)
			.isThrownBy(() -> context.getBean(Imports.class).run(() -> {
				Lease lease = LockContext.current("import").orElseThrow();
				inSubtask(lease::assertHeld);
				context.getBean(LockInspector.class).forceRelease(lease.key(), null, lease.fencingToken());
				assertThatExceptionOfType(CompletionException.class).isThrownBy(() -> inSubtask(lease::assertHeld))
					.withCauseInstanceOf(LockLostException.class);
			})));
	}

	private static void inSubtask(Runnable task) {
		CompletableFuture.runAsync(task, Thread::startVirtualThread).join();
	}

	static class Imports {

		@DistributedLock(name = "import")
		public void run(Runnable body) {
			body.run();
		}

	}

}
