package io.distributedlock.spring.expression;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.text.KeyPart;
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
import org.springframework.expression.spel.ast.Elvis;
import org.springframework.expression.spel.ast.Indexer;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpAnd;
import org.springframework.expression.spel.ast.OpOr;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Projection;
import org.springframework.expression.spel.ast.Selection;
import org.springframework.expression.spel.ast.StringLiteral;
import org.springframework.expression.spel.ast.Ternary;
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
public final class KeyConcatenation implements TypeConverter {

	// The default converter of this context differs between Spring versions.
	static final TypeConverter STANDARD = SimpleEvaluationContext.forReadOnlyDataBinding().build().getTypeConverter();

	private static final TypeDescriptor STRING = TypeDescriptor.valueOf(String.class);

	private final SpelNode expression;

	private final Attribute attribute;

	private final ExpressionSite site;

	private final boolean projects;

	private final boolean picks;

	private final boolean calls;

	KeyConcatenation(SpelNode expression, Attribute attribute, ExpressionSite site) {
		this.expression = expression;
		this.attribute = attribute;
		this.site = site;
		// The order of the keys of lockAll is irrelevant.
		this.projects = nodes(expression)
			.filter((node) -> attribute == Attribute.KEY || node instanceof OpPlus || node instanceof MethodReference)
			.flatMap(KeyConcatenation::nodes)
			.anyMatch(KeyConcatenation::iterates);
		this.picks = nodes(expression).anyMatch(KeyConcatenation::mayPick);
		this.calls = nodes(expression).filter(MethodReference.class::isInstance)
			.anyMatch((call) -> !KeyCalls.IGNORE_ORDER.contains(((MethodReference) call).getName()));
	}

	public static Stream<SpelNode> nodes(SpelNode node) {
		return Stream.concat(Stream.of(node), children(node).stream().flatMap(KeyConcatenation::nodes));
	}

	public static List<SpelNode> children(SpelNode node) {
		return IntStream.range(0, node.getChildCount()).mapToObj(node::getChild).toList();
	}

	private static boolean iterates(SpelNode node) {
		return node instanceof Projection || node instanceof Selection;
	}

	// Whether a path may take one element by its position. The arguments have an order.
	private static boolean mayPick(SpelNode path) {
		return path instanceof CompoundExpression
				&& IntStream.range(1, path.getChildCount())
					.anyMatch((i) -> selectsOne(path.getChild(i)) || (path.getChild(i) instanceof Indexer index
							&& !(index.getChild(0) instanceof StringLiteral)
							&& !path.toStringAST().matches("(#root\\.|#)?args\\[\\d+][^\\[]*")));
	}

	private static boolean selectsOne(SpelNode node) {
		return node instanceof Selection && node.toStringAST().matches("(?s)(\\?\\.)?[$^].*");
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
		if (value != null && this.site.beans().converter(value.getClass()) != null) {
			KeyPart part = this.site.part(value, (_) -> {
			});
			return (part != null) ? part.text() : null;
		}
		if (value != null) {
			checkEntities(value);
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
		PrintedDates.check(value, String.valueOf(text), this.site);
		Object unordered = UnstableText.findUnordered(value);
		if (unordered != null) {
			throw unordered(unordered);
		}
		return text;
	}

	private void checkEntities(Object value) {
		EntityKeys.check(value, this.site);
		Collection<?> elements = UnstableText.elements(value);
		if (elements != null) {
			elements.stream().filter(Objects::nonNull).forEach((element) -> EntityKeys.check(element, this.site));
		}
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
		if (!this.projects && !this.picks) {
			return result;
		}
		Map<List<?>, Object> sources = new HashMap<>();
		collect(this.expression, context.getRootObject(), context, sources);
		if (!this.projects) {
			return result;
		}
		boolean several = this.attribute == Attribute.LOCK_ALL;
		boolean endsWithCall = this.expression instanceof CompoundExpression
				&& this.expression.getChild(this.expression.getChildCount() - 1) instanceof MethodReference;
		// A sorted set equals an unordered one, so both must give the same key.
		if (!several && !endsWithCall && result instanceof List<?> list && sources.size() == 1
				&& sources.containsKey(list)) {
			return new HashSet<>(list);
		}
		sources.values().removeIf((source) -> !UnstableText.isUnordered(source));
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
	 * @param sources receives each list that has the order of a set, a map or an
	 * unordered collection, and that collection
	 */
	private static void collect(SpelNode node, TypedValue scope, EvaluationContext context,
			Map<List<?>, Object> sources) {
		if (node instanceof ConstructorReference && node.getChild(0).toStringAST().equals("java.util.TreeSet")) {
			return;
		}
		if (!(node instanceof CompoundExpression)) {
			evaluatedChildren(node, scope, context).forEach((child) -> collect(child, scope, context, sources));
			return;
		}
		if (nodes(node).noneMatch((child) -> iterates(child) || mayPick(child))) {
			return;
		}
		collect(node.getChild(0), scope, context, sources);
		TypedValue value = scope;
		Object unordered = null;
		Object picked = null;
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
				Object origin = (source instanceof Set || source instanceof Map || UnstableText.isUnordered(source))
						? source : unordered;
				if (UnstableText.isUnordered(origin) && picksOneOfSeveral(step, source, context)) {
					picked = origin;
				}
				unordered = (elements != null) ? origin : null;
				value = evaluate(step, value, context);
			}
			record(value.getValue(), unordered, sources);
		}
		catch (RuntimeException ex) {
			// The expression as a whole has succeeded, so the key does not use this path.
			// It follows, for example, a safe navigation operator on null.
		}
		if (picked != null) {
			throw unordered(picked);
		}
	}

	private static TypedValue evaluate(SpelNode node, TypedValue scope, EvaluationContext context) {
		ExpressionState state = new ExpressionState(context);
		state.pushActiveContextObject(scope);
		return node.getTypedValue(state);
	}

	// Leaves out a branch that is not taken, as in #set.size() == 1 ? #set[0] : 'many'.
	private static List<SpelNode> evaluatedChildren(SpelNode node, TypedValue scope, EvaluationContext context) {
		if (!(node instanceof Ternary || node instanceof Elvis || node instanceof OpAnd || node instanceof OpOr)) {
			return children(node);
		}
		SpelNode first = node.getChild(0);
		Object value;
		try {
			value = ObjectUtils.unwrapOptional(evaluate(first, scope, context).getValue());
		}
		catch (RuntimeException ex) {
			return children(node);
		}
		if (node instanceof Elvis) {
			return (value == null || "".equals(value)) ? children(node) : List.of(first);
		}
		if (!(value instanceof Boolean condition)) {
			return children(node);
		}
		if (node instanceof Ternary) {
			return List.of(first, node.getChild(condition ? 1 : 2));
		}
		return (condition == (node instanceof OpAnd)) ? children(node) : List.of(first);
	}

	private static boolean picksOneOfSeveral(SpelNode step, @Nullable Object source, EvaluationContext context) {
		if (step instanceof Indexer) {
			return source instanceof Collection<?> elements && elements.stream().distinct().count() > 1;
		}
		Collection<?> elements = selectsOne(step) ? UnstableText.elements(source) : null;
		return elements != null && elements.stream()
			.distinct()
			.filter((element) -> Boolean.TRUE
				.equals(evaluate(step.getChild(0), new TypedValue(element), context).getValue()))
			.count() > 1;
	}

	private static void record(@Nullable Object value, @Nullable Object unordered, Map<List<?>, Object> sources) {
		if (unordered != null && value instanceof List<?> list && list.stream().distinct().count() > 1) {
			sources.put(list, unordered);
		}
	}

	/**
	 * Returns the expression that a final projection applies to each element.
	 * @return the expression, or null if there is no such projection
	 */
	public static @Nullable SpelNode projected(SpelNode expression) {
		return (expression instanceof CompoundExpression
				&& expression.getChild(expression.getChildCount() - 1) instanceof Projection projection)
						? projection.getChild(0) : null;
	}

}
