package io.distributedlock.spring.expression;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;

import org.springframework.expression.TypedValue;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.Elvis;
import org.springframework.expression.spel.ast.InlineList;
import org.springframework.expression.spel.ast.Literal;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Projection;
import org.springframework.expression.spel.ast.SpelNodeImpl;
import org.springframework.expression.spel.ast.Ternary;
import org.springframework.util.ObjectUtils;

/**
 * A node of a syntax tree that shows its value to an inspector, and otherwise behaves
 * like the node that it wraps. The key is therefore unchanged, and each of its methods is
 * called once.
 */
final class InspectedValue extends SpelNodeImpl {

	private static final Pattern PRINTS_ARGUMENTS = Pattern
		.compile("valueOf|toString|format|formatted|concat|append|join|hash");

	private final SpelNodeImpl node;

	private final String source;

	private final Inspector inspector;

	private InspectedValue(SpelNode original, Inspector inspector) {
		super(original.getStartPosition(), original.getEndPosition());
		this.source = original.toStringAST();
		this.node = insertInto(original, inspector);
		this.inspector = inspector;
	}

	/**
	 * Copies a tree so that each value that enters a text or a list is inspected. The
	 * condition of {@code a ? b : c} and the first operand of {@code a ?: b} are not.
	 */
	static SpelNodeImpl insertInto(SpelNode tree, Inspector inspector) {
		int start = tree.getStartPosition();
		int end = tree.getEndPosition();
		return switch (tree) {
			case OpPlus _ -> new OpPlus(start, end, children(tree, 0, inspector));
			case InlineList _ -> new InlineList(start, end, children(tree, 0, inspector));
			case Ternary _ -> new Ternary(start, end, children(tree, 1, inspector));
			case Elvis _ -> new Elvis(start, end, children(tree, 1, inspector));
			case MethodReference call -> new MethodReference(call.isNullSafe(), call.getName(), start, end,
					children(call, firstPrintedArgument(call), inspector));
			case Projection projection ->
				new Projection(projection.isNullSafe(), start, end, insertInto(tree.getChild(0), inspector));
			case CompoundExpression _ -> insertIntoPath(KeyConcatenation.children(tree), inspector);
			default -> (SpelNodeImpl) tree;
		};
	}

	// Objects.toString(value, default) handles a missing value.
	private static int firstPrintedArgument(MethodReference call) {
		boolean hasDefault = call.getName().equals("toString") && call.getChildCount() == 2;
		return (PRINTS_ARGUMENTS.matcher(call.getName()).matches() && !hasDefault) ? 0 : call.getChildCount();
	}

	private static SpelNodeImpl insertIntoPath(List<SpelNode> steps, Inspector inspector) {
		List<SpelNodeImpl> copy = new ArrayList<>();
		for (int i = 0; i < steps.size(); i++) {
			if (steps.get(i) instanceof MethodReference call && call.getName().equals("concat") && i > 0) {
				copy.clear();
				copy.add(inspected(Operands.path(steps.subList(0, i)), inspector));
			}
			copy.add(insertInto(steps.get(i), inspector));
		}
		return Operands.path(copy);
	}

	private static SpelNodeImpl[] children(SpelNode parent, int firstValue, Inspector inspector) {
		return IntStream.range(0, parent.getChildCount())
			.mapToObj((i) -> (i < firstValue) ? insertInto(parent.getChild(i), inspector)
					: inspected(parent.getChild(i), inspector))
			.toArray(SpelNodeImpl[]::new);
	}

	private static SpelNodeImpl inspected(SpelNode node, Inspector inspector) {
		boolean composed = node instanceof OpPlus || node instanceof Ternary || node instanceof Elvis;
		return (composed || node instanceof Literal) ? insertInto(node, inspector)
				: new InspectedValue(node, inspector);
	}

	@Override
	public TypedValue getValueInternal(ExpressionState state) {
		TypedValue value = this.node.getValueInternal(state);
		LockExpressionRoot root = (LockExpressionRoot) Objects.requireNonNull(state.getRootContextObject().getValue());
		this.inspector.inspect(this.source, ObjectUtils.unwrapOptional(value.getValue()), root.args());
		return value;
	}

	@Override
	public String toStringAST() {
		return this.source;
	}

	@FunctionalInterface
	interface Inspector {

		/**
		 * Receives a value.
		 * @param source the expression of the value
		 * @param arguments the arguments of the call
		 */
		void inspect(String source, @Nullable Object value, @Nullable Object[] arguments);

	}

}
