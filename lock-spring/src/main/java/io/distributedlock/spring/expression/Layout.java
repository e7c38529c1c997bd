package io.distributedlock.spring.expression;

import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.Operand.Branches;

/**
 * The operands of a concatenation with one branch of each {@code a ? b : c}.
 *
 * @param operands the operands
 */
record Layout(List<Operand> operands) {

	/**
	 * Returns the layout for each combination of branches.
	 */
	static List<Layout> all(List<Operand> concatenation) {
		List<Layout> layouts = List.of(new Layout(List.of()));
		for (Operand operand : concatenation) {
			Branches branches = operand.branches();
			List<Layout> endings = (branches != null)
					? Stream.concat(all(branches.ifTrue()).stream(), all(branches.ifFalse()).stream()).toList()
					: List.of(new Layout(List.of(operand)));
			layouts = layouts.stream().flatMap((start) -> endings.stream().map(start::append)).toList();
		}
		return layouts;
	}

	private Layout append(Layout ending) {
		return new Layout(Stream.concat(this.operands.stream(), ending.operands.stream()).toList());
	}

}
