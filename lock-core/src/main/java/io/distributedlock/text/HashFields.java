package io.distributedlock.text;

import java.io.IOException;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LookupSwitchInstruction;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.lang.reflect.Field;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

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
				return EqualityFields.isOfJdk(type) ? List.of() : new HashFields(type).find();
			}
			catch (IOException | IllegalArgumentException | UnsupportedOperationException ex) {
				return EqualityFields.of(type);
			}
		}
	};

	private final ClassHierarchy classes;

	private final Set<String> visited = new HashSet<>();

	private final Set<Field> fields = new LinkedHashSet<>();

	private HashFields(Class<?> type) throws IOException {
		this.classes = new ClassHierarchy(type);
	}

	static List<Field> of(Class<?> type) {
		return FIELDS.get(type);
	}

	private List<Field> find() {
		follow(this.classes.name(), "hashCode", "()I", true);
		return this.fields.stream().filter(Field::trySetAccessible).toList();
	}

	private void follow(String owner, String name, String descriptor, boolean virtual) {
		if (this.classes.contains(owner) && this.visited.add(owner + "." + name + descriptor)) {
			this.classes.code(virtual ? this.classes.name() : owner, name, descriptor).ifPresent(this::scan);
		}
	}

	private void scan(CodeModel method) {
		List<Instruction> code = method.elementStream()
			.filter(Instruction.class::isInstance)
			.map(Instruction.class::cast)
			.toList();
		for (int i = 0; i < code.size(); i++) {
			boolean stable = i + 1 < code.size() && isStableUse(code.get(i + 1));
			switch (code.get(i)) {
				case FieldInstruction read when read.opcode() == Opcode.GETFIELD && !stable ->
					this.classes.field(read).ifPresent(this.fields::add);
				case InvokeInstruction call when call.opcode() != Opcode.INVOKEINTERFACE && !stable ->
					follow(call.owner().asInternalName(), call.name().stringValue(), call.type().stringValue(),
							call.opcode() == Opcode.INVOKEVIRTUAL);
				// The generated method of a record is a dynamic call.
				case InvokeDynamicInstruction _, TableSwitchInstruction _, LookupSwitchInstruction _ ->
					throw new UnsupportedOperationException();
				default -> {
				}
			}
		}
	}

	// Whether an instruction only tests a value for null, or takes its name.
	private static boolean isStableUse(Instruction next) {
		return switch (next.opcode()) {
			case IFNULL, IFNONNULL -> true;
			case INVOKEVIRTUAL -> STABLE.contains(((InvokeInstruction) next).name().stringValue());
			default -> false;
		};
	}

}
