package io.distributedlock.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiMethod;
import japicmp.model.JApiParameter;
import javassist.CtClass;
import javassist.CtMember;
import javassist.CtMethod;
import javassist.Modifier;
import javassist.NotFoundException;
import javassist.bytecode.AnnotationDefaultAttribute;
import javassist.bytecode.ClassFile;

/**
 * Finds incompatible changes to the Java types and members that the documentation shows.
 * A type is documented if the documentation names it, or if a program reaches it through
 * a documented member, as it reaches a builder. A member is documented if its type is and
 * its name occurs in the documentation.
 */
final class DocumentedTypes {

	private static final String LIBRARY = "io.distributedlock.";

	/** Optional dependencies, and Spring Boot 3, are not on the class path. */
	private static final Pattern FOREIGN = Pattern.compile("(?!" + Pattern.quote(LIBRARY) + ").*");

	private static final Pattern TYPE_IN_SIGNATURE = Pattern.compile("L([\\w/$]+)[;<]");

	private final UserDocs docs;

	private final Map<String, JApiClass> released = new TreeMap<>();

	private final Set<String> documented = new TreeSet<>();

	DocumentedTypes(UserDocs docs, Build before, Build now, Path directory) throws IOException {
		this.docs = docs;
		JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
		options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
		options.setOldClassPath(before.classPath().stream().map(Path::toString).toList());
		options.setNewClassPath(now.classPath().stream().map(Path::toString).toList());
		options.getIgnoreMissingClasses().setIgnoreMissingClassRegularExpression(List.of(FOREIGN));
		// An internal type such as Session only shares its name with a documented type.
		Set<String> internal = before.internalPackages();
		new JarArchiveComparator(options)
			.compare(pack(before, directory.resolve("before.jar")), pack(now, directory.resolve("now.jar")))
			.stream()
			.filter((type) -> type.getOldClass().filter(DocumentedTypes::isPublic).isPresent())
			.filter((type) -> !internal.contains(type.getOldClass().get().getPackageName()))
			.forEach((type) -> this.released.put(type.getFullyQualifiedName(), type));
		this.released.keySet().stream().filter(this::isNamed).forEach(this::add);
	}

	private static JApiCmpArchive pack(Build build, Path jar) throws IOException {
		try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
			for (Map.Entry<String, Path> file : build.classFiles().entrySet()) {
				out.putNextEntry(new JarEntry(file.getKey()));
				Files.copy(file.getValue(), out);
			}
		}
		return new JApiCmpArchive(jar.toFile(), jar.getFileName().toString());
	}

	private static boolean isPublic(CtClass type) {
		try {
			CtClass outer = type.getDeclaringClass();
			return Modifier.isPublic(type.getModifiers()) && (outer == null || isPublic(outer));
		}
		catch (NotFoundException ex) {
			throw new IllegalStateException(ex);
		}
	}

	private boolean isNamed(String type) {
		return Arrays.stream(type.substring(type.lastIndexOf('.') + 1).split("\\$")).allMatch(this.docs::shows);
	}

	private void add(String name) {
		if (!this.released.containsKey(name) || !this.documented.add(name)) {
			return;
		}
		CtClass type = this.released.get(name).getOldClass().orElseThrow();
		documentedMembers(type).map((member) -> member.getSignature() + member.getGenericSignature())
			.flatMap((signature) -> TYPE_IN_SIGNATURE.matcher(signature).results())
			.forEach((found) -> add(found.group(1).replace('/', '.')));
		supertypes(type).filter(this.released::containsKey)
			.filter((parent) -> documentedMembers(this.released.get(parent).getOldClass().orElseThrow()).findAny()
				.isPresent())
			.forEach(this::add);
	}

	private Stream<CtMember> documentedMembers(CtClass type) {
		Stream<CtMember> named = Stream
			.<CtMember>concat(Stream.of(type.getDeclaredMethods()), Stream.of(type.getDeclaredFields()))
			.filter((member) -> this.docs.shows(member.getName()));
		Stream<CtMember> constructors = showsConstructor(type.getName()) ? Stream.of(type.getDeclaredConstructors())
				: Stream.empty();
		return Stream.concat(named, constructors)
			.filter((member) -> Modifier.isPublic(member.getModifiers())
					|| Modifier.isProtected(member.getModifiers()));
	}

	private boolean showsConstructor(String type) {
		return isNamed(type) && this.docs.showsConstructorOf(type.replaceFirst(".*[.$]", ""));
	}

	private static Stream<String> supertypes(CtClass type) {
		ClassFile file = type.getClassFile2();
		return Stream.concat(Stream.ofNullable(file.getSuperclass()), Stream.of(file.getInterfaces()))
			.flatMap((name) -> Stream.concat(Stream.of(name),
					Stream.ofNullable(type.getClassPool().getOrNull(name)).flatMap(DocumentedTypes::supertypes)));
	}

	Set<String> names() {
		return this.documented;
	}

	List<String> breaks() {
		return this.documented.stream().map(this.released::get).flatMap(this::breaks).distinct().toList();
	}

	private Stream<String> breaks(JApiClass type) {
		String name = type.getFullyQualifiedName();
		if (type.getNewClass().isEmpty()) {
			return Stream.of(name + ": CLASS_REMOVED");
		}
		// The members of a documented superclass are checked with that class.
		Stream<String> own = changes(name, type).filter((change) -> !change.endsWith("_REMOVED_IN_SUPERCLASS")
				|| type.getSuperclass().getOldSuperclassName().filter(this.released::containsKey).isEmpty());
		Stream<String> fields = type.getFields()
			.stream()
			.filter((field) -> this.docs.shows(field.getName()))
			.flatMap((field) -> changes(name + "." + field.getName(), field));
		Stream<String> constructors = type.getConstructors()
			.stream()
			.filter((constructor) -> showsConstructor(name))
			.flatMap((constructor) -> changes(name + parameters(constructor), constructor));
		Stream<String> methods = type.getMethods().stream().flatMap((method) -> breaks(name, method));
		return Stream.of(own, removedSupertypes(type), fields, constructors, methods).flatMap((part) -> part);
	}

	private Stream<String> breaks(String type, JApiMethod method) {
		String name = type + "." + method.getName() + parameters(method);
		boolean optional = method.getNewMethod().filter(DocumentedTypes::hasDefaultValue).isPresent();
		if (method.getOldMethod().isEmpty()) {
			// A new abstract method breaks each implementation, and a new required
			// attribute each use of the annotation.
			return (isNamed(type) && !optional) ? changes(name, method) : Stream.empty();
		}
		if (!this.docs.shows(method.getName())) {
			return Stream.empty();
		}
		if (hasDefaultValue(method.getOldMethod().get()) && method.getNewMethod().isPresent() && !optional) {
			return Stream.of(name + ": DEFAULT_VALUE_REMOVED");
		}
		return changes(name, method);
	}

	private static boolean hasDefaultValue(CtMethod attribute) {
		return attribute.getMethodInfo2().getAttribute(AnnotationDefaultAttribute.tag) != null;
	}

	/**
	 * Compares the supertypes by name, because japicmp ignores those that are not on the
	 * class path, such as the types of Spring Boot 3.
	 */
	private Stream<String> removedSupertypes(JApiClass type) {
		List<String> remaining = supertypes(type.getNewClass().orElseThrow()).toList();
		return supertypes(type.getOldClass().orElseThrow())
			.filter((name) -> !name.startsWith(LIBRARY) || this.documented.contains(name))
			.filter((name) -> !remaining.contains(name))
			.map((name) -> type.getFullyQualifiedName() + ": SUPERTYPE_REMOVED " + name);
	}

	private static String parameters(JApiBehavior member) {
		return member.getParameters().stream().map(JApiParameter::getType).collect(Collectors.joining(", ", "(", ")"));
	}

	private static Stream<String> changes(String name, JApiCompatibility part) {
		return part.getCompatibilityChanges()
			.stream()
			.filter((change) -> !change.isBinaryCompatible() || !change.isSourceCompatible())
			.map((change) -> name + ": " + change.getType());
	}

}
