package io.distributedlock.spring.expression;

import java.util.Currency;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.springframework.util.ClassUtils;

/**
 * A piece of the text that a concatenation produces.
 *
 * @param source its expression
 * @param form which texts it can have
 * @param choices those texts if the form is {@link Form#CHOICE}
 */
public record Operand(String source, Form form, List<String> choices) {

	private static final Set<Class<?>> FIXED_LENGTH = Set.of(UUID.class, Boolean.class, Character.class,
			Currency.class);

	private static final Pattern CONSTANT = Pattern
		.compile("T\\([\\w.$]+\\)\\.\\w+|(#root\\.)?(method(Name)?|target(Class|Type))\\b[\\w.()]*");

	private static final Pattern ARGUMENT = Pattern.compile("#(?!root\\b)|\\bargs\\b");

	private static final Pattern CODE = Pattern.compile("T\\(|@|(#root\\.)?target\\b");

	private static final Pattern CLASS_NAME = Pattern.compile("\\b(class|getClass\\(\\))\\.[\\w()]+$");

	static Operand of(String source, Form form) {
		return new Operand(source, form, List.of());
	}

	static Operand of(String source, Class<?> declared) {
		Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(declared);
		if (CONSTANT.matcher(source).matches()) {
			return of(source, Form.CONSTANT);
		}
		if (type.isEnum()) {
			return new Operand(source, Form.CHOICE,
					Stream.of(type.getEnumConstants()).map((constant) -> ((Enum<?>) constant).name()).toList());
		}
		if (FIXED_LENGTH.contains(type) || type.isRecord() || type.getPackageName().equals("java.time")) {
			return of(source, Form.DELIMITED);
		}
		return of(source, Number.class.isAssignableFrom(type) ? Form.NUMBER : Form.TEXT);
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
