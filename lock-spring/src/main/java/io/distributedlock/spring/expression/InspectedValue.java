package io.distributedlock.spring.expression;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;

import org.springframework.expression.TypedValue;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.BeanReference;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.ConstructorReference;
import org.springframework.expression.spel.ast.Elvis;
import org.springframework.expression.spel.ast.InlineList;
import org.springframework.expression.spel.ast.Literal;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpAnd;
import org.springframework.expression.spel.ast.OpOr;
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

	private static final Pattern TESTS_PRESENCE = Pattern.compile("(?i)null|''|empty|blank|present|hasText|length");

	private static final Pattern KEEPS_PRESENCE = Pattern.compile("(\\.(get|trim|strip|to\\w+)\\(\\))+$");

	private final SpelNodeImpl node;

	private final String source;

	private final Use use;

	private final Inspector inspector;

	private InspectedValue(SpelNode original, Use use, Scope scope) {
		super(original.getStartPosition(), original.getEndPosition());
		this.source = original.toStringAST();
		this.node = copy(original, scope);
		this.use = use;
		this.inspector = scope.inspector();
	}

	/**
	 * Copies a tree so that each value that enters a text or a list is inspected. The
	 * condition of {@code a ? b : c} and the first operand of {@code a ?: b} are not.
	 */
	static SpelNodeImpl insertInto(SpelNode tree, Inspector inspector) {
		return recorded(tree, new Scope(inspector, ""));
	}

	private static SpelNodeImpl copy(SpelNode tree, Scope scope) {
		int start = tree.getStartPosition();
		int end = tree.getEndPosition();
		return switch (tree) {
			case OpPlus _ -> new OpPlus(start, end, children(tree, 0, scope));
			case InlineList _ -> new InlineList(start, end, children(tree, 0, scope));
			case Ternary _ -> new Ternary(start, end, children(tree, 1, scope.under(tree.getChild(0))));
			case Elvis _ -> new Elvis(start, end, children(tree, 1, scope));
			case MethodReference call -> copyCall(call, firstPrintedArgument(call), scope);
			case ConstructorReference _ when Operands.createsBuilder(tree) && tree.getChildCount() == 2 ->
				new ConstructorReference(start, end, (SpelNodeImpl) tree.getChild(0),
						inspected(tree.getChild(1), scope));
			case Projection projection ->
				new Projection(projection.isNullSafe(), start, end, recorded(tree.getChild(0), scope));
			case CompoundExpression _ -> copyPath(KeyConcatenation.children(tree), scope);
			default -> (SpelNodeImpl) tree;
		};
	}

	private static SpelNodeImpl copyCall(MethodReference call, int firstValue, Scope scope) {
		return new MethodReference(call.isNullSafe(), call.getName(), call.getStartPosition(), call.getEndPosition(),
				children(call, firstValue, scope));
	}

	// Objects.toString(value, default) handles a missing value.
	private static int firstPrintedArgument(MethodReference call) {
		boolean hasDefault = call.getName().equals("toString") && call.getChildCount() == 2;
		return (PRINTS_ARGUMENTS.matcher(call.getName()).matches() && !hasDefault) ? 0 : call.getChildCount();
	}

	private static SpelNodeImpl copyPath(List<SpelNode> steps, Scope scope) {
		List<SpelNodeImpl> copy = new ArrayList<>();
		for (int i = 0; i < steps.size(); i++) {
			SpelNode step = steps.get(i);
			// A method of a bean is not that of a String, whatever its name is.
			if (i == 1 && steps.getFirst() instanceof BeanReference && step instanceof MethodReference call) {
				copy.add(copyCall(call, call.getChildCount(), scope));
				continue;
			}
			if (step instanceof MethodReference call && call.getName().equals("concat") && i > 0) {
				copy.clear();
				copy.add(inspected(Operands.path(steps.subList(0, i)), scope));
			}
			else if (i > 0 && step.toStringAST().endsWith("toString()") && step instanceof MethodReference) {
				copy.clear();
				copy.add(new InspectedValue(Operands.path(steps.subList(0, i)), Use.OPTIONAL, scope));
			}
			copy.add((isComposed(step) || step instanceof CompoundExpression) ? recorded(step, scope)
					: copy(step, scope));
		}
		return Operands.path(copy);
	}

	private static SpelNodeImpl[] children(SpelNode parent, int firstValue, Scope scope) {
		return IntStream.range(0, parent.getChildCount())
			.mapToObj((i) -> (i < firstValue) ? recorded(parent.getChild(i), scope)
					: inspected(parent.getChild(i), scope))
			.toArray(SpelNodeImpl[]::new);
	}

	private static SpelNodeImpl inspected(SpelNode node, Scope scope) {
		return (isComposed(node) || node instanceof Literal) ? recorded(node, scope)
				: new InspectedValue(node, scope.tests(node) ? Use.OPTIONAL : Use.REQUIRED, scope);
	}

	private static SpelNodeImpl recorded(SpelNode node, Scope scope) {
		return new InspectedValue(node, Use.INTERMEDIATE, scope);
	}

	private static boolean isComposed(SpelNode node) {
		return node instanceof OpPlus || node instanceof Ternary || node instanceof Elvis;
	}

	@Override
	public TypedValue getValueInternal(ExpressionState state) {
		TypedValue typed = this.node.getValueInternal(state);
		Object value = ObjectUtils.unwrapOptional(typed.getValue());
		if (this.use == Use.REQUIRED || (this.use == Use.OPTIONAL && !KeptKey.isMissing(value))) {
			LockExpressionRoot root = (LockExpressionRoot) Objects
				.requireNonNull(state.getRootContextObject().getValue());
			this.inspector.operands().inspect(this.source, value, root.args());
		}
		Map<String, @Nullable Object> values = ((Recording) state.getEvaluationContext()).values();
		values.put(this.source, value);
		this.inspector.separators().check(this.source, values);
		return typed;
	}

	@Override
	public String toStringAST() {
		return this.source;
	}

	private enum Use {

		/** A value that enters a text or a list. */
		REQUIRED,

		/**
		 * Such a value if the expression itself decides what happens when it is missing.
		 */
		OPTIONAL,

		/** Any other value. */
		INTERMEDIATE

	}

	/**
	 * The surroundings of a node.
	 *
	 * @param inspector the checks
	 * @param conditions the enclosing conditions that test whether a value is missing
	 */
	private record Scope(Inspector inspector, String conditions) {

		Scope under(SpelNode condition) {
			String tests = KeyConcatenation.nodes(condition)
				.filter((node) -> KeyConcatenation.nodes(node)
					.noneMatch((each) -> each instanceof OpAnd || each instanceof OpOr))
				.map(SpelNode::toStringAST)
				.filter(TESTS_PRESENCE.asPredicate())
				.collect(Collectors.joining(" "));
			return new Scope(this.inspector, this.conditions + " " + tests.replace("?.", "."));
		}

		boolean tests(SpelNode node) {
			String value = KEEPS_PRESENCE.matcher(node.toStringAST().replace("?.", ".")).replaceFirst("");
			return Pattern.compile("(?<![\\w.])" + Pattern.quote(value) + "(?!\\w)").matcher(this.conditions).find();
		}

	}

	/**
	 * The checks of one expression.
	 *
	 * @param operands receives each value that enters a text or a list
	 * @param separators receives each evaluated node
	 */
	record Inspector(OperandCheck operands, SeparatedValues separators) {
	}

	@FunctionalInterface
	interface OperandCheck {

		/**
		 * Receives a value.
		 * @param source the expression of the value
		 * @param arguments the arguments of the call
		 */
		void inspect(String source, @Nullable Object value, @Nullable Object[] arguments);

	}

	/**
	 * The evaluation context of one call.
	 */
	interface Recording {

		/**
		 * Returns the latest value of each evaluated expression.
		 */
		Map<String, @Nullable Object> values();

	}

}
