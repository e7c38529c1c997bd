package io.distributedlock.boot.autoconfigure.audit;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests what the guide states about virtual threads, scoped values and sealed types.
 */
class LanguageFeatureTests {

	private static final ScopedValue<String> TENANT = ScopedValue.newInstance();

	private final ApplicationContextRunner runner = AuditedApplications.runner().withBean(Orders.class);

	@Test
	void blockingMethodSeesTheScopedValuesOfAVirtualThread() {
		this.runner.run((context) -> {
			Orders orders = context.getBean(Orders.class);
			assertThat(onVirtualThread(() -> ScopedValue.where(TENANT, "acme").call(() -> orders.run(TENANT::get))))
				.isEqualTo("acme");
		});
	}

	@Test
	void subtaskIsAnotherOwner() {
		this.runner.run((context) -> {
			Orders orders = context.getBean(Orders.class);
			assertThatExceptionOfType(CompletionException.class)
				.isThrownBy(() -> orders.run(() -> onVirtualThread(() -> orders.run(() -> "entered"))))
				.withCauseInstanceOf(LockNotAcquiredException.class);
		});
	}

	@Test
	void subtypesShareALockUnlessTheKeyHasTheirClass() {
		this.runner.run((context) -> {
			Orders orders = context.getBean(Orders.class);
			assertThat(orders.byFields(new Paid(1))).hasSize(1).isEqualTo(orders.byFields(new Refunded(1)));
			assertThat(orders.byClass(new Paid(1))).isNotEqualTo(orders.byClass(new Refunded(1)));
		});
	}

	private static String onVirtualThread(Supplier<String> task) {
		return CompletableFuture.supplyAsync(task, Thread::startVirtualThread).join();
	}

	sealed interface Event {

	}

	record Paid(long id) implements Event {
	}

	record Refunded(long id) implements Event {
	}

	static class Orders {

		@DistributedLock(name = "orders", waitTime = "0s")
		public String run(Supplier<String> body) {
			return body.get();
		}

		@DistributedLock(name = "fields", key = "#event")
		public List<String> byFields(Event event) {
			return AuditedApplications.heldLocks();
		}

		@DistributedLock(name = "class", key = { "#event", "#event.class.simpleName" })
		public List<String> byClass(Event event) {
			return AuditedApplications.heldLocks();
		}

	}

}
