package io.distributedlock.spring.expression;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

import io.distributedlock.text.KeyText.UnusableValueException;
import org.jspecify.annotations.Nullable;

import org.springframework.expression.EvaluationException;
import org.springframework.expression.spel.SpelNode;

/**
 * One expression of an annotation, parsed and checked. Expression text comes from
 * annotations only; what an expression gives is never evaluated again.
 */
public final class LockExpression {

	private static final String HAS_VALUE = "!T(org.springframework.util.ObjectUtils).isEmpty(%s)";

	private final String text;

	private final ExpressionSite site;

	private final Evaluator evaluator;

	private final Analysis analysis;

	private final int argument;

	LockExpression(String text, ExpressionSite site, Evaluator evaluator, Analysis analysis) {
		this.text = text;
		this.site = site;
		this.evaluator = evaluator;
		this.analysis = analysis;
		this.argument = analysis.argument();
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
			return this.site.part(value);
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
	 * Rejects a kept key that contains none of the values that it should have.
	 * @throws EvaluationException if unrelated calls would be duplicates
	 */
	public static void requireValue(List<LockExpression> key, @Nullable Object target, @Nullable Object[] arguments) {
		List<String> missing = new ArrayList<>();
		for (LockExpression part : key) {
			if (!part.analysis.plain()) {
				List<String> ofPart = (part.argument < 0) ? part.evaluator.findMissing(target, arguments) : null;
				if (ofPart == null) {
					return;
				}
				missing.addAll(ofPart);
			}
		}
		if (!missing.isEmpty()) {
			key.getFirst().site.confirmation()
				.requireForCall(() -> "The key has no value, because " + String.join(" and ", missing)
						+ ((missing.size() > 1) ? " are" : " is")
						+ " null or empty. With keepFor, the call would be a duplicate of unrelated calls."
						+ " Pass a value. To run such calls without the lock, set condition = \""
						+ String.join(" or ", missing.stream().map(HAS_VALUE::formatted).toList()) + "\".");
		}
	}

	/**
	 * Gives the argument that the expression stands for.
	 * @return its index, or -1 if the expression is more than one variable
	 */
	public int argument() {
		return this.argument;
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
		 * Returns the null or empty values that the expression reads, or null if it also
		 * has another value.
		 */
		default @Nullable List<String> findMissing(@Nullable Object target, @Nullable Object[] arguments) {
			return null;
		}

	}

}
