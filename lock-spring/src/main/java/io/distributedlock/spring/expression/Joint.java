package io.distributedlock.spring.expression;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Two adjacent operands of a concatenation.
 *
 * @param left the first operand
 * @param right the operand that follows it
 */
public record Joint(Operand left, Operand right) {

	/**
	 * Finds the joints at which different values could produce the same text.
	 */
	public static List<Joint> findAmbiguous(List<Operand> concatenation) {
		return Layout.all(concatenation)
			.stream()
			.flatMap(Joint::jointsOf)
			.filter(Joint::isAmbiguous)
			.distinct()
			.toList();
	}

	private static Stream<Joint> jointsOf(Layout layout) {
		// Digits do not separate numbers.
		List<Operand> operands = layout.operands()
			.stream()
			.filter((operand) -> !operand.source().matches("'\\d*'|\\d+"))
			.toList();
		return IntStream.range(1, operands.size()).mapToObj((i) -> new Joint(operands.get(i - 1), operands.get(i)));
	}

	private boolean isAmbiguous() {
		return this.left.canExtendInto(this.right, String::startsWith)
				&& this.right.canExtendInto(this.left, String::endsWith);
	}

	/**
	 * Returns whether each call must decide, because the declared types cannot.
	 */
	public boolean dependsOnValue() {
		return this.left.isUndecided() != this.right.isUndecided();
	}

	Operand undecided() {
		return this.left.isUndecided() ? this.left : this.right;
	}

	/**
	 * Returns whether the value of the undecided operand separates itself from the other.
	 */
	boolean isSeparatedBy(Object value) {
		Operand actual = Operand.of(undecided().source(),
				(value instanceof Enum<?> constant) ? constant.getDeclaringClass() : value.getClass());
		String text = value.toString();
		if (this.left.isUndecided()) {
			return !new Joint(actual, this.right).isAmbiguous()
					|| (value instanceof CharSequence && this.right.isDelimitedBy(text.charAt(text.length() - 1)));
		}
		return !new Joint(this.left, actual).isAmbiguous()
				|| (value instanceof CharSequence && this.left.isDelimitedBy(text.charAt(0)));
	}

	public String problem() {
		return "joins " + this.left.source() + " and " + this.right.source()
				+ " without a separator, so 1 and 23 would be a duplicate of 12 and 3.";
	}

	public String remedy() {
		return "Write " + this.left.source() + " + ':' + " + this.right.source() + " in the expression.";
	}

}
