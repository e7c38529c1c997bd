package io.distributedlock.spring.expression;

import java.util.Currency;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;

/**
 * A piece of the text that a concatenation produces.
 *
 * @param source its expression
 * @param form which texts it can have
 * @param choices those texts if the form is {@link Form#CHOICE}, or the text of a literal
 * @param branches the alternatives if it has the form {@code a ? b : c}
 */
public record Operand(String source, Form form, List<String> choices, @Nullable Branches branches) {

	private static final Set<Class<?>> FIXED_LENGTH = Set.of(UUID.class, Boolean.class, Character.class,
			Currency.class);

	private static final Pattern CONSTANT = Pattern
		.compile("T\\([\\w.$]+\\)\\.\\w+|(#root\\.)?(method(Name)?|target(Class|Type))\\b[\\w.()]*");

	private static final Pattern ARGUMENT = Pattern.compile("#(?!root\\b)|\\bargs\\b");

	private static final Pattern CODE = Pattern.compile("T\\(|@|(#root\\.)?target\\b");

	private static final Pattern CLASS_NAME = Pattern.compile("\\b(class|getClass\\(\\))\\.[\\w()]+$");

	static Operand of(String source, Form form) {
		return new Operand(source, form, List.of(), null);
	}

	static Operand of(String source, Branches branches) {
		return new Operand(source, Form.TEXT, List.of(), branches);
	}

	static Operand literal(String source, String text) {
		return new Operand(source, Form.CONSTANT, List.of(text), null);
	}

	static Operand choice(String source, List<String> choices) {
		return new Operand(source, Form.CHOICE, choices, null);
	}

	static Operand of(String source, Class<?> declared) {
		Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(declared);
		if (CONSTANT.matcher(source).matches()) {
			return of(source, Form.CONSTANT);
		}
		if (type.isEnum()) {
			return choice(source,
					Stream.of(type.getEnumConstants()).map((constant) -> ((Enum<?>) constant).name()).toList());
		}
		if (FIXED_LENGTH.contains(type) || type.isRecord() || type.getPackageName().equals("java.time")) {
			return of(source, Form.DELIMITED);
		}
		return of(source, Number.class.isAssignableFrom(type) ? Form.NUMBER : Form.TEXT);
	}

	/**
	 * Returns the parts of a key that can replace a concatenation. A part must not be
	 * empty, so an operand that can be receives a prefix.
	 */
	public static List<String> asParts(List<Operand> concatenation) {
		return concatenation.stream()
			.map(Operand::source)
			.filter((source) -> !source.matches("'[\\p{Punct}\\s]*'"))
			.map((source) -> (!source.startsWith("'") && source.contains("''")) ? "':' + " + source : source)
			.toList();
	}

	/**
	 * Returns the operand for an expression that changes at most the case of this text.
	 */
	Operand printedBy(String expression) {
		return new Operand(expression, this.form, (this.form == Form.CHOICE) ? this.choices : List.of(), null);
	}

	boolean isLiteral() {
		return this.form == Form.CONSTANT && !this.choices.isEmpty();
	}

	/**
	 * Returns whether this value comes from the application's code instead of the caller.
	 */
	boolean isSupplied() {
		return this.form != Form.CONSTANT
				&& ((CODE.matcher(this.source).lookingAt() && !ARGUMENT.matcher(this.source).find())
						|| CLASS_NAME.matcher(this.source).find());
	}

	/**
	 * Returns whether only the value shows where this operand ends. A bean can supply a
	 * prefix such as {@code order:}, or the name of a user.
	 */
	boolean isUndecided() {
		return this.form == Form.TEXT && isSupplied();
	}

	/**
	 * Returns whether this operand can extend into its neighbor.
	 * @param overlaps tests whether a longer text has a shorter one at its far end
	 */
	boolean canExtendInto(Operand neighbor, BiPredicate<String, String> overlaps) {
		return switch (this.form) {
			case CONSTANT, DELIMITED -> false;
			case NUMBER, TEXT -> true;
			case CHOICE -> this.choices.stream()
				.anyMatch((longer) -> this.choices.stream()
					.anyMatch((shorter) -> !longer.equals(shorter) && overlaps.test(longer, shorter)
							&& (neighbor.form != Form.NUMBER || longer.replace(shorter, "").matches("\\d+"))));
		};
	}

	/**
	 * Returns whether a character shows that the text of this operand has ended.
	 */
	boolean isDelimitedBy(char character) {
		return (this.form == Form.NUMBER) ? !Character.isDigit(character) : !Character.isLetterOrDigit(character);
	}

	/**
	 * The alternatives of {@code a ? b : c}.
	 *
	 * @param ifTrue the operands of the first
	 * @param ifFalse the operands of the second
	 */
	public record Branches(List<Operand> ifTrue, List<Operand> ifFalse) {
	}

	/**
	 * The texts that an operand can have.
	 */
	public enum Form {

		/** The same text in every call. */
		CONSTANT,

		/** A text whose format shows where it ends, such as that of a UUID or a date. */
		DELIMITED,

		/** One of several known texts, such as the name of an enum constant. */
		CHOICE,

		/** A number of any length. */
		NUMBER,

		/** Any text. */
		TEXT

	}

}
