package io.distributedlock.spring.expression;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import org.springframework.expression.EvaluationContext;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.Elvis;
import org.springframework.expression.spel.ast.Ternary;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.util.ObjectUtils;
import org.springframework.util.StringUtils;

/**
 * The values that a key expression reads from the arguments. If all of them are missing,
 * the key is a constant such as {@code request:null}, which identifies no request.
 */
final class RequestValues {

	private static final Pattern ARGUMENT = Pattern.compile("(?s)(#(?!root\\b|this\\b)|(#root\\.)?args\\b).*");

	private static final Pattern OTHER_CODE = Pattern
		.compile("(?s)(@|(#root\\.)?target\\b).*|T\\((?!(java\\.lang\\.)?String\\)|java\\.util\\.Objects\\)).*\\)");

	private final List<SpelNode> paths = new ArrayList<>();

	// The expression handles a missing value, or calls code that may supply another.
	private boolean deliberate;

	RequestValues(SpelNode expression) {
		collect(expression);
		// The engine rejects a part that is itself missing.
		this.deliberate |= this.paths.contains(expression);
	}

	private void collect(SpelNode node) {
		String text = (node instanceof CompoundExpression || node instanceof VariableReference) ? node.toStringAST()
				: "";
		if (ARGUMENT.matcher(text).matches()) {
			this.paths.add(node);
			return;
		}
		this.deliberate |= node instanceof Elvis || node instanceof Ternary || OTHER_CODE.matcher(text).matches();
		KeyConcatenation.children(node).forEach(this::collect);
	}

	/**
	 * Finds the values that are null or empty.
	 * @return their expressions, or null if the key has another value
	 */
	@Nullable List<String> findMissing(EvaluationContext context) {
		if (this.deliberate) {
			return null;
		}
		for (SpelNode path : this.paths) {
			Object value = ObjectUtils.unwrapOptional(path.getValue(new ExpressionState(context)));
			if (value != null && !(value instanceof CharSequence text && !StringUtils.hasText(text))) {
				return null;
			}
		}
		return this.paths.stream().map(SpelNode::toStringAST).toList();
	}

}
