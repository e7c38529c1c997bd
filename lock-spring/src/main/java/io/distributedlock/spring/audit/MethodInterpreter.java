package io.distributedlock.spring.audit;

import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.ArrayLoadInstruction;
import java.lang.classfile.instruction.ArrayStoreInstruction;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.ConvertInstruction;
import java.lang.classfile.instruction.DiscontinuedInstruction;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.IncrementInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LineNumber;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.LookupSwitchInstruction;
import java.lang.classfile.instruction.MonitorInstruction;
import java.lang.classfile.instruction.NewMultiArrayInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.NewPrimitiveArrayInstruction;
import java.lang.classfile.instruction.NewReferenceArrayInstruction;
import java.lang.classfile.instruction.NopInstruction;
import java.lang.classfile.instruction.OperatorInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StackInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.classfile.instruction.SwitchCase;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.lang.classfile.instruction.ThrowInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

import io.distributedlock.spring.audit.ClassFiles.Body;
import io.distributedlock.spring.audit.Value.Expression;
import io.distributedlock.spring.audit.Value.Instance;
import io.distributedlock.spring.audit.Value.Known;
import org.jspecify.annotations.Nullable;

/**
 * Determines the receiver and the arguments of each call in a method. It simulates the
 * operand stack and the local variables, slot by slot. A lambda or method reference
 * counts as a call at the place where it is created.
 */
final class MethodInterpreter implements Consumer<CodeElement> {

	private static final Pattern COROUTINE_VARIABLE = Pattern.compile("[LIJZCBSFD]\\$\\d+");

	private final List<Call> calls = new ArrayList<>();

	private final List<String> strings = new ArrayList<>();

	private final List<Value> results = new ArrayList<>();

	private final Map<String, Value> fields;

	private final Map<Label, Frame> targets = new HashMap<>();

	private final Map<Label, List<Label>> handlers = new HashMap<>();

	private final Set<Label> activeHandlers = new HashSet<>();

	private Frame frame = new Frame(new HashMap<>(), new ArrayList<>());

	private boolean fallsThrough = true;

	private int line;

	// The lambda that the previous instruction has created. It is the last of the calls.
	private @Nullable Lambda lambda;

	/**
	 * Creates an interpreter for one invocation.
	 * @param slots the receiver and the arguments, where a long or double takes two slots
	 * @param fields the fields of nested objects, which this method reads and updates
	 */
	MethodInterpreter(List<Value> slots, Map<String, Value> fields) {
		this.fields = fields;
		for (int i = 0; i < slots.size(); i++) {
			this.frame.locals().put(i, slots.get(i));
		}
	}

	void run(Body body) {
		Frame entry = this.frame.merge(this.frame);
		body.accept(this);
		// Only backward jumps remain. A second pass merges what a loop has changed.
		if (!this.targets.isEmpty()) {
			this.calls.clear();
			this.results.clear();
			this.handlers.clear();
			this.activeHandlers.clear();
			this.frame = entry;
			this.fallsThrough = true;
			body.accept(this);
		}
	}

	List<Call> calls() {
		return this.calls;
	}

	List<String> strings() {
		return this.strings;
	}

	/**
	 * Returns the objects of the method's return statements.
	 */
	List<Value> results() {
		return this.results;
	}

	@Override
	public void accept(CodeElement element) {
		switch (element) {
			case Instruction instruction -> execute(instruction);
			case LabelTarget target -> reach(target.label());
			case ExceptionCatch block ->
				this.handlers.computeIfAbsent(block.tryStart(), (_) -> new ArrayList<>()).add(block.handler());
			case LineNumber number -> this.line = number.line();
			default -> {
			}
		}
	}

	private void execute(Instruction instruction) {
		Lambda argument = this.lambda;
		this.lambda = null;
		switch (instruction) {
			case ConstantInstruction constant -> push(value(constant), constant.typeKind().slotSize());
			case LoadInstruction load ->
				push(this.frame.locals().getOrDefault(load.slot(), Known.NOTHING), load.typeKind().slotSize());
			case StoreInstruction store -> store(store.slot(), pop(store.typeKind().slotSize()).getFirst());
			case IncrementInstruction increment -> store(increment.slot(), Known.NOTHING);
			case FieldInstruction field -> access(field);
			case InvokeInstruction call -> invoke(call, argument);
			case InvokeDynamicInstruction call -> invokeDynamic(call);
			case NewObjectInstruction created -> {
				String type = created.className().asInternalName();
				push(type.contains("$") ? new Instance(type) : Known.NOTHING, 1);
			}
			case NewPrimitiveArrayInstruction _, NewReferenceArrayInstruction _ -> replace(1, 1);
			case NewMultiArrayInstruction array -> replace(array.dimensions(), 1);
			case ArrayLoadInstruction load -> push(TracedCalls.element(pop(2)), load.typeKind().slotSize());
			case ArrayStoreInstruction store -> pop(2 + store.typeKind().slotSize());
			case TypeCheckInstruction check when check.opcode() == Opcode.INSTANCEOF -> replace(1, 1);
			case ConvertInstruction widen when widen.opcode() == Opcode.I2L -> push(pop(1).getFirst(), 2);
			case ConvertInstruction convert -> replace(convert.fromType().slotSize(), convert.toType().slotSize());
			case OperatorInstruction operator -> operate(operator.opcode(), operator.typeKind().slotSize());
			case StackInstruction stack -> rearrange(stack.opcode());
			case MonitorInstruction _ -> pop(1);
			case BranchInstruction branch -> branch(branch);
			case TableSwitchInstruction table -> select(table.defaultTarget(), table.cases());
			case LookupSwitchInstruction lookup -> select(lookup.defaultTarget(), lookup.cases());
			case ReturnInstruction end when end.opcode() == Opcode.ARETURN -> this.results.addAll(leave(1));
			case ReturnInstruction end -> leave(end.typeKind().slotSize());
			case ThrowInstruction _ -> leave(1);
			case TypeCheckInstruction _, NopInstruction _, DiscontinuedInstruction _ -> {
			}
		}
	}

	private void store(int slot, Value value) {
		this.frame.locals().put(slot, value);
		reachHandlers();
	}

	private void reachHandlers() {
		this.activeHandlers.forEach((handler) -> jump(handler, new Frame(this.frame.locals(), List.of(Known.NOTHING))));
	}

	private Value value(ConstantInstruction constant) {
		if (constant.opcode() == Opcode.ACONST_NULL) {
			return Known.COMPUTED_STREAM;
		}
		if (constant.constantValue() instanceof String text) {
			this.strings.add(text);
			return new Expression("'" + text + "'");
		}
		return (constant.constantValue() instanceof Number number) ? new Expression(number.toString()) : Known.NOTHING;
	}

	private void operate(Opcode opcode, int size) {
		switch (opcode) {
			case ARRAYLENGTH, INEG, LNEG, FNEG, DNEG -> replace(size, size);
			case LSHL, LSHR, LUSHR -> replace(3, 2);
			case LCMP, FCMPL, FCMPG, DCMPL, DCMPG -> replace(2 * size, 1);
			default -> replace(2 * size, size);
		}
	}

	private void rearrange(Opcode opcode) {
		switch (opcode) {
			case POP -> pop(1);
			case POP2 -> pop(2);
			case SWAP -> List.of(pop(1), pop(1)).forEach(this.frame.stack()::addAll);
			case DUP -> duplicate(1, 0);
			case DUP_X1 -> duplicate(1, 1);
			case DUP_X2 -> duplicate(1, 2);
			case DUP2 -> duplicate(2, 0);
			case DUP2_X1 -> duplicate(2, 1);
			case DUP2_X2 -> duplicate(2, 2);
			default -> throw new IllegalArgumentException(opcode + " is not a stack instruction");
		}
	}

	private void duplicate(int size, int depth) {
		List<Value> top = pop(size);
		List.of(top, pop(depth), top).forEach(this.frame.stack()::addAll);
	}

	private void access(FieldInstruction field) {
		Opcode opcode = field.opcode();
		String name = field.name().stringValue();
		int size = TypeKind.from(field.typeSymbol()).slotSize();
		Value written = (opcode == Opcode.PUTFIELD || opcode == Opcode.PUTSTATIC) ? pop(size).getFirst() : null;
		Value object = (opcode == Opcode.GETFIELD || opcode == Opcode.PUTFIELD) ? pop(1).getFirst() : Known.NOTHING;
		if (written == null) {
			push(read(object, name), size);
		}
		else if (object instanceof Instance(String type)) {
			this.fields.put(type + "." + name, written);
		}
	}

	private Value read(Value object, String field) {
		if (COROUTINE_VARIABLE.matcher(field).matches()) {
			return Known.RESTORED;
		}
		if (object instanceof Instance instance) {
			return this.fields.getOrDefault(instance.type() + "." + field, Known.NOTHING);
		}
		return (object instanceof Expression base) ? base.member(field) : Known.NOTHING;
	}

	private void invoke(InvokeInstruction invoke, @Nullable Lambda argument) {
		MethodTypeDesc type = invoke.typeSymbol();
		List<Value> slots = pop(parameterSlots(type) + ((invoke.opcode() == Opcode.INVOKESTATIC) ? 0 : 1));
		Call call = new Call(invoke.opcode(), invoke.owner().asInternalName(), invoke.name().stringValue(),
				invoke.type().stringValue(), slots, this.line);
		Value result = TracedCalls.result(call);
		List<Value> elements = (argument != null) ? TracedCalls.lambdaArguments(call) : List.of();
		if (argument != null && !elements.isEmpty()) {
			this.calls.set(this.calls.size() - 1, argument.calledWith(elements));
			result = TracedCalls.result(call, this.calls.getLast());
		}
		this.calls.add(call);
		boolean ofParameter = result instanceof Expression(String text) && text.startsWith("#");
		push((!ofParameter && LazyStreams.isComputed(call)) ? Known.COMPUTED_STREAM : result,
				TypeKind.from(type.returnType()).slotSize());
	}

	private static int parameterSlots(MethodTypeDesc type) {
		return type.parameterList().stream().mapToInt((parameter) -> TypeKind.from(parameter).slotSize()).sum();
	}

	private void invokeDynamic(InvokeDynamicInstruction call) {
		List<Value> captured = pop(parameterSlots(call.typeSymbol()));
		if (call.bootstrapMethod().owner().displayName().equals("LambdaMetafactory")
				&& call.bootstrapArgs().get(1) instanceof DirectMethodHandleDesc body) {
			this.lambda = new Lambda(body, captured, this.line);
			this.calls.add(this.lambda.calledWith(List.of()));
		}
		push(Known.NOTHING, TypeKind.from(call.typeSymbol().returnType()).slotSize());
	}

	private void branch(BranchInstruction branch) {
		this.fallsThrough = branch.opcode() != Opcode.GOTO && branch.opcode() != Opcode.GOTO_W;
		if (this.fallsThrough) {
			pop(branch.opcode().name().startsWith("IF_") ? 2 : 1);
		}
		jump(branch.target(), this.frame);
	}

	private void select(Label otherwise, List<SwitchCase> cases) {
		leave(1);
		jump(otherwise, this.frame);
		cases.forEach((each) -> jump(each.target(), this.frame));
	}

	private List<Value> leave(int operands) {
		this.fallsThrough = false;
		return pop(operands);
	}

	private void reach(Label label) {
		Frame jumped = this.targets.remove(label);
		if (jumped != null) {
			this.frame = this.fallsThrough ? this.frame.merge(jumped) : jumped;
		}
		this.fallsThrough = true;
		this.activeHandlers.addAll(this.handlers.getOrDefault(label, List.of()));
		this.activeHandlers.remove(label);
		reachHandlers();
	}

	private void replace(int popped, int pushed) {
		pop(popped);
		push(Known.NOTHING, pushed);
	}

	private void jump(Label label, Frame from) {
		this.targets.put(label, from.merge(this.targets.getOrDefault(label, from)));
	}

	private void push(Value value, int size) {
		this.frame.stack().addAll(Collections.nCopies(size, value));
	}

	// The stack may be too short in code that only a backward jump reaches.
	private List<Value> pop(int size) {
		List<Value> stack = this.frame.stack();
		List<Value> popped = new ArrayList<>();
		while (popped.size() < size) {
			popped.addFirst(stack.isEmpty() ? Known.NOTHING : stack.removeLast());
		}
		return popped;
	}

	/**
	 * A call in the interpreted method.
	 *
	 * @param opcode the invoke instruction
	 * @param owner the internal name of the type that the instruction names
	 * @param name the name of the called method
	 * @param descriptor its descriptor
	 * @param slots the receiver and the arguments
	 * @param line the line in the source file, or 0
	 */
	record Call(Opcode opcode, String owner, String name, String descriptor, List<Value> slots, int line) {

		Value receiver() {
			return (this.opcode == Opcode.INVOKESTATIC || this.slots.isEmpty()) ? Known.NOTHING : this.slots.get(0);
		}

	}

	private record Frame(Map<Integer, Value> locals, List<Value> stack) {

		Frame merge(Frame other) {
			Frame merged = new Frame(new HashMap<>(this.locals), new ArrayList<>(this.stack));
			other.locals.forEach((index, value) -> merged.locals.merge(index, value, Value::mergeVariable));
			for (int i = 0; i < Math.min(this.stack.size(), other.stack.size()); i++) {
				merged.stack.set(i, this.stack.get(i).merge(other.stack.get(i)));
			}
			return merged;
		}

	}

}
