package io.distributedlock.spring.audit;

import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.StackInstruction;
import java.lang.constant.DirectMethodHandleDesc;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.spring.audit.ClassFiles.Body;

import org.springframework.scheduling.annotation.Async;

/**
 * Finds the calls of a method whose exceptions can leave it. A lambda, a method reference
 * or an anonymous class counts as a part of the call that receives it.
 */
final class UncaughtCalls {

	private static final Pattern ASYNCHRONOUS = Pattern
		.compile("java/lang/Thread(\\$.*)?|java/util/Timer|.*/TaskScheduler|kotlin/concurrent/ThreadsKt"
				+ "|java/util/concurrent/\\w*(Executor|Service|Pool|CompletableFuture|CompletionStage)");

	private static final Pattern ENQUEUES = Pattern
		.compile("java/util/(concurrent/)?\\w*(Queue|Deque)\\.(add|offer|put)\\w*");

	private static final Pattern AWAITS = Pattern.compile("java/util/concurrent/\\w*(Future|Task)\\.(get|join)");

	private final ClassFiles files;

	private final ExceptionPaths paths;

	private final ErrorStages stages;

	private final List<CodeElement> code;

	private final Class<?> exception;

	UncaughtCalls(Body body, Class<?> exception, ClassFiles files) {
		this.files = files;
		this.exception = exception;
		this.paths = new ExceptionPaths(body, files);
		this.code = this.paths.code();
		this.stages = new ErrorStages(this.code, exception, files);
	}

	Stream<Callee> calls() {
		return IntStream.range(0, this.code.size()).boxed().flatMap(this::callsAt);
	}

	private Stream<Callee> callsAt(int index) {
		if (this.code.get(index) instanceof InvokeDynamicInstruction lambda && lambda.bootstrapArgs().size() > 1
				&& lambda.bootstrapArgs().get(1) instanceof DirectMethodHandleDesc body
				&& callbackCanThrow(index, Set.of(ClassFiles.internalName(lambda.typeSymbol().returnType())))) {
			Opcode opcode = switch (body.kind()) {
				case VIRTUAL -> Opcode.INVOKEVIRTUAL;
				case INTERFACE_VIRTUAL -> Opcode.INVOKEINTERFACE;
				default -> Opcode.INVOKESTATIC;
			};
			return Stream.of(new Callee(opcode, ClassFiles.internalName(body.owner()), body.methodName(),
					body.lookupDescriptor(), false));
		}
		if (!(this.code.get(index) instanceof InvokeInstruction call)) {
			return Stream.empty();
		}
		String owner = call.owner().asInternalName();
		if (call.name().equalsString("<init>") && owner.matches(".*\\$\\d+")) {
			return this.files.methods(owner)
				.values()
				.stream()
				.filter((_) -> callbackCanThrow(index, this.files.hierarchy(owner)))
				.map((body) -> new Callee(Opcode.INVOKESPECIAL, owner, body.name(), body.type().descriptorString(),
						false));
		}
		return Stream
			.of(new Callee(call.opcode(), owner, call.name().stringValue(), call.type().stringValue(),
					this.stages.handleResultOf(index)))
			.filter((_) -> this.paths.leaves(index, this.exception));
	}

	// The receiver of a callback is the next call that uses one of its types.
	private boolean callbackCanThrow(int created, Set<String> types) {
		return usesOf(types, created + 1).findFirst()
			.map((use) -> isGuarded(use.call(), types) ? isAwaited(use) : canThrow(use))
			.orElseGet(() -> !isEnqueued(created) && this.paths.leaves(created, this.exception));
	}

	private boolean isEnqueued(int created) {
		return this.code.get(created + 1) instanceof InvokeInstruction call
				&& ENQUEUES.matcher(call.owner().asInternalName() + "." + call.name()).matches();
	}

	private Stream<Use> usesOf(Set<String> types, int start) {
		return IntStream.range(start, this.code.size())
			.boxed()
			.flatMap((i) -> (this.code.get(i) instanceof InvokeInstruction call
					&& Stream.concat(Stream.of(call.owner().asSymbol()), call.typeSymbol().parameterList().stream())
						.map(ClassFiles::internalName)
						.anyMatch((type) -> types.contains(type) && !type.equals("java/lang/Object")))
								? Stream.of(new Use(i, call)) : Stream.empty());
	}

	// The receiver can handle the exception itself, or pass the callback to an executor.
	private boolean isGuarded(InvokeInstruction call, Set<String> types) {
		Body body = this.files.resolve(call.owner().asInternalName(), call.name().stringValue() + call.type());
		if (body == null) {
			return false;
		}
		if (isAsync(body.method()) || isAsync(body.file())) {
			return true;
		}
		UncaughtCalls receiver = new UncaughtCalls(body, this.exception, this.files);
		List<Use> uses = receiver.usesOf(types, 0).toList();
		return !uses.isEmpty() && uses.stream().noneMatch(receiver::canThrow);
	}

	private static boolean isAsync(AttributedElement element) {
		return element.findAttribute(Attributes.runtimeVisibleAnnotations())
			.stream()
			.flatMap((attribute) -> attribute.annotations().stream())
			.anyMatch((annotation) -> annotation.className().equalsString(Async.class.descriptorString()));
	}

	private boolean canThrow(Use use) {
		boolean asynchronous = this.files.hierarchy(use.call().owner().asInternalName())
			.stream()
			.anyMatch(ASYNCHRONOUS.asMatchPredicate());
		return asynchronous ? isAwaited(use)
				: !this.stages.handleResultOf(use.index()) && this.paths.leaves(use.index(), this.exception);
	}

	// A method that waits for a future receives its exception in a wrapper.
	private boolean isAwaited(Use use) {
		int submitted = use.index();
		return !use.call().type().stringValue().endsWith(")V") && !this.stages.handleResultOf(use.index())
				&& !(this.code.get(submitted + 1) instanceof StackInstruction)
				&& IntStream.range(submitted, this.code.size())
					.anyMatch((i) -> this.code.get(i) instanceof InvokeInstruction wait
							&& AWAITS.matcher(wait.owner().asInternalName() + "." + wait.name()).matches()
							&& this.paths.leaves(i, wait.name().equalsString("get") ? ExecutionException.class
									: CompletionException.class));
	}

	/** Returns the names of the fields of a type that the method reads. */
	Stream<String> fieldsOf(String type) {
		return this.code.stream()
			.flatMap((element) -> (element instanceof FieldInstruction field && field.opcode() == Opcode.GETFIELD
					&& ClassFiles.internalName(field.typeSymbol()).equals(type)) ? Stream.of(field.name().stringValue())
							: Stream.empty())
			.distinct();
	}

	private record Use(int index, InvokeInstruction call) {
	}

	/**
	 * A called method.
	 *
	 * @param opcode the kind of the call
	 * @param owner the internal name of the declared receiver
	 * @param name its name
	 * @param descriptor its descriptor
	 * @param resultHandled whether the caller handles a failure of its future or
	 * publisher
	 */
	record Callee(Opcode opcode, String owner, String name, String descriptor, boolean resultHandled) {

		String signature() {
			return this.name + this.descriptor;
		}

	}

}
