package io.distributedlock.spring.audit;

import java.lang.classfile.CodeElement;
import java.lang.classfile.Label;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.ExceptionCatch;
import java.lang.classfile.instruction.IncrementInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.LookupSwitchInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.classfile.instruction.SwitchCase;
import java.lang.classfile.instruction.TableSwitchInstruction;
import java.lang.classfile.instruction.ThrowInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.spring.audit.ClassFiles.Body;

/**
 * Decides whether an exception leaves a method. It does unless it reaches a handler that
 * never throws. The compiler turns {@code finally} into a handler that throws.
 */
final class ExceptionPaths {

	private final List<CodeElement> code = new ArrayList<>();

	private final List<ExceptionCatch> clauses = new ArrayList<>();

	private final Map<Label, Integer> labels = new HashMap<>();

	private final ClassFiles files;

	ExceptionPaths(Body body, ClassFiles files) {
		this.files = files;
		body.accept((element) -> {
			if (element instanceof ExceptionCatch clause) {
				this.clauses.add(clause);
			}
			else if (element instanceof LabelTarget target) {
				this.labels.put(target.label(), this.code.size());
			}
			this.code.add(element);
		});
	}

	List<CodeElement> code() {
		return this.code;
	}

	/**
	 * Returns whether an exception of the element at an index leaves the method.
	 */
	boolean leaves(int index, Class<?> exception) {
		return leaves(index, exception, new HashSet<>());
	}

	private boolean leaves(int index, Class<?> exception, Set<ExceptionCatch> entered) {
		return this.clauses.stream()
			.filter((clause) -> indexOf(clause.tryStart()) <= index && index < indexOf(clause.tryEnd()))
			.filter((clause) -> catches(clause, exception))
			.findFirst()
			.map((clause) -> entered.add(clause)
					&& throwsOf(clause, exception)
						.anyMatch((next) -> leaves(next,
								(this.code.get(next - 1) instanceof InvokeInstruction) ? RuntimeException.class
										: exception,
								entered)))
			.orElse(true);
	}

	private static boolean catches(ExceptionCatch clause, Class<?> exception) {
		return clause.catchType().map((caught) -> isSubtype(exception, caught.asInternalName())).orElse(true);
	}

	static boolean isSubtype(Class<?> exception, String supertype) {
		return Stream.<Class<?>>iterate(exception, Objects::nonNull, Class::getSuperclass)
			.anyMatch((type) -> supertype.equals(ClassFiles.internalName(type)));
	}

	// The code after the statement belongs to the handler if it can tell from a variable
	// or a collection whether the handler has run.
	private Stream<Integer> throwsOf(ExceptionCatch clause, Class<?> exception) {
		Set<Integer> following = reachableFrom(indexOf(clause.handler()), exception);
		Set<Integer> own = new HashSet<>(following);
		own.removeAll(reachableFrom(indexOf(clause.tryStart()), Throwable.class));
		int firstSlot = slotOfException(clause);
		Stream<CodeElement> statement = Stream.concat(own.stream().map(this.code::get),
				this.code.subList(indexOf(clause.tryStart()), indexOf(clause.tryEnd())).stream());
		boolean records = statement.anyMatch((element) -> storesOutside(element, firstSlot));
		return (records ? following : own).stream().filter(this::isThrow);
	}

	// Each handler begins by storing its exception. Its other variables have later slots.
	private int slotOfException(ExceptionCatch clause) {
		return this.code.stream()
			.skip(indexOf(clause.handler()))
			.flatMap(
					(element) -> (element instanceof StoreInstruction store) ? Stream.of(store.slot()) : Stream.empty())
			.findFirst()
			.orElse(0);
	}

	private static boolean storesOutside(CodeElement element, int firstSlot) {
		return switch (element) {
			case StoreInstruction store -> store.slot() < firstSlot;
			case IncrementInstruction increment -> increment.slot() < firstSlot;
			case InvokeInstruction call ->
				(call.owner().asInternalName() + "." + call.name()).matches("java/util/.*\\.(add|put|set)");
			default -> false;
		};
	}

	// An exhaustive switch contains a throw that is never reached.
	private boolean isThrow(int index) {
		if (this.code.get(index) instanceof InvokeInstruction call) {
			return call.type().stringValue().matches(".*(Exception|Throwable);.*\\).*") && rethrows(call);
		}
		return this.code.get(index) instanceof ThrowInstruction
				&& !(this.code.get(index - 1) instanceof InvokeInstruction created
						&& created.owner().name().equalsString("java/lang/MatchException"));
	}

	// A throw in one of the helper's own handlers reports another failure.
	private boolean rethrows(InvokeInstruction call) {
		Body body = this.files.resolve(call.owner().asInternalName(), call.name().stringValue() + call.type());
		if (body == null) {
			return false;
		}
		ExceptionPaths helper = new ExceptionPaths(body, this.files);
		return helper.reachableFrom(0, Throwable.class)
			.stream()
			.map(helper.code::get)
			.anyMatch(ThrowInstruction.class::isInstance);
	}

	/**
	 * Returns the code that can follow an element, unless an instruction throws.
	 * @param exception the known type of the exception that this code can test
	 */
	private Set<Integer> reachableFrom(int start, Class<?> exception) {
		Set<Integer> reached = new HashSet<>();
		Deque<Integer> pending = new ArrayDeque<>(List.of(start));
		while (!pending.isEmpty()) {
			int index = pending.remove();
			if (index < this.code.size() && reached.add(index)) {
				successors(index, exception).forEach(pending::add);
			}
		}
		return reached;
	}

	private Stream<Integer> successors(int index, Class<?> exception) {
		return switch (this.code.get(index)) {
			case ReturnInstruction _, ThrowInstruction _ -> Stream.empty();
			case BranchInstruction jump when jump.opcode() == Opcode.GOTO -> Stream.of(indexOf(jump.target()));
			case BranchInstruction branch when followsTrueTest(index, exception) ->
				Stream.of((branch.opcode() == Opcode.IFEQ) ? index + 1 : indexOf(branch.target()));
			case BranchInstruction branch -> Stream.of(index + 1, indexOf(branch.target()));
			case TableSwitchInstruction table -> targets(table.defaultTarget(), table.cases());
			case LookupSwitchInstruction lookup -> targets(lookup.defaultTarget(), lookup.cases());
			default -> Stream.of(index + 1);
		};
	}

	// Only the test of a variable for a type of this library concerns the lock exception.
	private boolean followsTrueTest(int branch, Class<?> exception) {
		return this.code.get(branch - 1) instanceof TypeCheckInstruction test && test.opcode() == Opcode.INSTANCEOF
				&& this.code.get(branch - 2) instanceof LoadInstruction
				&& isSubtype(exception, test.type().asInternalName())
				&& !test.type().asInternalName().startsWith("java/");
	}

	private Stream<Integer> targets(Label otherwise, List<SwitchCase> cases) {
		return Stream.concat(Stream.of(otherwise), cases.stream().map(SwitchCase::target)).map(this::indexOf);
	}

	private int indexOf(Label label) {
		return this.labels.getOrDefault(label, this.code.size());
	}

}
