package io.distributedlock.spring.expression;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.Operand.Branches;
import io.distributedlock.spring.expression.Operand.Form;
import org.jspecify.annotations.Nullable;

/**
 * The operands of a concatenation with one branch of each {@code a ? b : c}.
 *
 * @param pieces the operands, without empty literals
 */
record Layout(List<Piece> pieces) {

	/**
	 * Returns the layout for each combination of branches.
	 */
	static List<Layout> all(List<Operand> concatenation) {
		return expand(concatenation, null, (branches) -> Stream.of(branches.ifTrue(), branches.ifFalse()));
	}

	/**
	 * Returns the layout of one call.
	 * @param values the values of that call, by their expression
	 */
	static Layout of(List<Operand> concatenation, Map<String, @Nullable Object> values) {
		return expand(concatenation, null,
				(branches) -> Stream.of(Boolean.parseBoolean(String.valueOf(values.get(branches.condition())))
						? branches.ifTrue() : branches.ifFalse()))
			.getFirst();
	}

	private static List<Layout> expand(List<Operand> operands, @Nullable Integer outerPosition,
			Function<Branches, Stream<List<Operand>>> taken) {
		List<Layout> layouts = List.of(new Layout(List.of()));
		for (int i = 0; i < operands.size(); i++) {
			Operand operand = operands.get(i);
			int position = (outerPosition != null) ? outerPosition : i;
			Branches branches = operand.branches();
			List<Layout> endings = (branches != null)
					? taken.apply(branches).flatMap((branch) -> expand(branch, position, taken).stream()).toList()
					: List.of(new Layout(
							operand.source().equals("''") ? List.of() : List.of(new Piece(position, operand))));
			layouts = layouts.stream().flatMap((start) -> endings.stream().map(start::append)).toList();
		}
		return layouts;
	}

	private Layout append(Layout ending) {
		List<Piece> joined = new ArrayList<>(this.pieces);
		joined.addAll(ending.pieces);
		return new Layout(joined);
	}

	List<Operand> operands() {
		return this.pieces.stream().map(Piece::operand).toList();
	}

	List<Piece> variables() {
		return this.pieces.stream().filter(Piece::isVariable).toList();
	}

	/**
	 * Returns whether a piece and its predecessor have no constant between them.
	 */
	boolean isJoint(int index) {
		return index > 0 && this.pieces.get(index - 1).isVariable() && this.pieces.get(index).isVariable();
	}

	/**
	 * An operand of a layout.
	 *
	 * @param position the index in the concatenation, which the operands of a branch
	 * share
	 * @param operand the operand
	 */
	record Piece(int position, Operand operand) {

		boolean isVariable() {
			return this.operand.form() != Form.CONSTANT;
		}

	}

}
