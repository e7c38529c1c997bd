package io.distributedlock.spring.expression;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.core.convert.TypeDescriptor;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.TypeConverter;
import org.springframework.expression.TypedValue;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Projection;
import org.springframework.expression.spel.ast.Selection;
import org.springframework.expression.spel.support.SimpleEvaluationContext;
import org.springframework.util.ObjectUtils;

/**
 * Rejects the operands of a string concatenation that would give equal arguments
 * different keys.
 * <p>
 * The {@code +} operator passes each operand that is not a string to the
 * {@link TypeConverter}, and uses {@link String#valueOf(Object)} if the converter does
 * not support its type. This converter supports every type, produces the same text as the
 * operator would, and checks that text. Compiled expressions would bypass it, but
 * {@link LockExpressionParser} disables compilation.
 */
final class KeyConcatenation implements TypeConverter {

	// The default converter of this context differs between Spring versions.
	private static final TypeConverter STANDARD = SimpleEvaluationContext.forReadOnlyDataBinding()
		.build()
		.getTypeConverter();

	private static final TypeDescriptor STRING = TypeDescriptor.valueOf(String.class);

	private final SpelNode expression;

	private final boolean concatenatesProjection;

	private KeyConcatenation(SpelNode expression, boolean concatenatesProjection) {
		this.expression = expression;
		this.concatenatesProjection = concatenatesProjection;
	}

	/**
	 * Creates the check for a key expression.
	 * @return the check, or null if the expression has no {@code +} operator
	 */
	static @Nullable KeyConcatenation of(SpelNode expression) {
		List<SpelNode> operators = nodes(expression).filter(OpPlus.class::isInstance).toList();
		return operators.isEmpty() ? null : new KeyConcatenation(expression,
				operators.stream().flatMap(KeyConcatenation::nodes).anyMatch(KeyConcatenation::iterates));
	}

	private static Stream<SpelNode> nodes(SpelNode node) {
		return Stream.concat(Stream.of(node), children(node).stream().flatMap(KeyConcatenation::nodes));
	}

	private static List<SpelNode> children(SpelNode node) {
		return IntStream.range(0, node.getChildCount()).mapToObj(node::getChild).toList();
	}

	private static boolean iterates(SpelNode node) {
		return node instanceof Projection || node instanceof Selection;
	}

	@Override
	public boolean canConvert(@Nullable TypeDescriptor sourceType, TypeDescriptor targetType) {
		return targetType.getType() == String.class || STANDARD.canConvert(sourceType, targetType);
	}

	@Override
	public @Nullable Object convertValue(@Nullable Object value, @Nullable TypeDescriptor sourceType,
			TypeDescriptor targetType) {
		if (targetType.getType() != String.class) {
			return STANDARD.convertValue(value, sourceType, targetType);
		}
		Object text;
		try {
			text = toText(value, sourceType);
		}
		catch (EvaluationException ex) {
			// Spring's message for a list of objects without toString() has no remedy.
			rejectIdentity(value, ObjectUtils.nullSafeToString(value));
			throw ex;
		}
		rejectIdentity(value, String.valueOf(text));
		Object unordered = UnstableText.findUnordered(value);
		if (unordered != null) {
			throw unordered(unordered);
		}
		return text;
	}

	private static @Nullable Object toText(@Nullable Object value, @Nullable TypeDescriptor type) {
		if (STANDARD.canConvert(type, STRING)) {
			return STANDARD.convertValue(value, type, STRING);
		}
		return (value != null) ? Objects.requireNonNull(value.toString(), "toString() returned null") : null;
	}

	private static void rejectIdentity(@Nullable Object value, String text) {
		Object identity = (value != null) ? UnstableText.findIdentity(value, text) : null;
		if (identity != null) {
			throw new EvaluationException("The key would contain the identity hash code of an object of type "
					+ identity.getClass().getTypeName() + ", so equal arguments would get different locks."
					+ " Concatenate a String, number, UUID or enum property instead of the object (append .property"
					+ " to an object, or .![property] to a list or array), or compute the key in the caller and pass"
					+ " it as a String parameter.");
		}
	}

	private static EvaluationException unordered(Object collection) {
		return new EvaluationException("The key would depend on the iteration order of a "
				+ collection.getClass().getTypeName() + ", so equal arguments could get different locks."
				+ " Pass a TreeSet, a TreeMap or a sorted List instead.");
	}

	/**
	 * Rejects a key that contains a projection or selection of an unordered collection,
	 * as in {@code 'skus:' + #set.![code]}. The converter cannot detect this case,
	 * because it receives an ordinary list.
	 * @param result the value of the expression: one key, or several
	 * @param context the context in which the expression was evaluated
	 */
	void checkProjections(@Nullable Object result, EvaluationContext context) {
		if (!this.concatenatesProjection) {
			return;
		}
		Map<String, Object> sources = new HashMap<>();
		collect(this.expression, context.getRootObject(), context, sources);
		Collection<?> keys = Objects.requireNonNullElse(UnstableText.elements(result), List.of(String.valueOf(result)));
		sources.forEach((text, source) -> {
			if (keys.stream().anyMatch((key) -> String.valueOf(key).contains(text))) {
				throw unordered(source);
			}
		});
	}

	/**
	 * Evaluates each path, such as {@code #order.skus.![code]}, step by step.
	 * @param scope the object that {@code #this} refers to
	 * @param sources receives the text of each list that has the order of an unordered
	 * collection, and that collection
	 */
	private static void collect(SpelNode node, TypedValue scope, EvaluationContext context,
			Map<String, Object> sources) {
		if (!(node instanceof CompoundExpression)) {
			children(node).forEach((child) -> collect(child, scope, context, sources));
			return;
		}
		collect(node.getChild(0), scope, context, sources);
		TypedValue value = scope;
		Object unordered = null;
		try {
			for (SpelNode step : children(node)) {
				Object source = ObjectUtils.unwrapOptional(value.getValue());
				Collection<?> elements = iterates(step) ? UnstableText.elements(source) : null;
				if (elements != null) {
					elements.forEach((element) -> collect(step, new TypedValue(element), context, sources));
				}
				unordered = (elements != null) ? (UnstableText.isUnordered(source) ? source : unordered) : null;
				ExpressionState state = new ExpressionState(context);
				state.pushActiveContextObject(value);
				value = step.getTypedValue(state);
			}
			if (unordered != null && value.getValue() instanceof List<?> list && list.stream().distinct().count() > 1) {
				sources.put(String.valueOf(toText(list, value.getTypeDescriptor())), unordered);
			}
		}
		catch (RuntimeException ex) {
			// The expression as a whole has succeeded, so the key does not use this path.
			// It is, for example, in the other branch of a ternary operator.
		}
	}

}
