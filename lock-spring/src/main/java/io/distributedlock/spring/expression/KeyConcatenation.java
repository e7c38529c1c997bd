package io.distributedlock.spring.expression;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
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
import org.springframework.expression.spel.ast.ConstructorReference;
import org.springframework.expression.spel.ast.MethodReference;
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
	static final TypeConverter STANDARD = SimpleEvaluationContext.forReadOnlyDataBinding().build().getTypeConverter();

	private static final TypeDescriptor STRING = TypeDescriptor.valueOf(String.class);

	private final SpelNode expression;

	private final Attribute attribute;

	private final KeyBeans beans;

	private final boolean projects;

	private final boolean calls;

	KeyConcatenation(SpelNode expression, Attribute attribute, KeyBeans beans) {
		this.expression = expression;
		this.attribute = attribute;
		this.beans = beans;
		// The order of the keys of lockAll is irrelevant.
		this.projects = nodes(expression)
			.filter((node) -> attribute == Attribute.KEY || node instanceof OpPlus || node instanceof MethodReference)
			.flatMap(KeyConcatenation::nodes)
			.anyMatch(KeyConcatenation::iterates);
		this.calls = nodes(expression).filter(MethodReference.class::isInstance)
			.anyMatch((call) -> !KeyCalls.IGNORE_ORDER.contains(((MethodReference) call).getName()));
	}

	static Stream<SpelNode> nodes(SpelNode node) {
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
		if (value instanceof String) {
			return value;
		}
		if (value != null && this.beans.converter(value.getClass()) != null) {
			return this.beans.text(value);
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

	static void rejectIdentity(@Nullable Object value, String text) {
		Object identity = (value != null) ? UnstableText.findIdentity(value, text) : null;
		if (identity != null) {
			throw new EvaluationException("The key would contain the identity hash code of an object of type "
					+ identity.getClass().getTypeName() + ", so equal arguments would get different locks."
					+ " Concatenate a String, number, UUID or enum property instead of the object (append .property"
					+ " to an object, or .![property] to a list or array), or compute the key in the caller and pass"
					+ " it as a String parameter.");
		}
	}

	static EvaluationException unordered(Object collection) {
		return new EvaluationException("The key would depend on the iteration order of a "
				+ collection.getClass().getTypeName() + ", so equal arguments could get different locks."
				+ " Pass a TreeSet, a TreeMap or a sorted List instead, or make the set a separate part of the key.");
	}

	/**
	 * Rejects a key that contains a projection or selection of an unordered collection,
	 * as in {@code 'skus:' + #set.![code]}. The converter cannot detect this case,
	 * because it receives an ordinary list.
	 * @param result the value of the expression: one key, or several
	 * @param context the context in which the expression was evaluated
	 * @return the result, as a set if it is itself such a projection
	 */
	@Nullable Object checkProjections(@Nullable Object result, EvaluationContext context) {
		if (!this.projects) {
			return result;
		}
		Map<List<?>, Object> sources = new HashMap<>();
		collect(this.expression, context.getRootObject(), context, sources);
		boolean several = this.attribute == Attribute.LOCK_ALL;
		if (!several && result instanceof List<?> list && sources.size() == 1 && sources.containsKey(list)) {
			return new HashSet<>(list);
		}
		Collection<?> elements = UnstableText.elements(result);
		Collection<?> keys = (elements != null) ? elements : List.of(String.valueOf(result));
		sources.forEach((list, source) -> {
			// A call or a list can use the order in a way that the text does not show.
			if ((several ? this.calls && elements == null : this.calls || elements != null) || shows(keys, list)) {
				throw unordered(source);
			}
		});
		return result;
	}

	private static boolean shows(Collection<?> keys, List<?> list) {
		try {
			String text = String.valueOf(toText(list, TypeDescriptor.forObject(list)));
			return keys.stream().anyMatch((key) -> String.valueOf(key).contains(text));
		}
		catch (EvaluationException ex) {
			// The list has no text, so it was not concatenated.
			return false;
		}
	}

	/**
	 * Evaluates each path, such as {@code #order.skus.![code]}, step by step.
	 * @param scope the object that {@code #this} refers to
	 * @param sources receives each list that has the order of an unordered collection,
	 * and that collection
	 */
	private static void collect(SpelNode node, TypedValue scope, EvaluationContext context,
			Map<List<?>, Object> sources) {
		if (node instanceof ConstructorReference && node.getChild(0).toStringAST().equals("java.util.TreeSet")) {
			return;
		}
		if (!(node instanceof CompoundExpression)) {
			children(node).forEach((child) -> collect(child, scope, context, sources));
			return;
		}
		if (nodes(node).noneMatch(KeyConcatenation::iterates)) {
			return;
		}
		collect(node.getChild(0), scope, context, sources);
		TypedValue value = scope;
		Object unordered = null;
		try {
			for (SpelNode step : children(node)) {
				Object source = ObjectUtils.unwrapOptional(value.getValue());
				if (step instanceof MethodReference call) {
					collect(step, scope, context, sources);
					if (!KeyCalls.IGNORE_ORDER.contains(call.getName())) {
						record(source, unordered, sources);
					}
				}
				Collection<?> elements = iterates(step) ? UnstableText.elements(source) : null;
				if (elements != null) {
					elements.forEach((element) -> collect(step, new TypedValue(element), context, sources));
				}
				unordered = (elements != null) ? (UnstableText.isUnordered(source) ? source : unordered) : null;
				ExpressionState state = new ExpressionState(context);
				state.pushActiveContextObject(value);
				value = step.getTypedValue(state);
			}
			record(value.getValue(), unordered, sources);
		}
		catch (RuntimeException ex) {
			// The expression as a whole has succeeded, so the key does not use this path.
			// It is, for example, in the other branch of a ternary operator.
		}
	}

	private static void record(@Nullable Object value, @Nullable Object unordered, Map<List<?>, Object> sources) {
		if (unordered != null && value instanceof List<?> list && list.stream().distinct().count() > 1) {
			sources.put(list, unordered);
		}
	}

}
