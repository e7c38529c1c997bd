package io.distributedlock.text;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import io.distributedlock.text.ClassFile.Member;

/**
 * Follows every path through an {@code equals} method with symbolic values, for two
 * distinct objects of one class. A value is a {@link Symbol}, a {@link Read} or an
 * {@link Integer}. A path collects facts: a {@link Field} that is equal in both objects,
 * or a {@link Read} that is null. An unknown operation establishes no fact, so it can
 * only lead to rejection. The opcodes are those of JVMS, chapter 6.
 */
final class EqualsPaths {

	private static final Set<String> COMPARISONS = Set.of("equals", "equal", "areEqual", "deepEquals",
			"nullSafeEquals");

	private static final Set<String> TYPE_QUERIES = Set.of("getClass", "getHibernateLazyInitializer",
			"getPersistentClass");

	private static final Pattern WRAPPER = Pattern
		.compile("java\\.lang\\.(Boolean|Byte|Character|Short|Integer|Long|Float|Double)");

	private static final Pattern LOSSLESS = Pattern.compile("java\\.lang\\.(Float\\.floatToIntBits.*"
			+ "|Double\\.doubleToLongBits.*|(Integer\\.int|Long\\.long)Value.*|\\w+\\.valueOf\\([ZBCSIJFD]\\).*)");

	private static final Pattern PARAMETER = Pattern.compile("\\[*(L[^;]+;|[A-Z])");

	private static final int MAX_STEPS = 100_000;

	private static final int MAX_DEPTH = 32;

	private final List<ClassFile> subclassFirst = new ArrayList<>();

	private final Set<Field> fields = new HashSet<>();

	private final boolean extendsObject;

	private int steps;

	EqualsPaths(Class<?> type) throws IOException {
		Class<?> next = type;
		while (next != null && !EqualityFields.isOfJdk(next)) {
			this.subclassFirst.add(new ClassFile(next));
			next = next.getSuperclass();
		}
		this.extendsObject = next == Object.class;
	}

	/**
	 * Returns the fields that the method reads.
	 * @throws UnsupportedOperationException unless all of them are equal whenever the
	 * method returns true
	 */
	Set<Field> comparedFields() {
		Member equals = new Member(this.subclassFirst.get(0).type().getName(), "equals", "(Ljava/lang/Object;)Z");
		for (Outcome outcome : call(0xb6, equals, List.of(Symbol.THIS, Symbol.OTHER), Set.of(), 0)) {
			require(outcome.value().equals(0) || outcome.facts().containsAll(this.fields));
		}
		return this.fields;
	}

	private static void require(boolean condition) {
		if (!condition) {
			throw new UnsupportedOperationException();
		}
	}

	private List<ClassFile> hierarchyFrom(String owner) {
		return this.subclassFirst.stream().dropWhile((file) -> !file.type().getName().equals(owner)).toList();
	}

	private Set<Outcome> call(int opcode, Member method, List<Object> operands, Set<Object> facts, int depth) {
		require(depth < MAX_DEPTH);
		if (opcode == 0xb8 || isObject(operands.get(0))) {
			// A virtual call starts at the class of the object.
			for (ClassFile file : (opcode == 0xb6 || opcode == 0xb9) ? this.subclassFirst
					: hierarchyFrom(method.owner())) {
				ByteBuffer code = file.code(method);
				if (code != null) {
					// The instructions follow max_stack, max_locals and code_length.
					return run(file, code, new State(8, List.of(), locals(method, operands), facts), depth);
				}
			}
		}
		if (operands.size() == 2 && COMPARISONS.contains(method.name())) {
			return compare(operands.get(0), operands.get(1), facts, 1, 0);
		}
		boolean wrapper = WRAPPER.matcher(method.owner()).matches();
		if (wrapper && method.name().equals("compare")) {
			return compare(operands.get(0), operands.get(1), facts, 0, -1, 1);
		}
		boolean lossless = wrapper
				&& LOSSLESS.matcher(method.owner() + "." + method.name() + method.descriptor()).matches();
		// Any other method may compare state that is not in the fields.
		require(lossless || TYPE_QUERIES.contains(method.name()));
		return Set.of(new Outcome(lossless ? operands.get(0) : Symbol.UNKNOWN, facts));
	}

	private static boolean isObject(Object value) {
		return value == Symbol.THIS || value == Symbol.OTHER;
	}

	private static List<String> parameters(Member method) {
		return PARAMETER.matcher(method.descriptor().substring(0, method.descriptor().indexOf(')')))
			.results()
			.map(MatchResult::group)
			.toList();
	}

	private static Map<Integer, Object> locals(Member method, List<Object> operands) {
		List<String> types = parameters(method);
		int receivers = operands.size() - types.size();
		Map<Integer, Object> locals = new HashMap<>();
		int slot = 0;
		for (int i = 0; i < operands.size(); i++) {
			locals.put(slot, operands.get(i));
			slot += (i >= receivers && types.get(i - receivers).matches("[JD]")) ? 2 : 1;
		}
		return locals;
	}

	private Set<Outcome> compare(Object left, Object right, Set<Object> facts, int equal, int... different) {
		if (left == Symbol.NULL && right == Symbol.NULL) {
			return Set.of(new Outcome(equal, facts));
		}
		Set<Outcome> outcomes = new HashSet<>();
		Arrays.stream(different).forEach((result) -> outcomes.add(new Outcome(result, facts)));
		if (this.extendsObject && isObject(left) && isObject(right) && left != right) {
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

	private Set<Outcome> run(ClassFile file, ByteBuffer code, State start, int depth) {
		Set<Outcome> outcomes = new HashSet<>();
		Set<State> visited = new HashSet<>();
		Deque<State> open = new ArrayDeque<>(List.of(start));
		while (!open.isEmpty()) {
			require(++this.steps < MAX_STEPS);
			State state = open.pop();
			int opcode = code.get(state.at()) & 0xff;
			if (opcode >= 0xac && opcode <= 0xb1) {
				outcomes.add(new Outcome((opcode == 0xb1) ? Symbol.UNKNOWN : state.peek(0), state.facts()));
			}
			else if (visited.add(state)) {
				open.addAll(step(file, code, state, opcode, depth));
			}
		}
		return outcomes;
	}

	private List<State> step(ClassFile file, ByteBuffer code, State state, int opcode, int depth) {
		if ((opcode >= 0x99 && opcode <= 0xa6) || opcode == 0xc6 || opcode == 0xc7) {
			return branch(state, opcode, code.getShort(state.at() + 1));
		}
		if (opcode >= 0xb6 && opcode <= 0xb9) {
			Member method = file.member(code.getChar(state.at() + 1));
			int count = parameters(method).size() + ((opcode == 0xb8) ? 0 : 1);
			List<Object> operands = state.stack().subList(state.stack().size() - count, state.stack().size());
			int length = (opcode == 0xb9) ? 5 : 3;
			return call(opcode, method, operands, state.facts(), depth + 1).stream()
				.map((outcome) -> (method.descriptor().endsWith(")V") ? state.next(length, count)
						: state.next(length, count, outcome.value()))
					.knowing(outcome.facts()))
				.toList();
		}
		if (opcode == 0x94) {
			return compare(state.peek(1), state.peek(0), state.facts(), 0, -1, 1).stream()
				.map((outcome) -> state.next(1, 2, outcome.value()).knowing(outcome.facts()))
				.toList();
		}
		return List.of(advance(file, code, state, opcode));
	}

	private List<State> branch(State state, int opcode, int offset) {
		int count = (opcode >= 0x9f && opcode <= 0xa6) ? 2 : 1;
		Object left = state.peek(count - 1);
		Object right = (count == 2) ? state.peek(0) : ((opcode >= 0xc6) ? Symbol.NULL : Integer.valueOf(0));
		Set<Outcome> signs = (left instanceof Integer first && right instanceof Integer second)
				? Set.of(new Outcome(first.compareTo(second), state.facts()))
				: compare(left, right, state.facts(), 0, -1, 1);
		return signs.stream().map((outcome) -> {
			int sign = (Integer) outcome.value();
			boolean jumps = switch ((opcode >= 0xc6) ? opcode - 0xc6 : (opcode - 0x99) % 6) {
				case 0 -> sign == 0;
				case 1 -> sign != 0;
				case 2 -> sign < 0;
				case 3 -> sign >= 0;
				case 4 -> sign > 0;
				default -> sign <= 0;
			};
			return state.next(jumps ? offset : 3, count).knowing(outcome.facts());
		}).toList();
	}

	private State advance(ClassFile file, ByteBuffer code, State state, int opcode) {
		if (opcode >= 0x1a && opcode <= 0x2d) {
			return state.load(1, (opcode - 0x1a) % 4);
		}
		if (opcode >= 0x3b && opcode <= 0x4e) {
			return state.store(1, (opcode - 0x3b) % 4);
		}
		return switch (opcode) {
			case 0x00, 0x85 -> state.next(1, 0);
			case 0x01 -> state.next(1, 0, Symbol.NULL);
			case 0x02, 0x03, 0x04, 0x05, 0x06, 0x07, 0x08 -> state.next(1, 0, opcode - 0x03);
			case 0x09, 0x0a -> state.next(1, 0, Symbol.UNKNOWN);
			case 0x10, 0x12 -> state.next(2, 0, Symbol.UNKNOWN);
			case 0x11, 0x13, 0x14, 0xb2 -> state.next(3, 0, Symbol.UNKNOWN);
			case 0x15, 0x16, 0x17, 0x18, 0x19 -> state.load(2, code.get(state.at() + 1) & 0xff);
			case 0x36, 0x37, 0x38, 0x39, 0x3a -> state.store(2, code.get(state.at() + 1) & 0xff);
			case 0x57 -> state.next(1, 1);
			case 0x59 -> state.next(1, 0, state.peek(0));
			case 0x5f -> state.next(1, 2, state.peek(0), state.peek(1));
			case 0x7e, 0x82 ->
				state.next(1, 2, (state.peek(0) instanceof Integer a && state.peek(1) instanceof Integer b)
						? Integer.valueOf((opcode == 0x7e) ? a & b : a ^ b) : Symbol.UNKNOWN);
			case 0xa7 -> state.next(code.getShort(state.at() + 1), 0);
			case 0xb4 -> state.next(3, 1, read(file.member(code.getChar(state.at() + 1)), state.peek(0)));
			case 0xc0 -> state.next(3, 0);
			case 0xc1 -> state.next(3, 1, Symbol.UNKNOWN);
			default -> throw new UnsupportedOperationException();
		};
	}

	private Read read(Member member, Object owner) {
		require(isObject(owner));
		Field field = hierarchyFrom(member.owner()).stream()
			.flatMap((file) -> Arrays.stream(file.type().getDeclaredFields()))
			.filter((candidate) -> candidate.getName().equals(member.name()))
			.findFirst()
			.orElseThrow(UnsupportedOperationException::new);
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

		State next(int offset, int popped, Object... pushed) {
			List<Object> values = new ArrayList<>(this.stack.subList(0, this.stack.size() - popped));
			values.addAll(List.of(pushed));
			return new State(this.at + offset, values, this.locals, this.facts);
		}

		State load(int length, int slot) {
			return next(length, 0, this.locals.getOrDefault(slot, Symbol.UNKNOWN));
		}

		State store(int length, int slot) {
			Map<Integer, Object> values = new HashMap<>(this.locals);
			values.put(slot, peek(0));
			return new State(this.at + length, next(0, 1).stack(), values, this.facts);
		}

		State knowing(Set<Object> known) {
			return new State(this.at, this.stack, this.locals, known);
		}

	}

}
