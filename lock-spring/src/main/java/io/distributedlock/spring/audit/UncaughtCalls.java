package io.distributedlock.spring.audit;

import java.lang.classfile.CodeElement;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Collects the calls of a method whose lock exceptions no {@code catch} clause of that
 * method can receive, and the fields that it reads.
 */
final class UncaughtCalls implements Consumer<CodeElement> {

	private static final Set<String> SUPERTYPES = Set.of("java/lang/RuntimeException", "java/lang/Exception",
			"java/lang/Throwable");

	private final List<ExceptionCatch> clauses = new ArrayList<>();

	private final Set<ExceptionCatch> entered = new HashSet<>();

	private final List<InvokeInstruction> calls = new ArrayList<>();

	private final List<FieldInstruction> fields = new ArrayList<>();

	// The clauses precede the instructions.
	@Override
	public void accept(CodeElement element) {
		if (element instanceof ExceptionCatch clause
				&& clause.catchType().filter(UncaughtCalls::mayCatch).isPresent()) {
			this.clauses.add(clause);
		}
		else if (element instanceof LabelTarget target) {
			this.clauses.stream().filter((clause) -> clause.tryStart() == target.label()).forEach(this.entered::add);
			this.entered.removeIf((clause) -> clause.tryEnd() == target.label());
		}
		else if (element instanceof InvokeInstruction call && this.entered.isEmpty()) {
			this.calls.add(call);
		}
		else if (element instanceof FieldInstruction field && field.opcode() == Opcode.GETFIELD) {
			this.fields.add(field);
		}
	}

	private static boolean mayCatch(ClassEntry type) {
		return SUPERTYPES.contains(type.asInternalName())
				|| type.asInternalName().startsWith("io/distributedlock/Lock");
	}

	List<InvokeInstruction> calls() {
		return this.calls;
	}

	/** Returns the names of the fields that have the type of a call's receiver. */
	List<String> fieldsFor(InvokeInstruction call) {
		return this.fields.stream()
			.filter((field) -> field.typeSymbol().equals(call.owner().asSymbol()))
			.map((field) -> field.name().stringValue())
			.distinct()
			.toList();
	}

}
