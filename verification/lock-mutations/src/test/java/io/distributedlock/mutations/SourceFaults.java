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
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

import io.distributedlock.mutations.TestRun.Failure;

/**
 * Runs tests with each fault of a list. These are faults that the generated mutations do
 * not include, such as an exchanged argument or a missing condition of a transaction.
 * <p>
 * Each paragraph of the list begins with the name of a test class, and may add the names
 * of the methods to run. Each further line has the form
 * {@code FILE: TEXT => REPLACEMENT}, where a space in the text matches any white space.
 * {@code LOCK_MUTATIONS} is a regular expression that selects lines.
 */
public final class SourceFaults {

	private static final Pattern SELECTION = Pattern.compile(System.getenv().getOrDefault("LOCK_MUTATIONS", ".*"));

	private final TestRun run = new TestRun();

	/** The first module has the code, and the last one has the tests. */
	private final List<Path> modules;

	private SourceFaults(List<Path> modules) {
		this.modules = modules;
	}

	/**
	 * Writes one line for each fault.
	 * @param args the result file, the list of faults, and the modules
	 */
	public static void main(String[] args) {
		SourceFaults runner = new SourceFaults(Stream.of(args).skip(2).map(Path::of).toList());
		try (PrintWriter results = new PrintWriter(Files.newBufferedWriter(Path.of(args[0])), true)) {
			String list = Files.readString(Path.of(args[1])).replaceAll("(?m)^#.*\n", "");
			for (String paragraph : list.strip().split("\n\n")) {
				runner.seedAll(paragraph.lines().toList(), results);
			}
		}
		catch (Exception ex) {
			ex.printStackTrace();
			System.exit(1);
		}
		// Stops the shared servers.
		System.exit(0);
	}

	private void seedAll(List<String> paragraph, PrintWriter results) throws IOException {
		List<String> tests = tests(paragraph.get(0).split(" "));
		List<String> faults = paragraph.stream().skip(1).filter(SELECTION.asMatchPredicate()).toList();
		if (!faults.isEmpty()) {
			TestRun.requireSuccess(firstFailure(Files.createTempDirectory("fault"), tests));
		}
		for (String fault : faults) {
			results.println(seed(fault, tests));
		}
	}

	private List<String> tests(String[] names) throws IOException {
		Path sources = this.modules.get(this.modules.size() - 1).resolve("src/test/java");
		String type = sources.relativize(find(sources, names[0] + ".java"))
			.toString()
			.replace(".java", "")
			.replace('/', '.');
		return (names.length > 1) ? Stream.of(names).skip(1).map((method) -> type + "#" + method).toList()
				: List.of(type);
	}

	private String seed(String fault, List<String> tests) throws IOException {
		String[] parts = fault.replaceFirst(": ", " => ").split(" => ?", -1);
		Path file = find(this.modules.get(0).resolve("src/main"), parts[0]);
		String source = Files.readString(file);
		String pattern = Stream.of(parts[1].split(" ")).map(Pattern::quote).collect(Collectors.joining("\\s*"));
		List<MatchResult> matches = Pattern.compile(pattern).matcher(source).results().toList();
		if (matches.size() != 1) {
			throw new IllegalArgumentException("The text must occur exactly once. Update this fault: " + fault);
		}
		MatchResult match = matches.get(0);
		Path overlay = Files.createTempDirectory("fault");
		Path changed = overlay.resolve(file.toString().replaceFirst(".*src/main/\\w+/", ""));
		Files.createDirectories(changed.getParent());
		Files.writeString(changed, source.substring(0, match.start()) + parts[2] + source.substring(match.end()));
		if (parts[0].endsWith(".java") && ToolProvider.getSystemJavaCompiler()
			.run(null, null, null, "-proc:none", "-d", overlay.toString(), changed.toString()) != 0) {
			throw new IllegalArgumentException("This fault does not compile: " + fault);
		}
		long line = source.substring(0, match.start() + 1).lines().count();
		return TestRun.describe(fault, line, firstFailure(overlay, tests));
	}

	private static Path find(Path directory, String name) throws IOException {
		try (Stream<Path> files = Files.walk(directory)) {
			return files.filter((file) -> file.endsWith(name))
				.findFirst()
				.orElseThrow(() -> new IllegalArgumentException("There is no " + name + " in " + directory));
		}
	}

	private Optional<Failure> firstFailure(Path overlay, List<String> tests) throws IOException {
		List<URL> classPath = new ArrayList<>(List.of(overlay.toUri().toURL()));
		for (Path module : this.modules) {
			classPath.add(module.resolve("target/test-classes").toUri().toURL());
			classPath.add(module.resolve("target/classes").toUri().toURL());
		}
		ClassLoader parent = Thread.currentThread().getContextClassLoader();
		try (URLClassLoader loader = new ModuleLoader(classPath, parent)) {
			Thread.currentThread().setContextClassLoader(loader);
			return this.run.firstFailure(tests, "10s");
		}
		finally {
			Thread.currentThread().setContextClassLoader(parent);
		}
	}

	/** Prefers its own classes and resources to those of its parent. */
	private static final class ModuleLoader extends URLClassLoader {

		ModuleLoader(List<URL> classPath, ClassLoader parent) {
			super(classPath.toArray(URL[]::new), parent);
		}

		@Override
		protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
			synchronized (getClassLoadingLock(name)) {
				Class<?> loaded = findLoadedClass(name);
				if (loaded != null) {
					return loaded;
				}
				boolean own = findResource(name.replace('.', '/') + ".class") != null;
				return own ? findClass(name) : super.loadClass(name, resolve);
			}
		}

		@Override
		public URL getResource(String name) {
			URL own = findResource(name);
			return (own != null) ? own : super.getResource(name);
		}

	}

}
