package io.distributedlock.compatibility;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.junit.jupiter.params.provider.Arguments;

/**
 * The classes of a release, compiled in a separate checkout, and those of this version
 * that take their place.
 *
 * @param checkout the directory of the release
 */
record Release(Path checkout) {

	private static final List<String> MODULES = List.of("lock-core", "lock-test", "lock-spring-boot-autoconfigure",
			"lock-stores/lock-store-redis", "lock-stores/lock-store-jdbc", "lock-stores/lock-store-etcd",
			"lock-stores/lock-store-zookeeper");

	/** Modules that the oldest releases do not have. */
	private static final List<String> LATER_MODULES = List.of("lock-spring-boot-3/lock-spring-boot-3-autoconfigure");

	/**
	 * Modules that hold classes of another module of an earlier release, and that this
	 * other module depends on. Both are compared as one.
	 */
	private static final Map<String, String> SPLIT_OFF = Map.of("lock-spring-boot-autoconfigure", "lock-spring");

	/**
	 * Returns the releases in the directory {@code lock.test.release}.
	 * @return the directory itself if it is a checkout, otherwise its subdirectories,
	 * whose names put the oldest release first
	 */
	static List<Release> all() {
		Path directory = Path.of(System.getProperty("lock.test.release")).toAbsolutePath();
		if (Files.exists(directory.resolve("pom.xml"))) {
			return List.of(new Release(directory));
		}
		try (Stream<Path> entries = Files.list(directory)) {
			List<Release> releases = entries.filter(Files::isDirectory).sorted().map(Release::new).toList();
			if (releases.isEmpty()) {
				throw new IllegalStateException("There is no release in " + directory + ": run .ci/compile-release.sh");
			}
			return releases;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/**
	 * Returns the arguments of a test that runs for each module of each release.
	 * @return pairs of a release and the name of a module
	 */
	static Stream<Arguments> allModules() {
		return all().stream()
			.flatMap((release) -> release.moduleNames().stream().map((module) -> Arguments.of(release, module)));
	}

	/**
	 * Returns what an application has on its class path.
	 * @return classes of this version and what they need
	 */
	static List<Path> classPathNow() {
		return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
			.map(Path::of)
			.map(Path::toAbsolutePath)
			.toList();
	}

	/**
	 * Returns where the classes of each module are.
	 * @return of the release and of this version, by module
	 */
	Map<String, Classes> modules() {
		Map<String, Classes> modules = new LinkedHashMap<>();
		for (String module : moduleNames()) {
			List<String> parts = Stream.concat(Stream.of(module), Stream.ofNullable(SPLIT_OFF.get(module))).toList();
			List<Path> released = parts.stream()
				.filter((part) -> part.equals(module) || Files.isDirectory(this.checkout.resolve(part)))
				.map(this::released)
				.toList();
			modules.put(module, new Classes(released, parts.stream().map(Release::now).toList()));
		}
		return modules;
	}

	private List<String> moduleNames() {
		Stream<String> later = LATER_MODULES.stream()
			.filter((module) -> Files.isDirectory(this.checkout.resolve(module)));
		return Stream.concat(MODULES.stream(), later).toList();
	}

	/**
	 * Returns the directory with the classes and resources of a module of this release.
	 */
	Path released(String module) {
		Path classes = this.checkout.resolve(module).resolve("target").resolve("classes");
		if (!Files.isDirectory(classes)) {
			throw new IllegalStateException("There is no " + classes + ": compile the release first");
		}
		return classes;
	}

	private static Path now(String module) {
		return classPathNow().stream()
			.filter((entry) -> entry.getParent().endsWith(Path.of(module, "target")) && isMain(entry))
			.findFirst()
			.orElseThrow(() -> new IllegalStateException(module + " is not on the class path"));
	}

	private static boolean isMain(Path entry) {
		String name = entry.getFileName().toString();
		return name.equals("classes") || (name.endsWith(".jar") && !name.endsWith("-tests.jar"));
	}

	/**
	 * Returns the class path of an application that still has the release.
	 * @return the class path of this JVM with the release's classes instead of ours
	 */
	String classPathBefore() {
		Collection<Classes> modules = modules().values();
		return classPathNow().stream()
			.flatMap((entry) -> modules.stream()
				.filter((classes) -> classes.now().contains(entry))
				.findFirst()
				.map((classes) -> classes.released().stream())
				.orElse(Stream.of(entry)))
			.distinct()
			.map(Path::toString)
			.collect(Collectors.joining(File.pathSeparator));
	}

	@Override
	public String toString() {
		return this.checkout.getFileName().toString();
	}

	/**
	 * The classes of a module.
	 *
	 * @param released those of the release
	 * @param now those of this version
	 */
	record Classes(List<Path> released, List<Path> now) {

		/** Returns the Java sources of the release. */
		List<String> sourcesBefore() {
			return this.released.stream().flatMap((classes) -> sources(classes).stream()).toList();
		}

		/** Returns the Java sources of this version. */
		List<String> sourcesNow() {
			return this.now.stream().flatMap((classes) -> sources(classes).stream()).toList();
		}

		private static List<String> sources(Path classes) {
			Path folder = classes.getParent().resolveSibling("src").resolve("main").resolve("java");
			try (Stream<Path> files = Files.walk(folder)) {
				return files.filter((file) -> file.toString().endsWith(".java")).map(Classes::read).toList();
			}
			catch (IOException ex) {
				throw new UncheckedIOException(ex);
			}
		}

		private static String read(Path file) {
			try {
				return Files.readString(file);
			}
			catch (IOException ex) {
				throw new UncheckedIOException(ex);
			}
		}

	}

}
