package io.distributedlock.spring;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

import io.distributedlock.LockLostException;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for nested methods with {@code onLost = INTERRUPT}, which share the interrupt
 * flag of one thread (rule E14).
 */
class NestedLossInterruptTests {

	private final FakeLocks locks = new FakeLocks();

	private final Work work = proxy();

	@AfterEach
	void clearInterrupt() {
		Thread.interrupted();
	}

	@Test
	void lossOfTheInnerLockDoesNotInterruptTheOuterMethod() {
		assertThat(this.work.outer(() -> isInterruptedAfterInnerCall(this::loseInner))).isFalse();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void outerMethodStaysInterruptedIfBothLocksAreLost(boolean innerFirst) {
		Runnable first = innerFirst ? this::loseInner : this::loseOuter;
		Runnable second = innerFirst ? this::loseOuter : this::loseInner;
		AtomicBoolean interrupted = new AtomicBoolean();
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> this.work.outer(() -> {
			// An earlier call must leave the outer method registered.
			this.work.inner(() -> {
			});
			interrupted.set(isInterruptedAfterInnerCall(first, second));
			return true;
		}));
		assertThat(interrupted).isTrue();
		assertThat(Thread.currentThread().isInterrupted()).as("interrupted after the outer method").isFalse();
	}

	private boolean isInterruptedAfterInnerCall(Runnable... steps) {
		assertThatExceptionOfType(LockLostException.class)
			.isThrownBy(() -> this.work.inner(() -> List.of(steps).forEach(Runnable::run)));
		return Thread.currentThread().isInterrupted();
	}

	private void loseOuter() {
		this.locks.leases.get(0).lose();
	}

	private void loseInner() {
		this.locks.lease().lose();
	}

	private Work proxy() {
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (name) -> LockSettings.NONE,
				OnActiveTransaction.DEFER, true, null);
		ProxyFactory factory = new ProxyFactory(new Work());
		factory.addAdvisor(new DefaultDistributedLockAdvisor(() -> this.locks, () -> settings, (text) -> text,
				() -> false, List::of));
		return (Work) factory.getProxy();
	}

	static class Work {

		@DistributedLock(name = "outer", onLost = OnLost.INTERRUPT)
		public boolean outer(Supplier<Boolean> body) {
			return body.get();
		}

		@DistributedLock(name = "inner", onLost = OnLost.INTERRUPT)
		public void inner(Runnable body) {
			body.run();
		}

	}

}
