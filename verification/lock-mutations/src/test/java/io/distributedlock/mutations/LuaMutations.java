package io.distributedlock.mutations;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Level;
import java.util.logging.Logger;

import org.awaitility.Awaitility;
import org.junit.platform.engine.CancellationToken;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs tests of the Redis store with each {@link LuaMutation}. The store reads its
 * scripts once, so each run has a new class loader for the store and its tests.
 */
public final class LuaMutations {

	private static final String SCRIPTS = "io/distributedlock/store/redis/";

	private static final Path TARGET = Path.of("lock-stores/lock-store-redis/target");

	private static final Logger JUNIT_LOGGER = Logger.getLogger("org.junit");

	private final Launcher launcher = LauncherFactory.create();

	/** Precedes the store on the class path. */
	private final Path overlay = Files.createTempDirectory("mutation");

	private final String[] tests;

	private LuaMutations(String[] tests) throws IOException {
		this.tests = tests;
		Files.createDirectories(this.overlay.resolve(SCRIPTS));
	}

	/**
	 * Writes one line for each mutation, with its status, name, line and failed test.
	 * @param args the result file, the scripts and the test classes, where commas
	 * separate the names
	 */
	public static void main(String[] args) throws IOException {
		// Each run would otherwise wait 100 ms for each subscription.
		Awaitility.setDefaultPollInterval(Duration.ofMillis(2));
		// JUnit would warn of each fixture that a failed setup has not created.
		JUNIT_LOGGER.setLevel(Level.SEVERE);
		LuaMutations runner = new LuaMutations(args[2].split(","));
		runner.requireSuccess();
		try (PrintWriter results = new PrintWriter(Files.newBufferedWriter(Path.of(args[0])), true)) {
			for (String script : args[1].split(",")) {
				runner.mutate(script, results);
			}
		}
		runner.requireSuccess();
	}

	/** A test that fails without a mutation would appear to detect all of them. */
	private void requireSuccess() throws IOException {
		firstFailure("60s").ifPresent((failure) -> {
			throw new IllegalStateException(failure.test() + " fails without a mutation", failure.cause());
		});
	}

	private void mutate(String script, PrintWriter results) throws IOException {
		String source = Files.readString(TARGET.resolve("classes").resolve(SCRIPTS + script));
		Path mutated = this.overlay.resolve(SCRIPTS + script);
		for (LuaMutation mutation : LuaMutation.allOf(script, source)) {
			Files.writeString(mutated, mutation.source());
			Optional<Failure> failure = firstFailure("3s");
			results.printf("%s\t%s\t%d\t%s%n", failure.isPresent() ? "DETECTED" : "SURVIVED", mutation.name(),
					mutation.line(), failure.map(Failure::toString).orElse(""));
		}
		Files.deleteIfExists(mutated);
	}

	private Optional<Failure> firstFailure(String timeout) throws IOException {
		List<URL> classPath = new ArrayList<>();
		for (Path path : List.of(this.overlay, TARGET.resolve("test-classes"), TARGET.resolve("classes"))) {
			classPath.add(path.toUri().toURL());
		}
		ClassLoader parent = Thread.currentThread().getContextClassLoader();
		FirstFailure listener = new FirstFailure(new AtomicReference<>(), CancellationToken.create());
		try (URLClassLoader loader = new URLClassLoader(classPath.toArray(URL[]::new), parent)) {
			Thread.currentThread().setContextClassLoader(loader);
			for (int i = 0; i < this.tests.length && listener.failure().get() == null; i++) {
				this.launcher.execute(LauncherDiscoveryRequestBuilder.request()
					.selectors(DiscoverySelectors.selectClass(loader, this.tests[i]))
					.configurationParameter("junit.jupiter.execution.parallel.enabled", "false")
					.configurationParameter("junit.jupiter.execution.timeout.default", timeout)
					.forExecution()
					.listeners(listener)
					.cancellationToken(listener.cancellation())
					.build());
			}
		}
		finally {
			Thread.currentThread().setContextClassLoader(parent);
			// A test whose setup has failed may not have stopped its server.
			ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
		}
		return Optional.ofNullable(listener.failure().get());
	}

	private record Failure(String test, Throwable cause) {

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
