package io.distributedlock.spring.audit;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.constant.MethodTypeDesc;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the methods of classes from their class files. A class of the JDK, and a class
 * whose file is missing or unreadable, has no methods here.
 */
final class ClassFiles {

	private static final Logger logger = LoggerFactory.getLogger(ClassFiles.class);

	private final @Nullable ClassLoader loader;

	private final Map<String, Members> files = new HashMap<>();

	ClassFiles(@Nullable ClassLoader loader) {
		this.loader = loader;
	}

	static String internalName(Class<?> type) {
		return type.getName().replace('.', '/');
	}

	/**
	 * Returns the methods with a body that a class declares, by name and descriptor.
	 */
	Map<String, Body> methods(String type) {
		return file(type).methods();
	}

	/**
	 * Returns a class and its supertypes, each before the types that it extends.
	 */
	Set<String> hierarchy(String type) {
		Set<String> found = new LinkedHashSet<>(List.of(type));
		for (String supertype : file(type).supertypes()) {
			Set<String> inherited = hierarchy(supertype);
			found.removeAll(inherited);
			found.addAll(inherited);
		}
		return found;
	}

	/**
	 * Finds the body that a virtual call on an instance of a class runs.
	 */
	@Nullable Body resolve(String type, String signature) {
		return hierarchy(type).stream()
			.map((owner) -> methods(owner).get(signature))
			.filter((body) -> body != null && (body.owner().equals(type) || !body.is(ClassFile.ACC_PRIVATE)))
			.reduce((first, next) -> (first.isDefault() && !next.isDefault()) ? next : first)
			.orElse(null);
	}

	private Members file(String type) {
		return this.files.computeIfAbsent(type, this::read);
	}

	private Members read(String type) {
		return parse(type).map(Members::of).orElseGet(() -> new Members(List.of(), Map.of()));
	}

	private Optional<ClassModel> parse(String type) {
		try (InputStream in = (this.loader == null || type.startsWith("java/")) ? null
				: this.loader.getResourceAsStream(type + ".class")) {
			return (in != null) ? Optional.of(ClassFile.of().parse(in.readAllBytes())) : Optional.empty();
		}
		catch (IOException | RuntimeException ex) {
			logger.debug("The class file of {} is unreadable and is not checked", type, ex);
			return Optional.empty();
		}
	}

	private record Members(List<String> supertypes, Map<String, Body> methods) {

		static Members of(ClassModel file) {
			Map<String, Body> methods = new LinkedHashMap<>();
			file.methods()
				.stream()
				.map((method) -> new Body(file, method))
				.filter((body) -> !body.is(ClassFile.ACC_ABSTRACT))
				.forEach((body) -> methods.put(body.signature(), body));
			return new Members(Stream.concat(file.superclass().stream(), file.interfaces().stream())
				.map(ClassEntry::asInternalName)
				.toList(), methods);
		}

	}

	record Body(ClassModel file, MethodModel method) {

		String owner() {
			return this.file.thisClass().asInternalName();
		}

		String name() {
			return this.method.methodName().stringValue();
		}

		MethodTypeDesc type() {
			return this.method.methodTypeSymbol();
		}

		String signature() {
			return name() + this.method.methodType().stringValue();
		}

		boolean is(int anyOfFlags) {
			return (this.method.flags().flagsMask() & anyOfFlags) != 0;
		}

		boolean isDefault() {
			return (this.file.flags().flagsMask() & ClassFile.ACC_INTERFACE) != 0;
		}

		boolean isConstructor() {
			return name().equals("<init>");
		}

		// The continuation of a Kotlin suspend function only resumes the running call.
		boolean isOfContinuation() {
			return this.file.superclass()
				.filter((parent) -> parent.name().equalsString("kotlin/coroutines/jvm/internal/ContinuationImpl"))
				.isPresent();
		}

		void accept(Consumer<CodeElement> visitor) {
			try {
				this.method.code().ifPresent((code) -> code.forEach(visitor));
			}
			catch (RuntimeException ex) {
				logger.debug("{}.{} is unreadable and is not checked for calls through 'this'", owner(), name(), ex);
			}
		}

	}

}
