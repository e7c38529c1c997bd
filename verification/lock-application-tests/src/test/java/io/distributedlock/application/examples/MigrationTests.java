package io.distributedlock.application.examples;

import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

import io.distributedlock.LockContext;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.WebApplicationType;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Runs the Java blocks of the migration guide.
 */
@Tag("all")
class MigrationTests {

	@Test
	@Example(page = Page.MIGRATION, classes = "BothLocks")
	void rollingMigrationHoldsAndReleasesBothLocks(ExampleProject project) {
		ExampleInstance instance = project.start(WebApplicationType.NONE, "--distributed-lock.wait-time=0s");
		ReentrantLock old = new ReentrantLock();
		LockRequest request = LockRequest.of("stock", 42);
		Supplier<Boolean> holdsBoth = () -> old.isHeldByCurrentThread() && LockContext.current("stock").isPresent();
		assertThat(instance.call("BothLocks", "execute", old, request, holdsBoth)).isEqualTo(true);
		instance.whileHeld(request, () -> assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> instance.call("BothLocks", "execute", old, request, holdsBoth)));
		assertThat(old.isLocked()).isFalse();
	}

	@Test
	@Example(page = Page.MIGRATION,
			classes = { "Result", "LockErrors", "RepeatSubmit", "TokenResolver", "OrderController", "FailedResults" })
	void duplicateIsRejectedInAnEnvelopeUnlessTheCallFailed(ExampleProject project) {
		try (RedisServerProcess redis = RedisServerProcess.start()) {
			ExampleInstance instance = project.start(WebApplicationType.SERVLET,
					"--spring.data.redis.port=" + redis.port());
			assertThat(order(instance, "alice", 1)).contains("\"code\":200");
			assertThat(order(instance, "alice", 1)).contains("\"code\":409", "\"msg\":\"Already ordered\"");
			assertThat(order(instance, "alice", 2)).contains("\"code\":200");
			assertThat(order(instance, "bob", 1)).contains("\"code\":200");
			assertThat(instance.post("/orders?quantity=1").body()).contains("\"code\":200");
			assertThat(order(instance, "alice", 0)).contains("\"code\":400", "Invalid quantity");
			assertThat(order(instance, "alice", 0)).contains("\"code\":400");
			redis.kill();
			assertThat(order(instance, "alice", 3)).contains("\"code\":503");
		}
	}

	private static String order(ExampleInstance instance, String token, int quantity) {
		return instance.postJson("/orders?quantity=" + quantity, "", "Authorization", token).body();
	}

}
