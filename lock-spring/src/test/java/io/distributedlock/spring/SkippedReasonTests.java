package io.distributedlock.spring;

import java.time.Duration;

import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockSettings;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.aop.framework.ProxyFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Tests which rejections {@code onFailure = SKIP} hides.
 */
class SkippedReasonTests {

	@ParameterizedTest
	@CsvSource({ "BUSY, false, true", "TIMED_OUT, false, true", "PREDICTED_TIMEOUT, true, true",
			"PREDICTED_TIMEOUT, false, false", "INTERRUPTED, true, false", "SHUTTING_DOWN, true, false" })
	void onlyContentionIsSkipped(Reason reason, boolean shed, boolean skipped) {
		LockNotAcquiredException rejection = new LockNotAcquiredException(LockKey.of("job"), reason, Duration.ZERO, "");
		FakeLocks locks = new FakeLocks();
		locks.failWith(rejection);
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS.withShed(shed),
				(name) -> LockSettings.NONE, OnActiveTransaction.DEFER, true, null);
		ProxyFactory factory = new ProxyFactory(new Jobs());
		factory.addAdvisor(new DistributedLockAdvisor(() -> locks, () -> settings, (text) -> text));
		Jobs jobs = (Jobs) factory.getProxy();
		assertThat(catchThrowable(jobs::oneLock)).isSameAs(skipped ? null : rejection);
		assertThat(catchThrowable(jobs::twoLocks)).isSameAs(skipped ? null : rejection);
	}

	static class Jobs {

		@DistributedLock(name = "job", onFailure = OnFailure.SKIP)
		public void oneLock() {
		}

		@DistributedLock(name = "job", onFailure = OnFailure.SKIP)
		@DistributedLock(name = "report")
		public void twoLocks() {
		}

	}

}
