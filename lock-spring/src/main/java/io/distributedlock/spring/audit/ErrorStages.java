package io.distributedlock.spring.audit;

import java.lang.classfile.CodeElement;
import java.lang.classfile.Opcode;
import java.lang.classfile.PseudoInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.ThrowInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.util.List;
import java.util.regex.Pattern;

import io.distributedlock.spring.audit.ClassFiles.Body;

/**
 * Decides whether the future or publisher that a call returns has a stage that ends an
 * exception. Only a stage in the same chain of calls counts, and only if it matches the
 * exception and signals no other one.
 */
final class ErrorStages {

	private static final Pattern PIPELINE = Pattern.compile(".*/(CompletableFuture|CompletionStage|Mono|Flux);");

	private static final Pattern HANDLES = Pattern.compile("java/.*\\.(exceptionally|handle)\\w*"
			+ "|reactor/.*\\.(subscribe|onError(Resume|Return|Complete|Continue))");

	private static final Pattern SIGNALS_ERROR = Pattern.compile("reactor/.*\\.error|java/.*\\.failed(Future|Stage)");

	private final List<CodeElement> code;

	private final Class<?> exception;

	private final ClassFiles files;

	ErrorStages(List<CodeElement> code, Class<?> exception, ClassFiles files) {
		this.code = code;
		this.exception = exception;
		this.files = files;
	}

	boolean handleResultOf(int index) {
		if (!(this.code.get(index) instanceof InvokeInstruction call) || !isPipeline(call.typeSymbol().returnType())) {
			return false;
		}
		int next = index + 1;
		while (suppliesArgument(this.code.get(next))) {
			next++;
		}
		if (!(this.code.get(next) instanceof InvokeInstruction stage) || !isStage(stage)) {
			return false;
		}
		boolean handles = HANDLES.matcher(name(stage)).matches() && !stage.type().stringValue().contains("Predicate;")
				&& this.code.subList(index + 1, next).stream().noneMatch(this::letsExceptionPass);
		return handles || handleResultOf(next);
	}

	private static boolean isPipeline(ClassDesc type) {
		return PIPELINE.matcher(type.descriptorString()).matches();
	}

	private static boolean isStage(InvokeInstruction call) {
		return call.opcode() != Opcode.INVOKESTATIC && isPipeline(call.owner().asSymbol());
	}

	// Any other code ends the chain, and so does an argument that begins another chain.
	private static boolean suppliesArgument(CodeElement element) {
		return switch (element) {
			case InvokeInstruction call -> !isStage(call) && !isPipeline(call.typeSymbol().returnType());
			case FieldInstruction field -> field.opcode() == Opcode.GETFIELD || field.opcode() == Opcode.GETSTATIC;
			case PseudoInstruction _, LoadInstruction _, ConstantInstruction _, TypeCheckInstruction _,
					InvokeDynamicInstruction _ ->
				true;
			default -> false;
		};
	}

	private boolean letsExceptionPass(CodeElement argument) {
		if (argument instanceof ConstantInstruction constant && constant.constantValue() instanceof ClassDesc type) {
			return !ExceptionPaths.isSubtype(this.exception, ClassFiles.internalName(type));
		}
		return argument instanceof InvokeDynamicInstruction lambda && lambda.bootstrapArgs().size() > 1
				&& lambda.bootstrapArgs().get(1) instanceof DirectMethodHandleDesc target && canFail(target);
	}

	private boolean canFail(DirectMethodHandleDesc handler) {
		String owner = ClassFiles.internalName(handler.owner());
		Body body = this.files.resolve(owner, handler.methodName() + handler.lookupDescriptor());
		return SIGNALS_ERROR.matcher(owner + "." + handler.methodName()).matches() || (body != null
				&& new ExceptionPaths(body, this.files).code().stream().anyMatch(ErrorStages::signalsError));
	}

	private static boolean signalsError(CodeElement element) {
		return element instanceof ThrowInstruction
				|| (element instanceof InvokeInstruction call && SIGNALS_ERROR.matcher(name(call)).matches());
	}

	private static String name(InvokeInstruction call) {
		return call.owner().asInternalName() + "." + call.name();
	}

}
