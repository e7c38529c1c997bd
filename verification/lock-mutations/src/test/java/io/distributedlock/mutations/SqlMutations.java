package io.distributedlock.mutations;

import java.io.IOException;
import java.io.PrintWriter;
import java.lang.instrument.ClassDefinition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

import net.bytebuddy.agent.ByteBuddyAgent;

/**
 * Runs tests of the JDBC store with each fault of {@code sql-faults.txt}. It compiles the
 * changed class and redefines it in this JVM, so that all runs share one MariaDB server.
 */
public final class SqlMutations {

	private static final String PACKAGE = "io.distributedlock.store.jdbc.";

	private static final Path MODULE = Path.of("lock-stores/lock-store-jdbc");

	private final TestRun run = new TestRun();

	private final Path work = Files.createTempDirectory("mutation");

	private SqlMutations() throws IOException {
	}

	/**
	 * Writes one line for each fault.
	 * @param args the result file and the file with the faults
	 */
	public static void main(String[] args) throws Exception {
		SqlMutations runner = new SqlMutations();
		try (PrintWriter results = new PrintWriter(Files.newBufferedWriter(Path.of(args[0])), true)) {
			for (String section : Files.readString(Path.of(args[1]))
				.replaceAll("(?m)^#.*\n", "")
				.strip()
				.split("\n\n")) {
				List<String> lines = section.lines().toList();
				List<String> tests = Stream.of(lines.get(0).split(" ")).map(PACKAGE::concat).toList();
				TestRun.requireSuccess(runner.run.firstFailure(tests, "60s"));
				for (String fault : lines.subList(1, lines.size())) {
					results.println(runner.seed(fault, tests));
				}
			}
		}
		catch (Exception ex) {
			ex.printStackTrace();
			System.exit(1);
		}
		// Stops the shared server.
		System.exit(0);
	}

	private String seed(String fault, List<String> tests) throws Exception {
		String[] parts = fault.replaceFirst(": ", " => ").split(" => ");
		Class<?> type = Class.forName(PACKAGE + "sql." + parts[0]);
		String path = type.getName().replace('.', '/');
		String source = Files.readString(MODULE.resolve("src/main/java/" + path + ".java"));
		int position = source.indexOf(parts[1]);
		if (position < 0 || position != source.lastIndexOf(parts[1])) {
			throw new IllegalArgumentException("The text must occur exactly once. Update this fault: " + fault);
		}
		Path changed = Files.writeString(this.work.resolve(parts[0] + ".java"), source.replace(parts[1], parts[2]));
		if (ToolProvider.getSystemJavaCompiler()
			.run(null, null, null, "-proc:none", "--release", "17", "-d", this.work.toString(),
					changed.toString()) != 0) {
			throw new IllegalArgumentException("This fault does not compile: " + fault);
		}
		redefine(type, this.work.resolve(path + ".class"));
		try {
			return TestRun.describe(fault, source.substring(0, position + 1).lines().count(),
					this.run.firstFailure(tests, "30s"));
		}
		finally {
			redefine(type, MODULE.resolve("target/classes/" + path + ".class"));
		}
	}

	private static void redefine(Class<?> type, Path file) throws Exception {
		ByteBuddyAgent.install().redefineClasses(new ClassDefinition(type, Files.readAllBytes(file)));
	}

}
