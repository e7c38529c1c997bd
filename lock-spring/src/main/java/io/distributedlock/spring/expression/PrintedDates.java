package io.distributedlock.spring.expression;

import java.util.Date;
import java.util.List;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.OpPlus;

/**
 * The rule for a {@link Date} in the text of a key. Its {@code toString()} depends on the
 * time zone of the JVM, so two instances could get different locks.
 */
public final class PrintedDates {

	private static final Pattern TIME = Pattern.compile(" \\d\\d:\\d\\d:\\d\\d");

	private PrintedDates() {
	}

	// The other two types of JDBC are local values, which all instances print alike.
	private static boolean isInstant(Class<?> type) {
		return Date.class.isAssignableFrom(type) && !List.of("java.sql.Date", "java.sql.Time").contains(type.getName());
	}

	/**
	 * Returns the operands of concatenations that are declared as dates.
	 */
	public static List<SpelNode> findDeclared(SpelNode expression, ExpressionCheck check, KeyBeans beans) {
		return KeyConcatenation.nodes(expression)
			.filter(OpPlus.class::isInstance)
			.flatMap((plus) -> KeyConcatenation.children(plus).stream())
			.filter((operand) -> isInstant(check.typeOf(operand)) && !beans.mayConvert(check.typeOf(operand)))
			.toList();
	}

	/**
	 * Rejects a text that shows a date which is, or is part of, a value.
	 */
	static void check(@Nullable Object value, String text, ExpressionSite site) {
		if (value != null && text.indexOf(':') >= 0 && TIME.matcher(text).find() && UnstableText.find(value, text,
				(part) -> isInstant(part.getClass()) && text.contains(part.toString())) != null) {
			site.confirmation()
				.requireForCall(() -> "The key would contain the text of a java.util.Date, which depends on the time"
						+ " zone of the JVM. Use the property .time of the date, or make the date or the object that"
						+ " contains it a separate part of the key.");
		}
	}

}
