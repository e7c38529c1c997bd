package io.distributedlock.engine;

import io.distributedlock.spi.Ticker;
import io.distributedlock.test.PauseFreeTicker;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;

/**
 * Provides the clock of the current test to the field initializers of its class.
 */
final class TestClock {

	private static final ThreadLocal<Ticker> selected = ThreadLocal.withInitial(() -> Ticker.SYSTEM);

	private TestClock() {
	}

	/**
	 * Returns the system clock, unless the test has {@link ExcludePauses}.
	 */
	static Ticker current() {
		return selected.get();
	}

	static final class Selection implements TestInstancePreConstructCallback, AfterEachCallback {

		@Override
		public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
			return ExtensionContextScope.TEST_METHOD;
		}

		@Override
		public void preConstructTestInstance(TestInstanceFactoryContext factory, ExtensionContext context) {
			selected.set(PauseFreeTicker.INSTANCE);
		}

		@Override
		public void afterEach(ExtensionContext context) {
			selected.remove();
		}

	}

}
