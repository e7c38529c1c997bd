package io.distributedlock.mutations;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Level;
import java.util.logging.Logger;

import org.awaitility.Awaitility;
import org.junit.platform.engine.CancellationToken;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs test classes of the context class loader until the first failure.
 */
final class TestRun {

	private static final Logger JUNIT_LOGGER = Logger.getLogger("org.junit");

	private final Launcher launcher = LauncherFactory.create();

	TestRun() {
		// Each run would otherwise wait 100 ms for each subscription.
		Awaitility.setDefaultPollInterval(Duration.ofMillis(2));
		// JUnit would warn of each fixture that a failed setup has not created.
		JUNIT_LOGGER.setLevel(Level.SEVERE);
	}

	Optional<Failure> firstFailure(List<String> classes, String timeout) {
		FirstFailure listener = new FirstFailure(new AtomicReference<>(), CancellationToken.create());
		for (int i = 0; i < classes.size() && listener.failure().get() == null; i++) {
			this.launcher.execute(LauncherDiscoveryRequestBuilder.request()
				.selectors(select(classes.get(i)))
				.configurationParameter("junit.jupiter.execution.parallel.enabled", "false")
				.configurationParameter("junit.jupiter.execution.timeout.default", timeout)
				.forExecution()
				.listeners(listener)
				.cancellationToken(listener.cancellation())
				.build());
		}
		return Optional.ofNullable(listener.failure().get());
	}

	/** Selects a class, or the method of a name such as {@code Class#method}. */
	private static DiscoverySelector select(String name) {
		ClassLoader loader = Thread.currentThread().getContextClassLoader();
		String[] parts = name.split("#");
		return (parts.length > 1) ? DiscoverySelectors.selectMethod(loader, parts[0], parts[1])
				: DiscoverySelectors.selectClass(loader, name);
	}

	/** A test that fails without a mutation would appear to detect all of them. */
	static void requireSuccess(Optional<Failure> result) {
		result.ifPresent((failure) -> {
			throw new IllegalStateException(failure.test() + " fails without a mutation", failure.cause());
		});
	}

	/** Returns a line of the result file: status, name, line and failed test. */
	static String describe(String mutation, long line, Optional<Failure> result) {
		return "%s\t%s\t%d\t%s".formatted(result.isPresent() ? "DETECTED" : "SURVIVED", mutation, line,
				result.map(Failure::toString).orElse(""));
	}

	record Failure(String test, Throwable cause) {

		@Override
		public String toString() {
			return this.test + " (" + this.cause.getClass().getSimpleName() + ")";
		}

	}

	private record FirstFailure(AtomicReference<Failure> failure,
			CancellationToken cancellation) implements TestExecutionListener {

		@Override
		public void executionFinished(TestIdentifier test, TestExecutionResult result) {
			if (result.getStatus() == TestExecutionResult.Status.FAILED) {
				this.failure.compareAndSet(null,
						new Failure(test.getLegacyReportingName(), result.getThrowable().orElseThrow()));
				this.cancellation.cancel();
			}
		}

	}

}
