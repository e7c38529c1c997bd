package io.distributedlock.spring.expression;

import io.distributedlock.spring.expression.ExpressionCheck.Mistake;
import org.jspecify.annotations.Nullable;

/**
 * An expression that cannot be evaluated, with what the audit needs to suggest another.
 */
@SuppressWarnings("serial")
public final class InvalidExpression extends AnnotationProblem {

	/** Where the expression is declared. */
	public final transient ExpressionSite site;

	/** The attribute that contains the expression. */
	public final Attribute attribute;

	/** The expression as it was written. */
	public final String text;

	/** The expression with # before its parameters, if that is all that it lacks. */
	public final @Nullable String corrected;

	InvalidExpression(ExpressionSite site, Attribute attribute, String text, Mistake mistake,
			@Nullable String corrected) {
		super((text.isBlank() ? "a part of the " + attribute : "the " + attribute + " \"" + text + "\"") + " "
				+ mistake.getMessage(), mistake.advice());
		this.site = site;
		this.attribute = attribute;
		this.text = text;
		this.corrected = corrected;
	}

}
