package io.distributedlock.text;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

import io.distributedlock.text.ClassFile.Member;

/**
 * Finds the fields that the {@code hashCode} method of a class reads. They can be fewer
 * than those that {@code equals} compares.
 */
final class HashFields {

	// These results of an enum constant are the same in every JVM.
	private static final Set<String> STABLE = Set.of("name", "ordinal");

	private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
		@Override
		protected List<Field> computeValue(Class<?> type) {
			try {
				HashFields analysis = new HashFields(type);
				analysis.follow(new Member(type.getName(), "hashCode", "()I"), true);
				return analysis.fields.stream().filter(Field::trySetAccessible).toList();
			}
			catch (IOException | UnsupportedOperationException ex) {
				return EqualityFields.of(type);
			}
		}
	};

	private final List<ClassFile> subclassFirst = new ArrayList<>();

	private final Set<Member> visited = new HashSet<>();

	private final Set<Field> fields = new LinkedHashSet<>();

	private HashFields(Class<?> type) throws IOException {
		for (Class<?> next = type; next != null && !EqualityFields.isOfJdk(next); next = next.getSuperclass()) {
			this.subclassFirst.add(new ClassFile(next));
		}
	}

	static List<Field> of(Class<?> type) {
		return FIELDS.get(type);
	}

	private List<ClassFile> hierarchyFrom(String owner) {
		return this.subclassFirst.stream().dropWhile((file) -> !file.type().getName().equals(owner)).toList();
	}

	private void follow(Member method, boolean virtual) {
		List<ClassFile> owners = hierarchyFrom(method.owner());
		if (owners.isEmpty() || !this.visited.add(method)) {
			return;
		}
		for (ClassFile file : virtual ? this.subclassFirst : owners) {
			ByteBuffer code = file.code(method);
			if (code != null) {
				scan(file, code);
				return;
			}
		}
	}

	private void scan(ClassFile file, ByteBuffer code) {
		// The instructions follow max_stack, max_locals and code_length.
		int end = 8 + code.getInt(4);
		for (int at = 8; at < end; at += length(code.get(at) & 0xff)) {
			int opcode = code.get(at) & 0xff;
			if (opcode == 0xb4 && !hasStableUse(file, code, at + 3)) {
				Member member = file.member(code.getChar(at + 1));
				hierarchyFrom(member.owner()).stream()
					.flatMap((owner) -> Arrays.stream(owner.type().getDeclaredFields()))
					.filter((field) -> field.getName().equals(member.name()))
					.findFirst()
					.ifPresent(this.fields::add);
			}
			else if (opcode >= 0xb6 && opcode <= 0xb8 && !hasStableUse(file, code, at + 3)) {
				follow(file.member(code.getChar(at + 1)), opcode == 0xb6);
			}
		}
	}

	// Whether the next instruction only tests a value for null, or takes its name.
	private static boolean hasStableUse(ClassFile file, ByteBuffer code, int at) {
		int opcode = code.get(at) & 0xff;
		return opcode == 0xc6 || opcode == 0xc7
				|| (opcode == 0xb6 && STABLE.contains(file.member(code.getChar(at + 1)).name()));
	}

	private static int length(int opcode) {
		return switch (opcode) {
			case 0x10, 0x12, 0x15, 0x16, 0x17, 0x18, 0x19, 0x36, 0x37, 0x38, 0x39, 0x3a, 0xbc -> 2;
			case 0x11, 0x13, 0x14, 0x84, 0xbb, 0xbd, 0xc0, 0xc1, 0xc6, 0xc7 -> 3;
			case 0xb9 -> 5;
			// Switches, wide instructions, and the generated method of a record.
			case 0xa9, 0xaa, 0xab, 0xba, 0xc4, 0xc5, 0xc8, 0xc9 -> throw new UnsupportedOperationException();
			default -> ((opcode >= 0x99 && opcode <= 0xa8) || (opcode >= 0xb2 && opcode <= 0xb8)) ? 3 : 1;
		};
	}

}
