package io.distributedlock.mutations;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import io.distributedlock.mutations.TestRun.Failure;

/**
 * Runs tests of the Redis store with each {@link LuaMutation}. The store reads its
 * scripts once, so each run has a new class loader for the store and its tests.
 */
public final class LuaMutations {

	private static final String SCRIPTS = "io/distributedlock/store/redis/";

	private static final Path TARGET = Path.of("lock-stores/lock-store-redis/target");

	private final TestRun run = new TestRun();

	/** Precedes the store on the class path. */
	private final Path overlay = Files.createTempDirectory("mutation");

	private final List<String> tests;

	private LuaMutations(List<String> tests) throws IOException {
		this.tests = tests;
		Files.createDirectories(this.overlay.resolve(SCRIPTS));
	}

	/**
	 * Writes one line for each mutation.
	 * @param args the result file, the scripts and the test classes, where commas
	 * separate the names. A regular expression after a colon selects functions of a
	 * script.
	 */
	public static void main(String[] args) throws IOException {
		LuaMutations runner = new LuaMutations(List.of(args[2].split(",")));
		TestRun.requireSuccess(runner.firstFailure("60s"));
		try (PrintWriter results = new PrintWriter(Files.newBufferedWriter(Path.of(args[0])), true)) {
			for (String code : args[1].split(",")) {
				String[] parts = code.split(":");
				runner.mutate(parts[0], (parts.length > 1) ? parts[1] : "\\w+", results);
			}
		}
		TestRun.requireSuccess(runner.firstFailure("60s"));
	}

	private void mutate(String script, String functions, PrintWriter results) throws IOException {
		String source = Files.readString(TARGET.resolve("classes").resolve(SCRIPTS + script));
		Path mutated = this.overlay.resolve(SCRIPTS + script);
		for (LuaMutation mutation : LuaMutation.allOf(script, source)) {
			if (mutation.name().matches("\\S+ (" + functions + "): .*")) {
				Files.writeString(mutated, mutation.source());
				results.println(TestRun.describe(mutation.name(), mutation.line(), firstFailure("3s")));
			}
		}
		Files.deleteIfExists(mutated);
	}

	private Optional<Failure> firstFailure(String timeout) throws IOException {
		List<URL> classPath = new ArrayList<>();
		for (Path path : List.of(this.overlay, TARGET.resolve("test-classes"), TARGET.resolve("classes"))) {
			classPath.add(path.toUri().toURL());
		}
		ClassLoader parent = Thread.currentThread().getContextClassLoader();
		try (URLClassLoader loader = new URLClassLoader(classPath.toArray(URL[]::new), parent)) {
			Thread.currentThread().setContextClassLoader(loader);
			return this.run.firstFailure(this.tests, timeout);
		}
		finally {
			Thread.currentThread().setContextClassLoader(parent);
			// A test whose setup has failed may not have stopped its server.
			ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
		}
	}

}
