package io.distributedlock.compatibility;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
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
		return all().stream().flatMap((release) -> MODULES.stream().map((module) -> Arguments.of(release, module)));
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
		for (String module : MODULES) {
			Path target = Path.of(module).resolve("target");
			Path now = classPathNow().stream()
				.filter((entry) -> entry.getParent().endsWith(target) && isMain(entry))
				.findFirst()
				.orElseThrow(() -> new IllegalStateException(module + " is not on the class path"));
			Path released = this.checkout.resolve(target).resolve("classes");
			if (!Files.isDirectory(released)) {
				throw new IllegalStateException("There is no " + released + ": compile the release first");
			}
			modules.put(module, new Classes(released, now));
		}
		return modules;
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
		Map<Path, Path> before = modules().values().stream().collect(Collectors.toMap(Classes::now, Classes::released));
		return classPathNow().stream()
			.map((entry) -> before.getOrDefault(entry, entry).toString())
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
	record Classes(Path released, Path now) {

		/** Returns the Java sources of the release. */
		List<String> sourcesBefore() {
			return sources(this.released);
		}

		/** Returns the Java sources of this version. */
		List<String> sourcesNow() {
			return sources(this.now);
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
