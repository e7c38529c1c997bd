package io.distributedlock.text;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;

/**
 * Finds the fields that the {@code equals} method of a class compares. Equal objects must
 * have the same key, so a key must not contain any other field, such as the version of an
 * entity that is compared by its id. Reflection does not reveal these fields, so they are
 * read from the class file (JVMS, chapter 4).
 */
final class EqualityFields {

	// Any other foreign method, such as equalsIgnoreCase, may equate different values.
	private static final Set<String> COMPARISONS = Set.of("equals", "equal", "areEqual", "deepEquals", "nullSafeEquals",
			"compare", "getClass", "floatToIntBits", "doubleToLongBits", "valueOf", "intValue", "longValue",
			"getHibernateLazyInitializer", "getPersistentClass");

	private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
		@Override
		protected List<Field> computeValue(Class<?> type) {
			try {
				List<Field> fields = find(type);
				return fields.stream().allMatch(Field::trySetAccessible) ? fields : List.of();
			}
			catch (IOException | ReflectiveOperationException | UnsupportedOperationException ex) {
				return List.of();
			}
		}
	};

	private final Map<String, ClassFile> hierarchy = new HashMap<>();

	private final List<ClassFile> subclassFirst = new ArrayList<>();

	private final Set<Object> visited = new HashSet<>();

	private final Set<Field> fields = new HashSet<>();

	private EqualityFields(Class<?> type) throws IOException {
		for (Class<?> next = type; !isOfJdk(next); next = next.getSuperclass()) {
			ClassFile file = new ClassFile(next);
			this.hierarchy.put(next.getName().replace('.', '/'), file);
			this.subclassFirst.add(file);
		}
	}

	/**
	 * Returns the fields in an order that is the same in every JVM.
	 * @return the accessible fields, or an empty list if the type is not a value type
	 */
	static List<Field> of(Class<?> type) {
		return FIELDS.get(type);
	}

	private static boolean isOfJdk(@Nullable Class<?> type) {
		return type == null || type.getName().startsWith("java.");
	}

	private static List<Field> find(Class<?> type) throws IOException, ReflectiveOperationException {
		if (type.isInterface() || type.isPrimitive() || type.isArray()) {
			return List.of();
		}
		var equals = type.getMethod("equals", Object.class);
		List<String> components = type.isRecord()
				? Arrays.stream(type.getRecordComponents()).map((component) -> component.getName()).toList()
				: List.of();
		List<Field> found = new ArrayList<>();
		// The method that the compiler generates for a record is final (JLS 8.10.3).
		if (type.isRecord() && Modifier.isFinal(equals.getModifiers())) {
			for (String component : components) {
				found.add(type.getDeclaredField(component));
			}
		}
		else if (!isOfJdk(equals.getDeclaringClass())) {
			EqualityFields analysis = new EqualityFields(type);
			analysis.follow(0, "equals", "(Ljava/lang/Object;)Z");
			found.addAll(analysis.fields);
			found.sort(Comparator.comparing((Field field) -> components.indexOf(field.getName()))
				.thenComparing(Field::getName)
				.thenComparing((field) -> field.getDeclaringClass().getName()));
		}
		return List.copyOf(found);
	}

	private void follow(int level, String name, String descriptor) {
		for (ClassFile file : this.subclassFirst.subList(level, this.subclassFirst.size())) {
			byte[] code = file.methods.get(name + descriptor);
			if (code != null) {
				if (this.visited.add(code)) {
					scan(file, ByteBuffer.wrap(code));
				}
				return;
			}
		}
		requireComparison(name);
	}

	private static void requireComparison(String name) {
		if (!COMPARISONS.contains(name)) {
			throw new UnsupportedOperationException(name);
		}
	}

	private void scan(ClassFile file, ByteBuffer code) {
		// The instructions follow max_stack, max_locals and code_length.
		int end = 8 + code.getInt(4);
		for (int at = 8; at < end; at += length(code.get(at) & 0xff)) {
			int opcode = code.get(at) & 0xff;
			if (opcode == 0xb4 || (opcode >= 0xb6 && opcode <= 0xb9)) {
				int[] member = file.references[code.getChar(at + 1)];
				ClassFile owner = this.hierarchy.get(file.texts[file.references[member[0]][0]]);
				String name = file.texts[file.references[member[1]][0]];
				if (opcode == 0xb4) {
					this.fields.add(field(owner, name));
				}
				else if (owner != null) {
					// invokevirtual starts at the class of the object.
					follow((opcode == 0xb6) ? 0 : this.subclassFirst.indexOf(owner), name,
							file.texts[file.references[member[1]][1]]);
				}
				else {
					requireComparison(name);
				}
			}
		}
	}

	private Field field(@Nullable ClassFile owner, String name) {
		return this.subclassFirst.stream()
			.dropWhile((file) -> file != owner)
			.flatMap((file) -> Arrays.stream(file.type.getDeclaredFields()))
			.filter((field) -> field.getName().equals(name))
			.findFirst()
			.orElseThrow(UnsupportedOperationException::new);
	}

	private static int length(int opcode) {
		return switch (opcode) {
			case 0x10, 0x12, 0x15, 0x16, 0x17, 0x18, 0x19, 0x36, 0x37, 0x38, 0x39, 0x3a, 0xbc -> 2;
			case 0x11, 0x13, 0x14, 0x84, 0xbb, 0xbd, 0xc0, 0xc1, 0xc6, 0xc7 -> 3;
			case 0xb9 -> 5;
			// Switches, lambdas and wide instructions are not part of a field comparison.
			case 0xa9, 0xaa, 0xab, 0xba, 0xc4, 0xc5, 0xc8, 0xc9 -> throw new UnsupportedOperationException();
			default -> ((opcode >= 0x99 && opcode <= 0xa8) || (opcode >= 0xb2 && opcode <= 0xb8)) ? 3 : 1;
		};
	}

	/**
	 * The constant pool of a class, and the code of its methods.
	 */
	private static final class ClassFile {

		private final Class<?> type;

		private final String[] texts;

		private final int[][] references;

		private final Map<String, byte[]> methods = new HashMap<>();

		ClassFile(Class<?> type) throws IOException {
			this.type = type;
			// A class that is generated at run time, such as a lazy proxy, has no file.
			try (InputStream stream = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
				if (stream == null) {
					throw new IOException("No class file for " + type.getName());
				}
				DataInputStream in = new DataInputStream(stream);
				in.skipNBytes(8);
				this.texts = new String[in.readUnsignedShort()];
				this.references = new int[this.texts.length][];
				readConstants(in);
				in.skipNBytes(6);
				in.skipNBytes(2L * in.readUnsignedShort());
				// Fields have the same layout as methods, but no code.
				readMembers(in);
				readMembers(in);
			}
		}

		private void readConstants(DataInputStream in) throws IOException {
			int index = 1;
			while (index < this.texts.length) {
				int tag = in.readUnsignedByte();
				switch (tag) {
					case 1 -> this.texts[index] = in.readUTF();
					case 7, 8, 16, 19, 20 -> this.references[index] = new int[] { in.readUnsignedShort() };
					case 3, 4, 9, 10, 11, 12, 17, 18 ->
						this.references[index] = new int[] { in.readUnsignedShort(), in.readUnsignedShort() };
					case 5, 6 -> in.skipNBytes(8);
					case 15 -> in.skipNBytes(3);
					default -> throw new IOException("Unknown constant " + tag);
				}
				index += (tag == 5 || tag == 6) ? 2 : 1;
			}
		}

		private void readMembers(DataInputStream in) throws IOException {
			for (int members = in.readUnsignedShort(); members > 0; members--) {
				in.skipNBytes(2);
				String signature = this.texts[in.readUnsignedShort()] + this.texts[in.readUnsignedShort()];
				for (int attributes = in.readUnsignedShort(); attributes > 0; attributes--) {
					String name = this.texts[in.readUnsignedShort()];
					byte[] content = in.readNBytes(in.readInt());
					if (name.equals("Code")) {
						this.methods.put(signature, content);
					}
				}
			}
		}

	}

}
