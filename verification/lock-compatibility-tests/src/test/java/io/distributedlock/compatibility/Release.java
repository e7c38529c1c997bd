package io.distributedlock.compatibility;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The classes of the release, compiled in a separate checkout, and those of this version
 * that take their place.
 *
 * @param checkout the directory of the release
 */
record Release(Path checkout) {

	private static final List<String> MODULES = List.of("lock-core", "lock-test", "lock-spring",
			"lock-spring-boot-autoconfigure", "lock-spring-boot-3/lock-spring-boot-3-autoconfigure",
			"lock-stores/lock-store-redis", "lock-stores/lock-store-jdbc", "lock-stores/lock-store-etcd",
			"lock-stores/lock-store-zookeeper");

	/**
	 * Returns the release in the directory {@code lock.test.release}.
	 */
	static Release get() {
		return new Release(Path.of(System.getProperty("lock.test.release")).toAbsolutePath());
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

	Build before() {
		return new Build(MODULES.stream().map(this::released).toList(),
				classPathNow().stream().map(this::inRelease).toList());
	}

	static Build now() {
		return new Build(MODULES.stream().map((module) -> now(module).resolveSibling("classes")).toList(),
				classPathNow());
	}

	/**
	 * Returns the directory with the classes and resources of a module of this release.
	 */
	Path released(String module) {
		Path classes = this.checkout.resolve(module).resolve("target").resolve("classes");
		if (!Files.isDirectory(classes)) {
			throw new IllegalStateException("There is no " + classes + ": run .ci/compile-release.sh");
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
		return before().classPath().stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
	}

	private Path inRelease(Path entry) {
		return MODULES.stream()
			.filter((module) -> now(module).equals(entry))
			.findFirst()
			.map(this::released)
			.orElse(entry);
	}

}
