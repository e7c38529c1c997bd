package io.distributedlock.spring.expression;

/**
 * What is wrong with one attribute; whoever reads the annotation adds where it is.
 */
public sealed class AnnotationProblem extends RuntimeException permits InvalidExpression {

	private static final long serialVersionUID = 1L;

	private final String action;

	public AnnotationProblem(String problem, String action) {
		super(problem);
		this.action = action;
	}

	public String problem() {
		return String.valueOf(getMessage());
	}

	public String action() {
		return this.action;
	}

}
