package io.distributedlock.compatibility;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiConstructor;
import japicmp.model.JApiMethod;
import javassist.CtClass;
import javassist.Modifier;
import javassist.NotFoundException;
import javassist.bytecode.AnnotationDefaultAttribute;
import javassist.bytecode.ClassFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Programs that were written for a release go on working with this version, and go on
 * compiling.
 */
class ReleasedApiTests {

	/** What the auto-configuration knows and an application need not have. */
	private static final Pattern OPTIONAL = Pattern.compile("(?!io\\.distributedlock\\.).*");

	private static final String MARKER = "Internal: not for applications";

	private static final Pattern INTERNAL = Pattern.compile(MARKER.replace(" ", "[\\s*]+"));

	private static final Pattern PACKAGE = Pattern.compile("(?m)^package ([\\w.]+);");

	@TempDir
	private Path directory;

	@ParameterizedTest
	@MethodSource("io.distributedlock.compatibility.Release#allModules")
	void everyPublicTypeAndMemberIsStillThere(Release release, String module) {
		assertThat(breaks(release.modules().get(module), release.classPathBefore())).isEmpty();
	}

	@Test
	void packageThatBecomesInternalAfterItsReleaseIsStillCompared() throws IOException {
		assertThat(breaksOfRemovingAMethod("For applications.", MARKER)).singleElement()
			.asString()
			.contains("shop.Till: METHOD_REMOVED");
	}

	@Test
	void packageThatWasInternalInItsReleaseMayChange() throws IOException {
		assertThat(breaksOfRemovingAMethod(MARKER, "For applications.")).isEmpty();
	}

	@Test
	void removedSupertypeIsReportedAlthoughItIsNotOnTheClassPath() throws IOException {
		Path released = compileWithMissingSupertypes("released", "extends Machine implements Drawer");
		Path now = compileWithMissingSupertypes("now", "");
		assertThat(breaks(new Release.Classes(List.of(released), List.of(now)), released.toString()))
			.containsExactlyInAnyOrder("shop.Till: SUPERTYPE_REMOVED shop.Machine",
					"shop.Till: SUPERTYPE_REMOVED shop.Drawer");
	}

	private Path compileWithMissingSupertypes(String version, String supertypes) throws IOException {
		Path classes = compileSource(version, "",
				"public class Till " + supertypes + " {} class Machine {} interface Drawer {}");
		Files.delete(classes.resolve("shop/Machine.class"));
		Files.delete(classes.resolve("shop/Drawer.class"));
		return classes;
	}

	private List<String> breaksOfRemovingAMethod(String commentBefore, String commentNow) throws IOException {
		Path released = compile("released", commentBefore, "public void open() {}");
		return breaks(new Release.Classes(List.of(released), List.of(compile("now", commentNow, ""))),
				released.toString());
	}

	private Path compile(String version, String packageComment, String members) throws IOException {
		return compileSource(version, packageComment, "public class Till {" + members + "}");
	}

	private Path compileSource(String version, String packageComment, String source) throws IOException {
		Path sources = Files.createDirectories(this.directory.resolve(version).resolve("src/main/java/shop"));
		Files.writeString(sources.resolve("package-info.java"), "/** " + packageComment + " */\npackage shop;");
		Path type = Files.writeString(sources.resolve("Till.java"), "package shop; " + source);
		Path classes = this.directory.resolve(version).resolve("target/classes");
		assertThat(ToolProvider.findFirst("javac")
			.orElseThrow()
			.run(System.out, System.err, "-proc:none", "--release", "17", "-cp", sources.toString(), "-d",
					classes.toString(), type.toString()))
			.isZero();
		return classes;
	}

	private List<String> breaks(Release.Classes classes, String classPathBefore) {
		List<String> classPath = Release.classPathNow().stream().map(Path::toString).toList();
		JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
		options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
		options.setOldClassPath(List.of(classPathBefore.split(File.pathSeparator)));
		options.setNewClassPath(classPath);
		options.getIgnoreMissingClasses().setIgnoreMissingClassRegularExpression(List.of(OPTIONAL));
		List<JApiClass> types = new JarArchiveComparator(options).compare(archives(classes.released(), "released"),
				archives(classes.now(), "now"));
		assertThat(types).isNotEmpty();
		Set<String> internal = internalPackages(classes);
		return types.stream()
			.filter((type) -> type.getOldClass().isPresent() && isPublic(type) && !internal.contains(packageOf(type)))
			.flatMap((type) -> Stream.concat(breaks(type), removedSupertypes(type)))
			.toList();
	}

	private List<JApiCmpArchive> archives(List<Path> modules, String version) {
		return modules.stream()
			.map((classes) -> Files.isDirectory(classes) ? pack(classes, version + modules.indexOf(classes)) : classes)
			.map((jar) -> new JApiCmpArchive(jar.toFile(), version))
			.toList();
	}

	private Path pack(Path classes, String name) {
		Path jar = this.directory.resolve(name + ".jar");
		try (OutputStream file = Files.newOutputStream(jar);
				JarOutputStream out = new JarOutputStream(file);
				Stream<Path> found = Files.walk(classes)) {
			for (Path each : found.filter(Files::isRegularFile).toList()) {
				out.putNextEntry(new JarEntry(classes.relativize(each).toString().replace(File.separatorChar, '/')));
				Files.copy(each, out);
			}
			return jar;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/**
	 * Returns the packages that the release marked as internal. A marker that was added
	 * later does not apply, because applications may already use the package.
	 */
	private static Set<String> internalPackages(Release.Classes classes) {
		return classes.sourcesBefore()
			.stream()
			.filter((source) -> INTERNAL.matcher(source).find())
			.map(PACKAGE::matcher)
			.filter(Matcher::find)
			.map((named) -> named.group(1))
			.collect(Collectors.toSet());
	}

	private static String packageOf(JApiClass type) {
		String name = type.getFullyQualifiedName();
		return name.substring(0, name.lastIndexOf('.'));
	}

	/** A public type within one that is not can be used by nobody. */
	private static boolean isPublic(JApiClass type) {
		try {
			CtClass outer = type.getOldClass().orElseThrow();
			while (outer != null && Modifier.isPublic(outer.getModifiers())) {
				outer = outer.getDeclaringClass();
			}
			return outer == null;
		}
		catch (NotFoundException ex) {
			throw new IllegalStateException(ex);
		}
	}

	/** Records that bind properties or describe the endpoint: nobody else makes them. */
	private static boolean mayGrow(JApiClass type) {
		return type.getFullyQualifiedName().startsWith("io.distributedlock.boot.autoconfigure.")
				&& type.getSuperclass().getNewSuperclassName().filter("java.lang.Record"::equals).isPresent();
	}

	/** An attribute of an annotation that nobody has to give: new ones break nothing. */
	private static boolean isOptionalAttribute(JApiCompatibility part) {
		return part instanceof JApiMethod method && method.getOldMethod().isEmpty()
				&& method.getNewMethod()
					.filter((added) -> added.getMethodInfo().getAttribute(AnnotationDefaultAttribute.tag) != null)
					.isPresent();
	}

	/**
	 * Compares the supertypes by name, because japicmp ignores those that are not on the
	 * class path, such as the types of Spring Boot 3.
	 */
	private static Stream<String> removedSupertypes(JApiClass type) {
		return type.getNewClass().stream().flatMap((now) -> {
			List<String> remaining = supertypes(now).toList();
			CtClass released = type.getOldClass().orElseThrow();
			return supertypes(released)
				.filter((name) -> released.getClassPool().getOrNull(name) == null && !remaining.contains(name))
				.map((name) -> type.getFullyQualifiedName() + ": SUPERTYPE_REMOVED " + name);
		});
	}

	private static Stream<String> supertypes(CtClass type) {
		ClassFile file = type.getClassFile2();
		return Stream.concat(Stream.ofNullable(file.getSuperclass()), Stream.of(file.getInterfaces()))
			.flatMap((name) -> Stream.concat(Stream.of(name),
					Stream.ofNullable(type.getClassPool().getOrNull(name)).flatMap(ReleasedApiTests::supertypes)));
	}

	private static Stream<String> breaks(JApiClass type) {
		Stream<? extends JApiCompatibility> members = Stream
			.of(type.getMethods(), type.getFields(), type.getInterfaces(),
					mayGrow(type) ? List.<JApiConstructor>of() : type.getConstructors())
			.flatMap(List::stream);
		return Stream.concat(Stream.of(type, type.getSuperclass()), members)
			.filter((part) -> !isOptionalAttribute(part))
			.flatMap((part) -> part.getCompatibilityChanges()
				.stream()
				.filter((change) -> !change.isBinaryCompatible() || !change.isSourceCompatible())
				.map((change) -> type.getFullyQualifiedName() + ": " + change.getType() + " " + part));
	}

}
