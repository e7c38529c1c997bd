package io.distributedlock.engine;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.hook.Internals;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests what remains reachable after a call or an engine has ended.
 */
@Tag("gate")
class RetentionTests extends EngineFixture {

	static Stream<LockRequest> kinds() {
		return Stream.of(stock(), stock().withFair(true));
	}

	@ParameterizedTest
	@MethodSource("kinds")
	void keptKeyDoesNotRetainALongText(LockRequest kind) {
		awaitCollection(keepAndReject(kind));
	}

	private WeakReference<?> keepAndReject(LockRequest kind) {
		String text = "x".repeat(10_000);
		LockRequest request = LockRequest.of(LockKey.of("payment", text).forTenant("acme"), kind.settings())
			.withMinHold(Duration.ofMinutes(10));
		try (Lease lease = this.engine.acquire(request)) {
			assertThat(lease.key().parts()).contains(text);
		}
		assertThatExceptionOfType(LockNotAcquiredException.class)
			.isThrownBy(() -> this.engine.acquire(request.withWaitTime(Duration.ofMillis(10))))
			.satisfies((rejection) -> assertThat(rejection.key().parts()).contains(text));
		assertThat(Internals.ACCESS.compact(request.key())).isEqualTo(request.key());
		assertThat(Internals.ACCESS.compact(request.key()).toDisplayString())
			.isEqualTo(request.key().toDisplayString());
		return new WeakReference<>(text);
	}

	@ParameterizedTest
	@ValueSource(strings = { "lease", "view", "enclosing" })
	void openLeaseDoesNotRetainItsClosedEngine(String kind) {
		awaitCollection(closeWithOpenLease(kind));
	}

	private WeakReference<?> closeWithOpenLease(String kind) {
		try (LockEngine closed = LockEngine.builder().store(InMemoryLockServer.create().connect("closed")).build()) {
			switch (kind) {
				case "view" -> closed.asLock(stock()).lock();
				case "enclosing" -> Internals.ACCESS.forTask(closed.acquire(stock().asWork()).owner());
				default -> closed.acquire(stock());
			}
			return new WeakReference<>(gates(closed));
		}
	}

	@Test
	void lockCanBeUnlockedAfterItsEngineHasClosed() {
		Lock view = this.engine.asLock(stock());
		view.lock();
		this.engine.close();
		System.gc();
		LockContext.assertHeld("stock");
		view.unlock();
		assertThat(LockContext.leases()).isEmpty();
	}

	private static void awaitCollection(WeakReference<?> reference) {
		eventually().until(() -> {
			System.gc();
			return reference.refersTo(null);
		});
	}

}
