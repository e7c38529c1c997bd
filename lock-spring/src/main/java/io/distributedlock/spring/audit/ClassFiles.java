package io.distributedlock.spring.audit;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;

/**
 * Reads the methods of classes from their class files. A class of the JDK, and a class
 * whose file is missing or unreadable, has no methods here.
 */
final class ClassFiles {

	private static final Logger logger = LoggerFactory.getLogger(ClassFiles.class);

	private final @Nullable ClassLoader loader;

	private final Map<String, ClassFile> files = new HashMap<>();

	ClassFiles(@Nullable ClassLoader loader) {
		this.loader = loader;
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
			.filter((body) -> body != null && (body.owner().equals(type) || !body.is(Opcodes.ACC_PRIVATE)))
			.reduce((first, next) -> (first.isDefault() && !next.isDefault()) ? next : first)
			.orElse(null);
	}

	private ClassFile file(String type) {
		return this.files.computeIfAbsent(type, this::read);
	}

	private ClassFile read(String type) {
		ClassFile file = new ClassFile(new ArrayList<>(), new LinkedHashMap<>());
		open(type, (reader) -> {
			file.supertypes().add(reader.getSuperName());
			file.supertypes().addAll(List.of(reader.getInterfaces()));
			visit(reader, (body) -> {
				file.methods().put(body.signature(), body);
				return null;
			});
		});
		return file;
	}

	void open(String type, Consumer<ClassReader> action) {
		try (InputStream in = (this.loader == null || type.startsWith("java/")) ? null
				: this.loader.getResourceAsStream(type + ".class")) {
			if (in != null) {
				action.accept(new ClassReader(in));
			}
		}
		catch (IOException | RuntimeException ex) {
			logger.debug("The class file of {} is unreadable and is not checked", type, ex);
		}
	}

	private static void visit(ClassReader reader, Function<Body, @Nullable MethodVisitor> visitors) {
		reader.accept(new ClassVisitor(Opcodes.ASM9) {

			@Override
			public @Nullable MethodVisitor visitMethod(int access, String name, String descriptor,
					@Nullable String signature, String @Nullable [] exceptions) {
				return ((access & Opcodes.ACC_ABSTRACT) != 0) ? null
						: visitors.apply(new Body(reader, access, name, descriptor));
			}

		}, ClassReader.SKIP_FRAMES);
	}

	private record ClassFile(List<String> supertypes, Map<String, Body> methods) {
	}

	record Body(ClassReader reader, int access, String name, String descriptor) {

		String owner() {
			return this.reader.getClassName();
		}

		String signature() {
			return this.name + this.descriptor;
		}

		boolean is(int anyOfFlags) {
			return (this.access & anyOfFlags) != 0;
		}

		boolean isDefault() {
			return (this.reader.getAccess() & Opcodes.ACC_INTERFACE) != 0;
		}

		boolean isConstructor() {
			return this.name.equals("<init>");
		}

		// The continuation of a Kotlin suspend function only resumes the running call.
		boolean isOfContinuation() {
			return "kotlin/coroutines/jvm/internal/ContinuationImpl".equals(this.reader.getSuperName());
		}

		void accept(MethodVisitor visitor) {
			try {
				visit(this.reader, (body) -> equals(body) ? visitor : null);
			}
			catch (RuntimeException ex) {
				logger.debug("{}.{} is unreadable and is not checked for calls through 'this'", owner(), this.name, ex);
			}
		}

	}

}
