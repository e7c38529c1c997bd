package io.distributedlock.spring.expression;

import java.util.Arrays;

import io.distributedlock.spring.expression.LockExpression.Evaluator;
import org.jspecify.annotations.Nullable;

import org.springframework.expression.AccessException;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.PropertyAccessor;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.support.DataBindingPropertyAccessor;
import org.springframework.expression.spel.support.StandardEvaluationContext;

/**
 * Reads a path such as {@code #order.id} with the accessor that SpEL would use, but
 * without the interpreter. SpEL handles null values, map entries and errors.
 */
final class PropertyPath implements Evaluator {

	// The accessor requires a context, but does not use it for reading.
	private static final EvaluationContext UNUSED = new StandardEvaluationContext();

	private final PropertyAccessor accessor = DataBindingPropertyAccessor.forReadOnlyAccess();

	private final int argument;

	private final String[] properties;

	private final Evaluator spel;

	private PropertyPath(int argument, String[] properties, Evaluator spel) {
		this.argument = argument;
		this.properties = properties;
		this.spel = spel;
	}

	/**
	 * Returns the fastest evaluator of an expression.
	 */
	static Evaluator of(SpelExpression expression, ExpressionSite site, Attribute attribute, Sums sums) {
		Evaluator spel = new SpelEvaluator(expression, site, attribute, sums);
		String source = expression.getExpressionString();
		if (!source.matches("#(?!root\\.|this\\.)\\w+(\\.\\w+)+") || KeyCalls.callsAsProperty(expression.getAST())) {
			return spel;
		}
		String[] names = source.substring(1).split("\\.");
		Integer index = site.variables().index(names[0]);
		return (index != null) ? new PropertyPath(index, Arrays.copyOfRange(names, 1, names.length), spel) : spel;
	}

	@Override
	public @Nullable Object evaluate(@Nullable Object target, @Nullable Object[] arguments) {
		Object value = arguments[this.argument];
		try {
			for (String property : this.properties) {
				if (value == null || !this.accessor.canRead(UNUSED, value, property)) {
					return this.spel.evaluate(target, arguments);
				}
				value = this.accessor.read(UNUSED, value, property).getValue();
			}
			return value;
		}
		catch (AccessException ex) {
			return this.spel.evaluate(target, arguments);
		}
	}

}
