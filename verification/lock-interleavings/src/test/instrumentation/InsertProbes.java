import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.FieldModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LineNumber;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Copies the engine's classes, and inserts a call of {@code Probes} before each access to
 * mutable state. The arguments are the class directory of lock-core and the target.
 */
public final class InsertProbes implements CodeTransform {

	private static final String PROBED = "io/distributedlock/(engine/.*|LockOwner.*|OpenLeases.*|LockContext.*)";

	private static final ClassDesc PROBES = ClassDesc.of("io.distributedlock.interleavings.Probes");

	private static final MethodTypeDesc REACH = MethodTypeDesc.ofDescriptor("(Ljava/lang/String;)V");

	private static final MethodTypeDesc ACCESS = MethodTypeDesc
		.ofDescriptor("(Ljava/lang/Object;Ljava/lang/String;Ljava/lang/String;)V");

	private static final Map<String, ClassModel> classes = new HashMap<>();

	private final String type;

	private int line;

	private InsertProbes(String type) {
		this.type = type;
	}

	public static void main(String[] arguments) throws IOException {
		ClassFile files = ClassFile.of();
		try (Stream<Path> paths = Files.walk(Path.of(arguments[0], "io"))) {
			for (Path path : paths.filter((file) -> file.toString().endsWith(".class")).toList()) {
				ClassModel model = files.parse(path);
				if (model.thisClass().asInternalName().matches(PROBED)) {
					classes.put(model.thisClass().asInternalName(), model);
				}
			}
		}
		for (Map.Entry<String, ClassModel> entry : classes.entrySet()) {
			Path target = Path.of(arguments[1], entry.getKey() + ".class");
			Files.createDirectories(target.getParent());
			// An object is not shared while it is constructed.
			ClassTransform probes = ClassTransform.transformingMethodBodies(
					(method) -> !method.methodName().stringValue().startsWith("<"), new InsertProbes(entry.getKey()));
			ClassModel probed = files.parse(files.transformClass(entry.getValue(), probes));
			Files.write(target,
					files.transformClass(probed, ClassTransform.transformingMethodBodies(InsertProbes::seedAttemptIds)));
		}
	}

	private static void seedAttemptIds(CodeBuilder code, CodeElement element) {
		if (element instanceof InvokeInstruction call && call.name().equalsString("random")
				&& call.owner().asInternalName().equals("io/distributedlock/spi/AttemptId")) {
			code.invokestatic(PROBES, "attemptId", call.typeSymbol());
		}
		else {
			code.with(element);
		}
	}

	@Override
	public void accept(CodeBuilder code, CodeElement element) {
		if (element instanceof LineNumber number) {
			this.line = number.line();
		}
		else if (element instanceof FieldInstruction access
				&& (access.opcode() == Opcode.GETFIELD || access.opcode() == Opcode.PUTFIELD)) {
			probe(code, access, classes.get(access.owner().asInternalName()));
		}
		else if (element instanceof InvokeInstruction call
				&& call.owner().asInternalName().startsWith("java/util/concurrent/")
				&& !call.name().stringValue().matches("<init>|unlock")) {
			reach(code);
		}
		code.with(element);
	}

	private void probe(CodeBuilder code, FieldInstruction access, ClassModel owner) {
		if (owner == null) {
			return;
		}
		FieldModel field = owner.fields()
			.stream()
			.filter((candidate) -> candidate.fieldName().equalsString(access.name().stringValue()))
			.findFirst()
			.orElse(null);
		if (field == null) {
			probe(code, access, classes.get(owner.superclass().orElseThrow().asInternalName()));
		}
		else if (field.flags().has(AccessFlag.VOLATILE)) {
			reach(code);
		}
		else if (!field.flags().has(AccessFlag.FINAL)) {
			access(code, access, simpleName(owner.thisClass().asInternalName()) + "." + access.name().stringValue());
		}
		else if (access.type().stringValue().matches("Ljava/util/\\w+;")) {
			// The field is constant, but its collection may not be.
			reach(code);
		}
	}

	private void access(CodeBuilder code, FieldInstruction access, String field) {
		boolean writes = access.opcode() == Opcode.PUTFIELD;
		// Copies the field's object to the top of the stack.
		if (!writes) {
			code.dup();
		}
		else if (TypeKind.from(access.typeSymbol()).slotSize() == 1) {
			code.dup2().pop();
		}
		else {
			code.dup2_x1().pop2().dup_x2();
		}
		code.ldc(field).ldc(site()).invokestatic(PROBES, writes ? "write" : "read", ACCESS);
	}

	private void reach(CodeBuilder code) {
		code.ldc(site()).invokestatic(PROBES, "reach", REACH);
	}

	private String site() {
		return simpleName(this.type) + ":" + this.line;
	}

	private static String simpleName(String type) {
		return type.substring(type.lastIndexOf('/') + 1);
	}

}
