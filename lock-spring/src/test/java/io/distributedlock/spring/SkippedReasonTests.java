package io.distributedlock.spring;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockSettings;
import io.distributedlock.hook.OverloadException;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.shedlock.DistributedLockProvider;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.objenesis.SpringObjenesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Tests which rejections {@code onFailure = SKIP} and a fallback hide.
 */
class SkippedReasonTests {

	@ParameterizedTest
	@CsvSource({ "BUSY, false, true", "TIMED_OUT, false, true", "PREDICTED_TIMEOUT, true, true",
			"PREDICTED_TIMEOUT, false, false", "INTERRUPTED, true, false", "SHUTTING_DOWN, true, false" })
	void onlyContentionIsSkipped(Reason reason, boolean shed, boolean skipped) {
		LockNotAcquiredException rejection = new LockNotAcquiredException(LockKey.of("job"), reason, Duration.ZERO, "");
		Jobs jobs = rejectedWith(rejection, shed);
		assertThat(catchThrowable(jobs::oneLock)).isSameAs(skipped ? null : rejection);
		assertThat(catchThrowable(jobs::twoLocks)).isSameAs(skipped ? null : rejection);
	}

	@ParameterizedTest
	@CsvSource({ "BUSY, true", "TIMED_OUT, true", "PREDICTED_TIMEOUT, true", "INTERRUPTED, false",
			"SHUTTING_DOWN, false" })
	void fallbackWithoutAResultHidesNoInterruptOrShutdownUnlessItTakesTheException(Reason reason, boolean hidden) {
		LockNotAcquiredException rejection = new LockNotAcquiredException(LockKey.of("job"), reason, Duration.ZERO, "");
		Jobs jobs = rejectedWith(rejection, false);
		assertThat(catchThrowable(jobs::withFallback)).isSameAs(hidden ? null : rejection);
		assertThatNoException().isThrownBy(jobs::withInformedFallback);
		assertThat(jobs.withResult()).isEqualTo("busy");
	}

	@Test
	void overloadOfTheStoreIsNotSkippedEvenWithLoadShedding() {
		LockNotAcquiredException rejection = new OverloadException(LockKey.of("job"), "", false);
		Jobs jobs = rejectedWith(rejection, true);
		assertThat(catchThrowable(jobs::oneLock)).isSameAs(rejection);
		assertThat(catchThrowable(jobs::twoLocks)).isSameAs(rejection);
	}

	@Test
	void shedLockDoesNotSkipAJobInAnOverload() {
		FakeLocks locks = new FakeLocks();
		DistributedLockProvider provider = new DistributedLockProvider(locks, "jobs");
		LockConfiguration job = new LockConfiguration(Instant.now(), "job", Duration.ofMinutes(1),
				Duration.ofMillis(2));
		locks.failWith(new OverloadException(LockKey.of("job"), "", false));
		assertThat(catchThrowable(() -> provider.lock(job))).isInstanceOf(OverloadException.class);
	}

	@Test
	void exceptionThatMockitoCreatesFromItsClassIsSkipped() {
		Jobs jobs = rejectedWith(new SpringObjenesis().newInstance(LockNotAcquiredException.class), false);
		assertThatNoException().isThrownBy(jobs::oneLock);
	}

	private static Jobs rejectedWith(LockNotAcquiredException rejection, boolean shed) {
		FakeLocks locks = new FakeLocks();
		locks.failWith(rejection);
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS.withShed(shed),
				(name) -> LockSettings.NONE, OnActiveTransaction.DEFER, true, null);
		ProxyFactory factory = new ProxyFactory(new Jobs());
		factory.addAdvisor(
				new DefaultDistributedLockAdvisor(() -> locks, () -> settings, (text) -> text, () -> false, List::of));
		return (Jobs) factory.getProxy();
	}

	static class Jobs {

		@DistributedLock(name = "job", fallback = "ignore")
		public void withFallback() {
		}

		@DistributedLock(name = "job", fallback = "report")
		public void withInformedFallback() {
		}

		@DistributedLock(name = "job", fallback = "busy")
		public String withResult() {
			return "done";
		}

		void ignore() {
		}

		void report(LockNotAcquiredException ex) {
		}

		String busy() {
			return "busy";
		}

		@DistributedLock(name = "job", onFailure = OnFailure.SKIP)
		public void oneLock() {
		}

		@DistributedLock(name = "job", onFailure = OnFailure.SKIP)
		@DistributedLock(name = "report")
		public void twoLocks() {
		}

	}

}
