package io.distributedlock.text;

import java.io.IOException;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Follows every path through an {@code equals} method with symbolic values, for two
 * distinct objects of one class. A value is a {@link Symbol}, a {@link Read} or an
 * {@link Integer}. A path collects facts: a {@link Field} that is equal in both objects,
 * or a {@link Read} that is null. An unknown operation establishes no fact, so it can
 * only lead to rejection.
 */
final class EqualsPaths {

	private static final Set<String> COMPARISONS = Set.of("equals", "equal", "areEqual", "deepEquals",
			"nullSafeEquals");

	private static final Set<String> TYPE_QUERIES = Set.of("getClass", "getHibernateLazyInitializer",
			"getPersistentClass");

	private static final Pattern WRAPPER = Pattern
		.compile("java/lang/(Boolean|Byte|Character|Short|Integer|Long|Float|Double)");

	private static final Pattern LOSSLESS = Pattern.compile("java/lang/(Float\\.floatToIntBits.*"
			+ "|Double\\.doubleToLongBits.*|(Integer\\.int|Long\\.long)Value.*|\\w+\\.valueOf\\([ZBCSIJFD]\\).*)");

	private static final int MAX_STEPS = 100_000;

	private static final int MAX_DEPTH = 32;

	private final ClassHierarchy classes;

	private final Set<Field> fields = new HashSet<>();

	private int steps;

	EqualsPaths(Class<?> type) throws IOException {
		this.classes = new ClassHierarchy(type);
	}

	/**
	 * Returns the fields that the method reads.
	 * @throws UnsupportedOperationException unless all of them are equal whenever the
	 * method returns true
	 */
	Set<Field> comparedFields() {
		CodeModel equals = this.classes.code(this.classes.name(), "equals", "(Ljava/lang/Object;)Z")
			.orElseThrow(UnsupportedOperationException::new);
		for (Outcome outcome : run(equals, Map.of(0, Symbol.THIS, 1, Symbol.OTHER), Set.of(), 0)) {
			require(outcome.value().equals(0) || outcome.facts().containsAll(this.fields));
		}
		return this.fields;
	}

	private static void require(boolean condition) {
		if (!condition) {
			throw new UnsupportedOperationException();
		}
	}

	private Set<Outcome> call(InvokeInstruction call, List<Object> operands, Set<Object> facts, int depth) {
		require(depth < MAX_DEPTH);
		String owner = call.owner().asInternalName();
		String name = call.name().stringValue();
		if (call.opcode() == Opcode.INVOKESTATIC || isObject(operands.getFirst())) {
			boolean virtual = call.opcode() == Opcode.INVOKEVIRTUAL || call.opcode() == Opcode.INVOKEINTERFACE;
			Optional<CodeModel> code = this.classes.code(virtual ? this.classes.name() : owner, name,
					call.type().stringValue());
			if (code.isPresent()) {
				return run(code.get(), locals(call.typeSymbol(), operands), facts, depth);
			}
		}
		if (operands.size() == 2 && COMPARISONS.contains(name)) {
			return compare(operands.get(0), operands.get(1), facts, 1, 0);
		}
		boolean wrapper = WRAPPER.matcher(owner).matches();
		if (wrapper && name.equals("compare")) {
			return compare(operands.get(0), operands.get(1), facts, 0, -1, 1);
		}
		boolean lossless = wrapper && LOSSLESS.matcher(owner + "." + name + call.type().stringValue()).matches();
		// Any other method may compare state that is not in the fields.
		require(lossless || TYPE_QUERIES.contains(name));
		return Set.of(new Outcome(lossless ? operands.getFirst() : Symbol.UNKNOWN, facts));
	}

	private static boolean isObject(Object value) {
		return value == Symbol.THIS || value == Symbol.OTHER;
	}

	private static Map<Integer, Object> locals(MethodTypeDesc type, List<Object> operands) {
		int receivers = operands.size() - type.parameterCount();
		Map<Integer, Object> locals = new HashMap<>();
		int slot = 0;
		for (int i = 0; i < operands.size(); i++) {
			locals.put(slot, operands.get(i));
			slot += (i < receivers) ? 1 : TypeKind.from(type.parameterType(i - receivers)).slotSize();
		}
		return locals;
	}

	private Set<Outcome> compare(Object left, Object right, Set<Object> facts, int equal, int... different) {
		if (left == Symbol.NULL && right == Symbol.NULL) {
			return Set.of(new Outcome(equal, facts));
		}
		Set<Outcome> outcomes = new HashSet<>();
		Arrays.stream(different).forEach((result) -> outcomes.add(new Outcome(result, facts)));
		if (this.classes.extendsObject() && isObject(left) && isObject(right) && left != right) {
			return outcomes;
		}
		Set<Object> known = new HashSet<>(facts);
		if (left instanceof Read read && (right.equals(read.opposite())
				|| (right == Symbol.NULL && (known.contains(read.opposite()) || known.contains(read.field()))))) {
			// Without the facts about null, the paths for one field merge again.
			known.removeAll(List.of(read, read.opposite()));
			known.add(read.field());
		}
		else if (left instanceof Read && right == Symbol.NULL) {
			known.add(left);
		}
		outcomes.add(new Outcome(equal, known));
		return outcomes;
	}

	private Set<Outcome> run(CodeModel method, Map<Integer, Object> locals, Set<Object> facts, int depth) {
		List<CodeElement> code = method.elementList();
		Set<Outcome> outcomes = new HashSet<>();
		Set<State> visited = new HashSet<>();
		Deque<State> open = new ArrayDeque<>(List.of(new State(0, List.of(), locals, facts)));
		while (!open.isEmpty()) {
			State state = open.pop();
			if (!(code.get(state.at()) instanceof Instruction instruction)) {
				open.push(state.next(0));
				continue;
			}
			require(++this.steps < MAX_STEPS);
			if (instruction instanceof ReturnInstruction end) {
				outcomes
					.add(new Outcome((end.opcode() == Opcode.RETURN) ? Symbol.UNKNOWN : state.peek(0), state.facts()));
			}
			else if (visited.add(state)) {
				open.addAll(step(code, instruction, state, depth));
			}
		}
		return outcomes;
	}

	private List<State> step(List<CodeElement> code, Instruction instruction, State state, int depth) {
		return switch (instruction) {
			case BranchInstruction jump -> branch(state, jump.opcode(), indexOf(jump.target(), code));
			case InvokeInstruction call -> invoke(call, state, depth);
			case LoadInstruction load -> List.of(state.load(load.slot()));
			case StoreInstruction store -> List.of(state.store(store.slot()));
			case FieldInstruction read when read.opcode() == Opcode.GETFIELD ->
				List.of(state.next(1, read(read, state.peek(0))));
			case Instruction other when other.opcode() == Opcode.LCMP ->
				compare(state.peek(1), state.peek(0), state.facts(), 0, -1, 1).stream()
					.map((outcome) -> state.next(2, outcome.value()).knowing(outcome.facts()))
					.toList();
			default -> List.of(advance(instruction.opcode(), state));
		};
	}

	private static int indexOf(Label label, List<CodeElement> code) {
		return IntStream.range(0, code.size())
			.filter((i) -> code.get(i) instanceof LabelTarget target && target.label().equals(label))
			.findFirst()
			.orElseThrow();
	}

	private List<State> invoke(InvokeInstruction call, State state, int depth) {
		int count = call.typeSymbol().parameterCount() + ((call.opcode() == Opcode.INVOKESTATIC) ? 0 : 1);
		List<Object> operands = state.stack().subList(state.stack().size() - count, state.stack().size());
		boolean isVoid = TypeKind.from(call.typeSymbol().returnType()) == TypeKind.VOID;
		return call(call, operands, state.facts(), depth + 1).stream()
			.map((outcome) -> (isVoid ? state.next(count) : state.next(count, outcome.value()))
				.knowing(outcome.facts()))
			.toList();
	}

	private List<State> branch(State state, Opcode opcode, int target) {
		if (opcode == Opcode.GOTO || opcode == Opcode.GOTO_W) {
			return List.of(state.at(target));
		}
		int count = opcode.name().startsWith("IF_") ? 2 : 1;
		Object left = state.peek(count - 1);
		Object right = (count == 2) ? state.peek(0)
				: ((opcode == Opcode.IFNULL || opcode == Opcode.IFNONNULL) ? Symbol.NULL : Integer.valueOf(0));
		Set<Outcome> signs = (left instanceof Integer first && right instanceof Integer second)
				? Set.of(new Outcome(first.compareTo(second), state.facts()))
				: compare(left, right, state.facts(), 0, -1, 1);
		return signs.stream().map((outcome) -> {
			int sign = (Integer) outcome.value();
			boolean jumps = switch (opcode) {
				case IFEQ, IF_ICMPEQ, IF_ACMPEQ, IFNULL -> sign == 0;
				case IFNE, IF_ICMPNE, IF_ACMPNE, IFNONNULL -> sign != 0;
				case IFLT, IF_ICMPLT -> sign < 0;
				case IFGE, IF_ICMPGE -> sign >= 0;
				case IFGT, IF_ICMPGT -> sign > 0;
				default -> sign <= 0;
			};
			State next = state.next(count).knowing(outcome.facts());
			return jumps ? next.at(target) : next;
		}).toList();
	}

	private static State advance(Opcode opcode, State state) {
		return switch (opcode) {
			case NOP, I2L, CHECKCAST -> state.next(0);
			case ACONST_NULL -> state.next(0, Symbol.NULL);
			case ICONST_M1, ICONST_0, ICONST_1, ICONST_2, ICONST_3, ICONST_4, ICONST_5 ->
				state.next(0, ConstantInstruction.ofIntrinsic(opcode).constantValue());
			case LCONST_0, LCONST_1, BIPUSH, SIPUSH, LDC, LDC_W, LDC2_W, GETSTATIC -> state.next(0, Symbol.UNKNOWN);
			case POP -> state.next(1);
			case DUP -> state.next(0, state.peek(0));
			case SWAP -> state.next(2, state.peek(0), state.peek(1));
			case IAND, IXOR -> state.next(2, (state.peek(0) instanceof Integer a && state.peek(1) instanceof Integer b)
					? Integer.valueOf((opcode == Opcode.IAND) ? a & b : a ^ b) : Symbol.UNKNOWN);
			case INSTANCEOF -> state.next(1, Symbol.UNKNOWN);
			default -> throw new UnsupportedOperationException();
		};
	}

	private Read read(FieldInstruction access, Object owner) {
		require(isObject(owner));
		Field field = this.classes.field(access).orElseThrow(UnsupportedOperationException::new);
		this.fields.add(field);
		return new Read(field, owner == Symbol.THIS);
	}

	private enum Symbol {

		THIS, OTHER, NULL, UNKNOWN

	}

	private record Read(Field field, boolean own) {

		Read opposite() {
			return new Read(this.field, !this.own);
		}

	}

	private record Outcome(Object value, Set<Object> facts) {
	}

	private record State(int at, List<Object> stack, Map<Integer, Object> locals, Set<Object> facts) {

		Object peek(int depth) {
			return this.stack.get(this.stack.size() - 1 - depth);
		}

		State next(int popped, Object... pushed) {
			List<Object> values = new ArrayList<>(this.stack.subList(0, this.stack.size() - popped));
			values.addAll(List.of(pushed));
			return new State(this.at + 1, values, this.locals, this.facts);
		}

		State at(int target) {
			return new State(target, this.stack, this.locals, this.facts);
		}

		State load(int slot) {
			return next(0, this.locals.getOrDefault(slot, Symbol.UNKNOWN));
		}

		State store(int slot) {
			Map<Integer, Object> values = new HashMap<>(this.locals);
			values.put(slot, peek(0));
			return new State(this.at + 1, next(1).stack(), values, this.facts);
		}

		State knowing(Set<Object> known) {
			return new State(this.at, this.stack, this.locals, known);
		}

	}

}
