package io.distributedlock.spring.expression;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import org.springframework.expression.AccessException;
import org.springframework.expression.BeanResolver;
import org.springframework.expression.ConstructorResolver;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.MethodResolver;
import org.springframework.expression.PropertyAccessor;
import org.springframework.expression.TypeConverter;
import org.springframework.expression.TypeLocator;
import org.springframework.expression.TypedValue;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.support.DataBindingPropertyAccessor;
import org.springframework.expression.spel.support.ReflectiveConstructorResolver;
import org.springframework.expression.spel.support.ReflectiveMethodResolver;
import org.springframework.expression.spel.support.ReflectivePropertyAccessor;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.expression.spel.support.StandardTypeLocator;

/**
 * Evaluates one SpEL expression. The accessors and resolvers cache their reflective
 * lookups, so they are shared by all calls.
 */
final class SpelEvaluator implements LockExpression.Evaluator {

	private final SpelExpression expression;

	private final ExpressionSite site;

	private final List<PropertyAccessor> properties = new ArrayList<>();

	private final List<MethodResolver> methods;

	private final List<ConstructorResolver> constructors;

	private final TypeLocator types;

	// Null for a condition.
	private final @Nullable KeyConcatenation concatenation;

	private final Sums sums;

	SpelEvaluator(SpelExpression expression, ExpressionSite site, Attribute attribute, Sums sums) {
		this.sums = sums;
		this.expression = expression;
		this.site = site;
		this.types = new StandardTypeLocator(site.targetClass().getClassLoader());
		// A property of a map, such as size, takes precedence over its entries.
		PropertyAccessor binding = DataBindingPropertyAccessor.forReadOnlyAccess();
		this.properties.addAll(List.of(binding, new MapEntries(binding), new ReflectivePropertyAccessor(false)));
		if (attribute == Attribute.CONDITION) {
			this.concatenation = null;
			this.methods = List.of(new ReflectiveMethodResolver());
			this.constructors = List.of(new ReflectiveConstructorResolver());
			return;
		}
		KeyCalls calls = new KeyCalls(expression.getExpressionString(), attribute, site);
		this.concatenation = new KeyConcatenation(expression.getAST(), attribute, site);
		this.methods = List.of(calls.methods());
		this.constructors = List.of(calls.constructors());
		if (KeyCalls.callsAsProperty(expression.getAST())) {
			this.properties.set(0, calls.properties(binding));
		}
	}

	@Override
	public @Nullable Object evaluate(@Nullable Object target, @Nullable Object[] arguments) {
		return evaluate(this.expression, new Context(target, arguments));
	}

	@Override
	public LockExpression.Evaluator inspectedBy(InspectedValue.Inspector inspector) {
		SpelExpression inspected = new SpelExpression(this.expression.getExpressionString(),
				InspectedValue.insertInto(this.expression.getAST(), inspector), LockExpressionParser.CONFIGURATION);
		return (target, arguments) -> evaluate(inspected, new Context(target, arguments));
	}

	private @Nullable Object evaluate(SpelExpression tree, Context context) {
		Object value = tree.getValue(context);
		if (this.concatenation == null) {
			return value;
		}
		this.sums.check(value, context, this.expression.getExpressionString(), this.site);
		return this.concatenation.checkProjections(value, context);
	}

	private final class Context extends StandardEvaluationContext implements InspectedValue.Recording {

		private final Map<String, @Nullable Object> values = new HashMap<>();

		private final @Nullable Object[] arguments;

		Context(@Nullable Object target, @Nullable Object[] arguments) {
			super(new LockExpressionRoot(SpelEvaluator.this.site.method(), target,
					SpelEvaluator.this.site.targetClass(), arguments.clone()));
			this.arguments = arguments;
		}

		@Override
		public Map<String, @Nullable Object> values() {
			return this.values;
		}

		@Override
		public @Nullable Object lookupVariable(String name) {
			// The only other variable that passes the startup check is #args.
			Integer index = SpelEvaluator.this.site.variables().index(name);
			return (index != null) ? this.arguments[index] : SpelEvaluator.this.site.declaredArguments(this.arguments);
		}

		@Override
		public List<PropertyAccessor> getPropertyAccessors() {
			return SpelEvaluator.this.properties;
		}

		@Override
		public List<MethodResolver> getMethodResolvers() {
			return SpelEvaluator.this.methods;
		}

		@Override
		public List<ConstructorResolver> getConstructorResolvers() {
			return SpelEvaluator.this.constructors;
		}

		@Override
		public BeanResolver getBeanResolver() {
			return (context, name) -> SpelEvaluator.this.site.beans().get(name);
		}

		@Override
		public TypeLocator getTypeLocator() {
			return SpelEvaluator.this.types;
		}

		@Override
		public TypeConverter getTypeConverter() {
			KeyConcatenation converter = SpelEvaluator.this.concatenation;
			return (converter != null) ? converter : KeyConcatenation.STANDARD;
		}

		@Override
		public boolean isAssignmentEnabled() {
			return false;
		}

	}

	/**
	 * Reads {@code #map.key}. A missing entry is an error, because it is probably
	 * misspelled.
	 */
	private record MapEntries(PropertyAccessor preferred) implements ReadOnlyAccessor {

		@Override
		public boolean canRead(EvaluationContext context, @Nullable Object target, String name) {
			return target instanceof Map<?, ?> map && map.containsKey(name);
		}

		@Override
		public TypedValue read(EvaluationContext context, @Nullable Object target, String name) throws AccessException {
			// SpEL calls the accessor of the previous evaluation without asking canRead.
			if (target instanceof Map<?, ?> map && map.containsKey(name)
					&& !this.preferred.canRead(context, target, name)) {
				return new TypedValue(map.get(name));
			}
			throw new AccessException("There is no map entry '" + name + "'");
		}

	}

}
