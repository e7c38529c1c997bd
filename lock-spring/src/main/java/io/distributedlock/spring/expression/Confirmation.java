package io.distributedlock.spring.expression;

import java.util.function.Supplier;

import org.springframework.expression.EvaluationException;

/**
 * Decides about a key that is probably a mistake. The key is rejected unless the
 * annotation confirms it with a name such as <code>${:stock}</code>. That placeholder has
 * only a default, so it gives the same lock in every version of the library.
 *
 * @param given whether the annotation confirms its key
 * @param advice the sentence that explains how to confirm it
 */
public record Confirmation(boolean given, String advice) {

	/** The decision for an annotation that confirms its key. */
	public static final Confirmation GIVEN = new Confirmation(true, "");

	private static final String PREFIX = "${:";

	/**
	 * Returns the decision for an annotation that does not confirm its key.
	 * @param name the name of the lock, which may contain placeholders
	 * @param nameInKey whether that name is written as the first part of the key
	 */
	public static Confirmation missing(String name, boolean nameInKey) {
		return new Confirmation(false, "To accept this risk and keep the current lock, write name = \"" + PREFIX + name
				+ "}\"" + (nameInKey ? " and remove that text from the key." : "."));
	}

	/**
	 * Returns the decision for a lock that is named after its class and method.
	 */
	public static Confirmation missingOnMethod(String name) {
		return new Confirmation(false, missing(name, false).advice()
				+ " If several classes inherit the annotation, repeat it on an override in each, with the name of that class.");
	}

	/**
	 * Returns a name without its confirmation.
	 * @return the name itself if it has none
	 */
	public static String strip(String name) {
		boolean confirmed = name.startsWith(PREFIX) && ExpressionText.segments(name).size() == 1 && name.endsWith("}");
		return confirmed ? name.substring(PREFIX.length(), name.length() - 1) : name;
	}

	/**
	 * Rejects an annotation at startup, unless its key is confirmed.
	 * @throws AnnotationProblem if it is not
	 */
	public void requireAtStartup(Supplier<AnnotationProblem> reason) {
		if (!this.given) {
			AnnotationProblem problem = reason.get();
			throw new AnnotationProblem(problem.problem(), problem.action() + " " + this.advice);
		}
	}

	/**
	 * Rejects a call, unless its key is confirmed.
	 * @throws EvaluationException if it is not
	 */
	void requireForCall(Supplier<String> reason) {
		if (!this.given) {
			throw new EvaluationException(reason.get() + " " + this.advice);
		}
	}

}
