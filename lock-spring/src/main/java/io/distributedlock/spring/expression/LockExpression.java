package io.distributedlock.spring.expression;

import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

import io.distributedlock.spring.expression.InspectedValue.Inspector;
import io.distributedlock.text.KeyText.UnusableValueException;
import org.jspecify.annotations.Nullable;

import org.springframework.core.ResolvableType;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.InlineList;

/**
 * One expression of an annotation, parsed and checked. Expression text comes from
 * annotations only; what an expression gives is never evaluated again.
 */
public final class LockExpression {

	private final String text;

	private final ExpressionSite site;

	private final Evaluator evaluator;

	private final Analysis analysis;

	// The index of an argument that replaces the evaluator, or -1.
	private final int argument;

	// Receives each object that becomes the text of the key.
	private final Consumer<Object> objects;

	LockExpression(String text, ExpressionSite site, Evaluator evaluator, Analysis analysis) {
		this(text, site, evaluator, analysis, (_) -> {
		}, analysis.argument());
	}

	private LockExpression(String text, ExpressionSite site, Evaluator evaluator, Analysis analysis,
			Consumer<Object> objects, int argument) {
		this.objects = objects;
		this.text = text;
		this.site = site;
		this.evaluator = evaluator;
		this.analysis = analysis;
		this.argument = argument;
	}

	/**
	 * Computes the value for one call.
	 * @param target the bean whose method is called
	 * @param arguments arguments of the call
	 * @throws EvaluationException if an expression cannot be computed with these
	 * arguments, or if it would give different keys for equal arguments
	 */
	public @Nullable Object evaluate(@Nullable Object target, @Nullable Object[] arguments) {
		// The usual case needs no interpreter.
		return (this.argument >= 0) ? arguments[this.argument] : this.evaluator.evaluate(target, arguments);
	}

	/**
	 * Applies the converters of the application to a value of this expression.
	 * @return a part for {@code LockKey.of}
	 * @throws IllegalArgumentException if the value cannot be a part of a key
	 */
	public @Nullable Object toKeyPart(@Nullable Object value) {
		if (value instanceof String || value instanceof Long || value instanceof Integer || value instanceof UUID) {
			return value;
		}
		try {
			return this.site.part(value, this.objects);
		}
		catch (UnusableValueException ex) {
			throw new IllegalArgumentException("The value of \"" + this.text + "\" " + ex.getMessage()
					+ " Alternatively, declare a LockKeyConverter bean for the type.", ex);
		}
		catch (EvaluationException ex) {
			throw new IllegalArgumentException(ex.getMessage(), ex);
		}
	}

	/**
	 * Returns an expression with the same value that the checks of a kept key observe.
	 * @param results receives the value and the arguments of each call
	 */
	LockExpression inspectedBy(Inspector values, BiConsumer<@Nullable Object, @Nullable Object[]> results,
			Consumer<Object> objects) {
		if (this.analysis.ast() == null) {
			return new LockExpression(this.text, this.site, this.evaluator, this.analysis, objects, this.argument);
		}
		Evaluator inspected = (this.argument >= 0) ? this::evaluate : this.evaluator.inspectedBy(values);
		return new LockExpression(this.text, this.site, (target, arguments) -> {
			Object value = inspected.evaluate(target, arguments);
			results.accept(value, arguments);
			return value;
		}, this.analysis, objects, -1);
	}

	/**
	 * Returns all nodes of the syntax tree, if there is one.
	 */
	public Stream<SpelNode> nodes() {
		return Stream.ofNullable(this.analysis.ast()).flatMap(KeyConcatenation::nodes);
	}

	/**
	 * Returns the root of the syntax tree or, if that is a list, its elements.
	 */
	Stream<SpelNode> values() {
		SpelNode root = this.analysis.ast();
		return (root instanceof InlineList) ? KeyConcatenation.children(root).stream() : Stream.ofNullable(root);
	}

	ResolvableType typeOf(SpelNode node) {
		return Objects.requireNonNull(this.analysis.check()).genericTypeOf(node);
	}

	public List<Operand> operandsOf(SpelNode node) {
		return new Operands(Objects.requireNonNull(this.analysis.check())).of(node);
	}

	/**
	 * Gives the argument that the expression stands for.
	 * @return its index, or -1 if the expression is more than one variable
	 */
	public int argument() {
		return this.analysis.argument();
	}

	/**
	 * Returns whether this is the key of double-submit protection.
	 */
	public boolean isRequestDigest() {
		return this.evaluator instanceof RequestDigest;
	}

	public Analysis analysis() {
		return this.analysis;
	}

	@Override
	public String toString() {
		return this.text;
	}

	/**
	 * What is known about an expression at startup.
	 *
	 * @param source the equivalent SpEL without templates and placeholders, or null for a
	 * key generator
	 * @param argument the index of the argument that is the whole expression, or -1
	 * @param prefix the literal text that each value starts with, possibly empty
	 * @param plain whether the expression is plain text, which is then the prefix
	 * @param ast the syntax tree, or null for plain text and a key generator
	 * @param check the declared types of that tree
	 */
	public record Analysis(@Nullable String source, int argument, String prefix, boolean plain, @Nullable SpelNode ast,
			@Nullable ExpressionCheck check) {
	}

	@FunctionalInterface
	interface Evaluator {

		@Nullable Object evaluate(@Nullable Object target, @Nullable Object[] arguments);

		/**
		 * Returns an evaluator that shows the values of its concatenations and lists.
		 */
		default Evaluator inspectedBy(Inspector inspector) {
			return this;
		}

	}

}
