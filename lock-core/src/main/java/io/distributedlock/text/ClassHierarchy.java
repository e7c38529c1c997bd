package io.distributedlock.text;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeModel;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The class files of a class and of its superclasses outside the JDK.
 */
final class ClassHierarchy {

	private final List<Parsed> subclassFirst = new ArrayList<>();

	ClassHierarchy(Class<?> type) throws IOException {
		for (Class<?> next = type; next != null && !EqualityFields.isOfJdk(next); next = next.getSuperclass()) {
			// A class that is generated at run time, such as a lazy proxy, has no file.
			try (InputStream in = next.getResourceAsStream("/" + next.getName().replace('.', '/') + ".class")) {
				if (in == null) {
					throw new IOException("No class file for " + next.getName());
				}
				this.subclassFirst.add(new Parsed(next, ClassFile.of().parse(in.readAllBytes())));
			}
		}
	}

	/** Returns the internal name of the class, at which a virtual call starts. */
	String name() {
		return this.subclassFirst.getFirst().file().thisClass().asInternalName();
	}

	boolean contains(String owner) {
		return from(owner).findAny().isPresent();
	}

	boolean extendsObject() {
		return this.subclassFirst.getLast().type().getSuperclass() == Object.class;
	}

	Optional<CodeModel> code(String owner, String name, String descriptor) {
		return from(owner).flatMap((parsed) -> parsed.file().methods().stream())
			.filter((method) -> method.methodName().equalsString(name) && method.methodType().equalsString(descriptor))
			.flatMap((method) -> method.code().stream())
			.findFirst();
	}

	Optional<Field> field(FieldInstruction access) {
		return from(access.owner().asInternalName()).flatMap((parsed) -> Stream.of(parsed.type().getDeclaredFields()))
			.filter((field) -> access.name().equalsString(field.getName()))
			.findFirst();
	}

	private Stream<Parsed> from(String owner) {
		return this.subclassFirst.stream().dropWhile((parsed) -> !parsed.file().thisClass().name().equalsString(owner));
	}

	private record Parsed(Class<?> type, ClassModel file) {
	}

}
