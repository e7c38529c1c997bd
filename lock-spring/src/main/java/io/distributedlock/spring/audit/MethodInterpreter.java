package io.distributedlock.spring.audit;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

import io.distributedlock.spring.audit.Value.Expression;
import io.distributedlock.spring.audit.Value.Instance;
import io.distributedlock.spring.audit.Value.Known;
import org.jspecify.annotations.Nullable;

import org.springframework.asm.ConstantDynamic;
import org.springframework.asm.Handle;
import org.springframework.asm.Label;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;

/**
 * Determines the receiver and the arguments of each call in a method. Spring's copy of
 * ASM has no analysis package, so this class simulates the operand stack and the local
 * variables, slot by slot, in one forward pass. A loop is seen as in its first iteration.
 * A lambda or method reference counts as a call at the place where it is created.
 */
final class MethodInterpreter extends MethodVisitor {

	/**
	 * The slots that the opcodes from 0 to 199 pop and push, if they have no operand that
	 * decides it. Each row has twenty opcodes.
	 */
	private static final String[] EFFECTS = """
			00 01 01 01 01 01 01 01 01 02 02 01 01 01 02 02 01 01 -- --
			-- -- -- -- -- -- -- -- -- -- -- -- -- -- -- -- -- -- -- --
			-- -- -- -- -- -- 21 22 21 22 21 21 21 21 -- -- -- -- -- --
			-- -- -- -- -- -- -- -- -- -- -- -- -- -- -- -- -- -- -- 30
			40 30 40 30 30 30 30 10 20 -- -- -- -- -- -- -- 21 42 21 42
			21 42 21 42 21 42 21 42 21 42 21 42 21 42 21 42 11 22 11 22
			21 32 21 32 21 32 21 42 21 42 21 42 00 12 11 12 21 21 22 11
			12 12 21 22 21 11 11 11 41 21 21 41 41 10 10 10 10 10 10 20
			20 20 20 20 20 20 20 00 01 00 10 10 10 20 10 20 10 00 -- --
			-- -- -- -- -- -- -- -- 11 11 11 10 00 11 10 10 -- -- 10 10
			""".split("\\s+");

	private static final Pattern COROUTINE_VARIABLE = Pattern.compile("[LIJZCBSFD]\\$\\d+");

	private static final Set<String> CONVERSIONS = Set.of("valueOf", "intValue", "longValue", "toString");

	private final List<Call> calls = new ArrayList<>();

	private final List<String> strings = new ArrayList<>();

	private final List<Value> results = new ArrayList<>();

	private final Map<String, Value> fields;

	private final Map<Label, Frame> targets = new HashMap<>();

	private final Map<Label, List<Label>> handlers = new HashMap<>();

	private Frame frame = new Frame(new HashMap<>(), new ArrayList<>());

	private boolean fallsThrough = true;

	private int line;

	/**
	 * Creates an interpreter for one invocation.
	 * @param slots the receiver and the arguments, where a long or double takes two slots
	 * @param fields the fields of nested objects, which this method reads and updates
	 */
	MethodInterpreter(List<Value> slots, Map<String, Value> fields) {
		super(Opcodes.ASM9);
		this.fields = fields;
		for (int i = 0; i < slots.size(); i++) {
			this.frame.locals().put(i, slots.get(i));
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
	public void visitInsn(int opcode) {
		if (opcode >= Opcodes.DUP && opcode <= Opcodes.DUP2_X2) {
			List<Value> top = pop((opcode - Opcodes.DUP) / 3 + 1);
			List<Value> below = pop((opcode - Opcodes.DUP) % 3);
			List.of(top, below, top).forEach(this.frame.stack()::addAll);
		}
		else if (opcode == Opcodes.SWAP) {
			List.of(pop(1), pop(1)).forEach(this.frame.stack()::addAll);
		}
		else if (opcode >= Opcodes.ICONST_M1 && opcode <= Opcodes.ICONST_5) {
			visitLdcInsn(opcode - Opcodes.ICONST_0);
		}
		else if (opcode == Opcodes.ACONST_NULL) {
			push(Known.COMPUTED_STREAM, 1);
		}
		else if (opcode == Opcodes.ARETURN) {
			this.results.addAll(pop(1));
			this.fallsThrough = false;
		}
		else if (opcode == Opcodes.I2L) {
			push(pop(1).get(0), 2);
		}
		else {
			pop(EFFECTS[opcode].charAt(0) - '0');
			push(Known.NOTHING, EFFECTS[opcode].charAt(1) - '0');
			this.fallsThrough = (opcode < Opcodes.GOTO || opcode > Opcodes.RETURN) && opcode != Opcodes.ATHROW;
		}
	}

	@Override
	public void visitIntInsn(int opcode, int operand) {
		if (opcode == Opcodes.NEWARRAY) {
			visitInsn(opcode);
		}
		else {
			visitLdcInsn(operand);
		}
	}

	@Override
	public void visitLdcInsn(Object value) {
		if (value instanceof String text) {
			this.strings.add(text);
			push(new Expression("'" + text + "'"), 1);
		}
		else if (value instanceof Number) {
			push(new Expression(value.toString()), (value instanceof Long || value instanceof Double) ? 2 : 1);
		}
		else {
			push(Known.NOTHING, (value instanceof ConstantDynamic constant) ? constant.getSize() : 1);
		}
	}

	@Override
	public void visitVarInsn(int opcode, int index) {
		int size = List.of(Opcodes.LLOAD, Opcodes.DLOAD, Opcodes.LSTORE, Opcodes.DSTORE).contains(opcode) ? 2 : 1;
		if (opcode <= Opcodes.ALOAD) {
			push(this.frame.locals().getOrDefault(index, Known.NOTHING), size);
		}
		else if (opcode <= Opcodes.ASTORE) {
			this.frame.locals().put(index, pop(size).get(0));
		}
	}

	@Override
	public void visitIincInsn(int index, int increment) {
		this.frame.locals().put(index, Known.NOTHING);
	}

	@Override
	public void visitTypeInsn(int opcode, String type) {
		if (opcode == Opcodes.NEW) {
			push(type.contains("$") ? new Instance(type) : Known.NOTHING, 1);
		}
		else {
			visitInsn(opcode);
		}
	}

	@Override
	public void visitMultiANewArrayInsn(String descriptor, int dimensions) {
		pop(dimensions);
		push(Known.NOTHING, 1);
	}

	@Override
	public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
		int size = Type.getType(descriptor).getSize();
		Value written = (opcode == Opcodes.PUTFIELD || opcode == Opcodes.PUTSTATIC) ? pop(size).get(0) : null;
		Value object = (opcode == Opcodes.GETFIELD || opcode == Opcodes.PUTFIELD) ? pop(1).get(0) : Known.NOTHING;
		if (written == null) {
			push(read(object, name), size);
		}
		else if (object instanceof Instance instance) {
			this.fields.put(instance.type() + "." + name, written);
		}
	}

	private Value read(Value object, String field) {
		if (COROUTINE_VARIABLE.matcher(field).matches()) {
			return Known.RESTORED;
		}
		if (object instanceof Instance instance) {
			return this.fields.getOrDefault(instance.type() + "." + field, Known.NOTHING);
		}
		return (object instanceof Expression base) ? new Expression(base.text() + "." + field) : Known.NOTHING;
	}

	@Override
	public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
		int sizes = Type.getArgumentsAndReturnSizes(descriptor);
		List<Value> slots = pop((sizes >> 2) - ((opcode == Opcodes.INVOKESTATIC) ? 1 : 0));
		Call call = new Call(opcode, owner, name, descriptor, slots, this.line);
		this.calls.add(call);
		push(LazyStreams.isComputed(call) ? Known.COMPUTED_STREAM : result(owner, name, descriptor, slots), sizes & 3);
	}

	// A conversion does not change a key, and a key expression can call a getter too.
	private static Value result(String owner, String name, String descriptor, List<Value> slots) {
		if (slots.isEmpty() || !(slots.get(0) instanceof Expression first)) {
			return Known.NOTHING;
		}
		if (owner.startsWith("java/") && CONVERSIONS.contains(name)) {
			return first;
		}
		return descriptor.startsWith("()") ? new Expression(first.text() + "." + name) : Known.NOTHING;
	}

	@Override
	public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
		int sizes = Type.getArgumentsAndReturnSizes(descriptor);
		List<Value> captured = pop((sizes >> 2) - 1);
		if (bootstrap.getOwner().equals("java/lang/invoke/LambdaMetafactory") && arguments[1] instanceof Handle body) {
			int opcode = switch (body.getTag()) {
				case Opcodes.H_INVOKEVIRTUAL, Opcodes.H_INVOKEINTERFACE -> Opcodes.INVOKEVIRTUAL;
				case Opcodes.H_INVOKESPECIAL -> Opcodes.INVOKESPECIAL;
				default -> Opcodes.INVOKESTATIC;
			};
			this.calls.add(new Call(opcode, body.getOwner(), body.getName(), body.getDesc(), captured, this.line));
		}
		push(Known.NOTHING, sizes & 3);
	}

	@Override
	public void visitJumpInsn(int opcode, Label label) {
		visitInsn(opcode);
		jump(label, this.frame);
	}

	@Override
	public void visitTableSwitchInsn(int min, int max, Label otherwise, Label... labels) {
		visitLookupSwitchInsn(otherwise, new int[0], labels);
	}

	@Override
	public void visitLookupSwitchInsn(Label otherwise, int[] keys, Label[] labels) {
		visitJumpInsn(Opcodes.LOOKUPSWITCH, otherwise);
		for (Label label : labels) {
			jump(label, this.frame);
		}
	}

	@Override
	public void visitTryCatchBlock(Label start, Label end, Label handler, @Nullable String type) {
		this.handlers.computeIfAbsent(start, (same) -> new ArrayList<>()).add(handler);
	}

	@Override
	public void visitLabel(Label label) {
		Frame jumped = this.targets.remove(label);
		if (jumped != null) {
			this.frame = this.fallsThrough ? this.frame.merge(jumped) : jumped;
		}
		this.fallsThrough = true;
		for (Label handler : this.handlers.getOrDefault(label, List.of())) {
			jump(handler, new Frame(this.frame.locals(), List.of(Known.NOTHING)));
		}
	}

	@Override
	public void visitLineNumber(int line, Label start) {
		this.line = line;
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
			popped.add(0, stack.isEmpty() ? Known.NOTHING : stack.remove(stack.size() - 1));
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
	 * @param slots the receiver and the arguments, of which a lambda has only those that
	 * it captures
	 * @param line the line in the source file, or 0
	 */
	record Call(int opcode, String owner, String name, String descriptor, List<Value> slots, int line) {

		Value receiver() {
			return (this.opcode == Opcodes.INVOKESTATIC || this.slots.isEmpty()) ? Known.NOTHING : this.slots.get(0);
		}

	}

	private record Frame(Map<Integer, Value> locals, List<Value> stack) {

		Frame merge(Frame other) {
			Frame merged = new Frame(new HashMap<>(this.locals), new ArrayList<>(this.stack));
			other.locals.forEach((index, value) -> merged.locals.merge(index, value, Value::merge));
			for (int i = 0; i < Math.min(this.stack.size(), other.stack.size()); i++) {
				merged.stack.set(i, this.stack.get(i).merge(other.stack.get(i)));
			}
			return merged;
		}

	}

}
