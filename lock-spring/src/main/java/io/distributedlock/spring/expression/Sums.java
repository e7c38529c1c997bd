package io.distributedlock.spring.expression;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

import org.jspecify.annotations.Nullable;

import org.springframework.expression.EvaluationContext;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.Elvis;
import org.springframework.expression.spel.ast.Indexer;
import org.springframework.expression.spel.ast.Literal;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Operator;
import org.springframework.expression.spel.ast.Selection;
import org.springframework.util.ClassUtils;

/**
 * The rule for {@code #userId + #couponId}, which looks like a concatenation but adds
 * numbers. A sum with a literal, or one that is used in further arithmetic, is
 * deliberate.
 */
public final class Sums {

	/** The end of the message for such a key. */
	public static final String PROBLEM = "adds two numbers, so 1 and 2 would have the same lock as 2 and 1.";

	private static final Set<String> PRINTING = Set.of("valueOf", "toString", "format", "formatted", "concat",
			"append");

	private final SpelNode expression;

	private final ExpressionCheck check;

	private final List<SpelNode> candidates = new ArrayList<>();

	// The candidates that every call evaluates, which are checked with their values.
	private final List<SpelNode> evaluated;

	public Sums(SpelNode expression, ExpressionCheck check) {
		this.expression = expression;
		this.check = check;
		collect(expression);
		SpelNode projected = KeyConcatenation.projected(expression);
		this.evaluated = this.candidates.stream()
			.filter((sum) -> concatenates((projected != null) ? projected : expression, sum))
			.toList();
	}

	private void collect(SpelNode node) {
		if (node instanceof OpPlus && node.getChildCount() == 2 && mayBeNumber(node.getChild(0))
				&& mayBeNumber(node.getChild(1))
				&& !node.getChild(0).toStringAST().equals(node.getChild(1).toStringAST())) {
			this.candidates.add(node);
		}
		if (showsOperands(node)) {
			KeyConcatenation.children(node).forEach(this::collect);
		}
	}

	// Whether the operands of a node reach the key without further computation.
	private static boolean showsOperands(SpelNode node) {
		if (node instanceof MethodReference call) {
			return PRINTING.contains(call.getName());
		}
		return node instanceof OpPlus
				|| !(node instanceof Operator || node instanceof Indexer || node instanceof Selection);
	}

	private boolean mayBeNumber(SpelNode operand) {
		Class<?> type = this.check.typeOf(operand);
		return !(operand instanceof Literal || operand instanceof Operator)
				&& (isNumber(operand) || type.isAssignableFrom(Long.class));
	}

	private boolean isNumber(SpelNode operand) {
		SpelNode value = (operand instanceof Elvis) ? operand.getChild(0) : operand;
		return Number.class.isAssignableFrom(ClassUtils.resolvePrimitiveIfNecessary(this.check.typeOf(value)));
	}

	private static boolean concatenates(SpelNode chain, SpelNode sum) {
		return chain == sum || (chain instanceof OpPlus
				&& KeyConcatenation.children(chain).stream().anyMatch((operand) -> concatenates(operand, sum)));
	}

	private static boolean startsWith(SpelNode chain, SpelNode sum) {
		return chain == sum || (chain instanceof OpPlus && startsWith(chain.getChild(0), sum));
	}

	/**
	 * Returns whether the declared types show a sum.
	 */
	public boolean isDeclared() {
		return this.candidates.stream().anyMatch((sum) -> isNumber(sum.getChild(0)) && isNumber(sum.getChild(1)));
	}

	/**
	 * Returns the source with a separator between the operands of each sum.
	 */
	public String separated(String source) {
		StringBuilder separated = new StringBuilder(source);
		KeyConcatenation.nodes(this.expression)
			.filter((node) -> node.getChildCount() == 2 && !(node.getChild(1) instanceof Literal)
					&& this.candidates.stream().anyMatch((sum) -> startsWith(node, sum))
					&& !endsWithLiteral(node.getChild(0)))
			.map(SpelNode::getStartPosition)
			.sorted(Comparator.reverseOrder())
			.forEach((operator) -> separated.insert(operator.intValue(), "+ ':' "));
		return separated.toString();
	}

	private static boolean endsWithLiteral(SpelNode node) {
		return node instanceof OpPlus && node.getChild(node.getChildCount() - 1) instanceof Literal;
	}

	/**
	 * Rejects a call whose values turn out to be numbers.
	 * @param result the value of the whole expression
	 */
	void check(@Nullable Object result, EvaluationContext context, String source, ExpressionSite site) {
		for (SpelNode sum : this.evaluated) {
			if (isSum(sum, result, context)) {
				site.confirmation()
					.requireForCall(
							() -> "The expression " + PROBLEM + " Replace it with \"" + separated(source) + "\".");
			}
		}
	}

	private boolean isSum(SpelNode sum, @Nullable Object result, EvaluationContext context) {
		if (KeyConcatenation.projected(this.expression) != null) {
			Collection<?> keys = UnstableText.elements(result);
			return keys != null && keys.stream().anyMatch(Number.class::isInstance);
		}
		return ((sum == this.expression) ? result : sum.getValue(new ExpressionState(context))) instanceof Number;
	}

}
