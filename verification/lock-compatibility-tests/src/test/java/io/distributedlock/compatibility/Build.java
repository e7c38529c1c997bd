package io.distributedlock.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One compiled version of the library.
 *
 * @param modules the directories with the classes and resources of its modules
 * @param classPath the modules and their dependencies
 */
record Build(List<Path> modules, List<Path> classPath) {

	private static final Pattern INTERNAL = Pattern.compile("Internal: not for applications".replace(" ", "[\\s*]+"));

	/**
	 * Returns the class files of all modules by their paths in a jar.
	 */
	Map<String, Path> classFiles() throws IOException {
		Map<String, Path> classFiles = new TreeMap<>();
		for (Path module : this.modules) {
			try (Stream<Path> files = Files.walk(module)) {
				files.filter((file) -> file.toString().endsWith(".class") && !file.toString().endsWith("-info.class"))
					.forEach((file) -> classFiles.put(module.relativize(file).toString(), file));
			}
		}
		return classFiles;
	}

	Set<String> internalPackages() throws IOException {
		Set<String> packages = new TreeSet<>();
		for (Path module : this.modules) {
			Path sources = module.getParent().resolveSibling("src/main/java");
			try (Stream<Path> files = Files.walk(sources)) {
				for (Path info : files.filter((file) -> file.endsWith("package-info.java")).toList()) {
					if (INTERNAL.matcher(Files.readString(info)).find()) {
						packages.add(sources.relativize(info.getParent()).toString().replace('/', '.'));
					}
				}
			}
		}
		return packages;
	}

}
