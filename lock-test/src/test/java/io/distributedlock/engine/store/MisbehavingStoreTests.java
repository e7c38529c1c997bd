package io.distributedlock.engine.store;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;

import io.distributedlock.LockOutcome;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.Fault;
import io.distributedlock.test.InMemoryLockStore;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;

/**
 * Tests that a store that fails or violates its contract is reported as an outage, never
 * as contention or success.
 */
class MisbehavingStoreTests extends VirtualTimeFixture {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final LockRequest first = LockRequest.of("a").withWaitTime(Duration.ZERO);

	private final LockRequest second = LockRequest.of("b").withWaitTime(Duration.ZERO);

	@Test
	void forcedReleaseAndLookupThrowDuringAnOutage() {
		this.faults.otherwise((kind) -> Fault.failBefore(new StoreException("Connection refused", false, true, null)));
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> this.engine.forceRelease(key(), null, 1));
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> this.engine.find(key(), null));
	}

	@Test
	void storeThatFailsToCloseDoesNotPreventTheShutdown() {
		LockEngine engine = engineWith("close", () -> {
			throw new IllegalStateException("Expected by the test");
		});
		assertThatNoException().isThrownBy(engine::close);
		assertThatIllegalStateException().isThrownBy(engine::start).withMessageContaining("is closed");
	}

	@Test
	void blockingCallerReportsAnOutageIfTheCommandNeverCompletes() {
		LockEngine engine = engineWith("acquire", CompletableFuture::new);
		assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> engine.acquire(this.first));
	}

	@Test
	void asynchronousCallerReportsAnOutageIfTheCommandNeverCompletes() {
		LockEngine engine = engineWith("acquireOrEnqueue", CompletableFuture::new);
		assertThat(engine.acquireAsync(this.first.withWaitTime(Duration.ofMillis(1)))).failsWithin(TIMEOUT)
			.withThrowableThat()
			.withCauseInstanceOf(LockStoreException.class);
	}

	@Test
	void batchReportsAnOutageForEachCommandThatNeverCompletes() {
		assertBothFail(engineWith("acquireEach", () -> List.of(new CompletableFuture<>(), new CompletableFuture<>())),
				"did not respond in time");
	}

	@Test
	void batchWithTooFewRepliesGrantsNoLock() {
		assertBothFail(engineWith("acquireEach", () -> List.of(new CompletableFuture<>())), "1 of 2 commands");
	}

	@Test
	void batchThatThrowsAnErrorDoesNotBlockItsKeys() {
		LockEngine engine = engineWith("acquireEach", () -> {
			throw new NoClassDefFoundError("Driver");
		});
		assertBothFail(engine, "Driver");
		advanceUntil(() -> gateCount(engine) == 0);
	}

	private void assertBothFail(LockEngine engine, String message) {
		Future<List<LockOutcome>> outcomes = onThread(() -> engine.tryAcquireEach(List.of(this.first, this.second)));
		assertThat(outcomes).succeedsWithin(TIMEOUT)
			.asInstanceOf(InstanceOfAssertFactories.list(LockOutcome.class))
			.hasSize(2)
			.allSatisfy((outcome) -> assertThat(outcome).isInstanceOfSatisfying(LockOutcome.Failed.class,
					(failed) -> assertThat(failed.cause()).hasStackTraceContaining(message)));
	}

	/** Returns an engine on a store of which one method is replaced. */
	private LockEngine engineWith(String replaced, Supplier<Object> result) {
		InMemoryLockStore delegate = this.server.connect("misbehaving");
		LockStore store = (LockStore) Proxy.newProxyInstance(getClass().getClassLoader(),
				InMemoryLockStore.class.getInterfaces(), (proxy, method, arguments) -> method.getName().equals(replaced)
						? result.get() : method.invoke(delegate, arguments));
		return engine((builder) -> builder.store(store).commandTimeout(Duration.ofMillis(50)));
	}

}
