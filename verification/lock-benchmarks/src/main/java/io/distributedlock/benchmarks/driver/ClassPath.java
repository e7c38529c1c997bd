package io.distributedlock.benchmarks.driver;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.benchmarks.plan.Library;
import org.jspecify.annotations.Nullable;

/**
 * The class paths of the workers. A peer runs without this library, and a release runs
 * with its own classes instead of the current ones.
 */
final class ClassPath {

	private static final String RELEASE_MODULES = "lock-(core|store-[a-z]+|spring|spring-boot-autoconfigure)";

	private final List<Path> current;

	private final List<Path> release;

	ClassPath(String current, @Nullable Path release) throws IOException {
		this.current = Arrays.stream(current.split(File.pathSeparator)).map(Path::of).toList();
		this.release = (release != null) ? classDirectories(release) : List.of();
	}

	private static List<Path> classDirectories(Path checkout) throws IOException {
		if (!Files.isDirectory(checkout.resolve("lock-core/target/classes"))) {
			throw new IllegalArgumentException(checkout + " is not a compiled checkout. Run .ci/compile-release.sh DIR,"
					+ " and pass DIR to --release.");
		}
		try (Stream<Path> paths = Files.walk(checkout, 2)) {
			return paths.filter((path) -> path.getFileName().toString().matches(RELEASE_MODULES))
				.map((module) -> module.resolve("target/classes"))
				.sorted()
				.toList();
		}
	}

	List<Path> of(Library library) {
		List<Path> entries = new ArrayList<>((library == Library.RELEASE) ? this.release : List.of());
		this.current.stream().filter((entry) -> library.isOurs() || !isThisLibrary(entry)).forEach(entries::add);
		return entries;
	}

	private static boolean isThisLibrary(Path entry) {
		String name = entry.getFileName().toString();
		return name.startsWith("lock-") || (Files.isDirectory(entry.resolve("io/distributedlock"))
				&& !Files.isDirectory(entry.resolve("io/distributedlock/benchmarks")));
	}

}
