package io.distributedlock.spring.expression;

import java.util.LinkedHashMap;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import org.springframework.expression.EvaluationContext;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.PropertyAccessor;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.support.DataBindingPropertyAccessor;
import org.springframework.expression.spel.support.SimpleEvaluationContext;

/**
 * One expression of an annotation, parsed and checked. Expression text comes from
 * annotations only; what an expression gives is never evaluated again.
 */
public final class LockExpression {

	private final SpelExpression expression;

	private final Map<String, Integer> variables;

	// Kept from call to call, since it remembers which method reads which property: a new
	// one would search the type by reflection each time.
	private final PropertyAccessor properties = DataBindingPropertyAccessor.forReadOnlyAccess();

	// The argument that the expression is nothing but, or -1: the usual case, which needs
	// no interpreter.
	private final int argument;

	// Null unless the expression is a key that uses the + operator.
	private final @Nullable KeyConcatenation concatenation;

	LockExpression(SpelExpression expression, Map<String, Integer> variables, boolean key) {
		this.expression = expression;
		this.concatenation = key ? KeyConcatenation.of(expression.getAST()) : null;
		this.variables = new LinkedHashMap<>(variables);
		this.argument = (variables.size() == 1) ? soleArgument(expression, variables) : -1;
	}

	private static int soleArgument(SpelExpression expression, Map<String, Integer> variables) {
		Map.Entry<String, Integer> variable = variables.entrySet().iterator().next();
		return expression.toStringAST().equals("#" + variable.getKey()) ? variable.getValue() : -1;
	}

	/**
	 * Computes the value for one call.
	 * @param methodName name of the method that is called
	 * @param targetClass simple name of its class
	 * @param arguments arguments of the call
	 * @throws EvaluationException if an expression cannot be computed with these
	 * arguments, or if it would give different keys for equal arguments
	 */
	public @Nullable Object evaluate(String methodName, String targetClass, @Nullable Object[] arguments) {
		if (this.argument >= 0) {
			return arguments[this.argument];
		}
		EvaluationContext context = context(methodName, targetClass, arguments);
		Object value = this.expression.getValue(context);
		if (this.concatenation != null) {
			this.concatenation.checkProjections(value, context);
		}
		return value;
	}

	/**
	 * Gives the argument that the expression stands for.
	 * @return its index, or -1 if the expression is more than one variable
	 */
	public int argument() {
		return this.argument;
	}

	private EvaluationContext context(String methodName, String targetClass, @Nullable Object[] arguments) {
		// What forReadOnlyDataBinding() would give, but for the accessor.
		SimpleEvaluationContext.Builder builder = SimpleEvaluationContext.forPropertyAccessors(this.properties)
			.withAssignmentDisabled()
			.withRootObject(new LockExpressionRoot(methodName, targetClass, arguments.clone()));
		if (this.concatenation != null) {
			builder.withTypeConverter(this.concatenation);
		}
		SimpleEvaluationContext context = builder.build();
		this.variables.forEach((name, index) -> context.setVariable(name, arguments[index]));
		return context;
	}

	@Override
	public String toString() {
		return this.expression.getExpressionString();
	}

}
