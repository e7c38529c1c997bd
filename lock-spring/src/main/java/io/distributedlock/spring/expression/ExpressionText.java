package io.distributedlock.spring.expression;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The lexical rules for plain text, placeholders and templates.
 */
public final class ExpressionText {

	private static final Pattern PLAIN = Pattern.compile("[^#@'\"()\\[\\]{}]*");

	private static final Pattern LITERAL = Pattern.compile("true|false|-?(0|[1-9]\\d{0,17})(\\.\\d+)?");

	private ExpressionText() {
	}

	public static boolean isPlain(String text) {
		return PLAIN.matcher(text).matches();
	}

	public static String quote(String text) {
		return "'" + text.replace("'", "''") + "'";
	}

	/**
	 * Returns the SpEL literal for the value of a placeholder.
	 */
	static String literal(String value) {
		if (!LITERAL.matcher(value).matches()) {
			return quote(value);
		}
		return value.matches("-?\\d{10,}") ? value + "L" : value;
	}

	/**
	 * Replaces each placeholder that is not inside a quoted literal.
	 */
	static String replacePlaceholders(String text, UnaryOperator<String> replacement) {
		StringBuilder result = new StringBuilder();
		int at = 0;
		while (at < text.length()) {
			int end = text.startsWith("${", at) ? closingBrace(text, at + 1, false) : -1;
			int next = (end >= 0) ? end + 1 : skip(text, at);
			result.append((end >= 0) ? replacement.apply(text.substring(at, next)) : text.substring(at, next));
			at = next;
		}
		return result.toString();
	}

	// Returns the position after a character, or after the literal that it opens.
	private static int skip(String text, int at) {
		char c = text.charAt(at);
		int close = (c == '\'' || c == '"') ? text.indexOf(c, at + 1) : -1;
		return Math.max(at, close) + 1;
	}

	private static int closingBrace(String text, int open, boolean quotes) {
		int depth = 0;
		for (int at = open; at < text.length(); at = quotes ? skip(text, at) : at + 1) {
			depth += (text.charAt(at) == '{') ? 1 : 0;
			if (text.charAt(at) == '}' && --depth == 0) {
				return at;
			}
		}
		return -1;
	}

	/**
	 * Splits a template into text, placeholders and the expressions between
	 * <code>#{</code> and <code>}</code>. An opening without an end stays text.
	 */
	public static List<Segment> segments(String template) {
		List<Segment> segments = new ArrayList<>();
		int start = 0;
		int at = 0;
		while (at < template.length()) {
			boolean expression = template.startsWith("#{", at);
			int end = (expression || template.startsWith("${", at)) ? closingBrace(template, at + 1, expression) : -1;
			if (end >= 0) {
				segments.add(new Segment(Kind.TEXT, template.substring(start, at)));
				segments.add(expression ? new Segment(Kind.EXPRESSION, template.substring(at + 2, end))
						: new Segment(Kind.PLACEHOLDER, template.substring(at, end + 1)));
				start = end + 1;
			}
			at = Math.max(at, end) + 1;
		}
		segments.add(new Segment(Kind.TEXT, template.substring(start)));
		segments.removeIf((segment) -> segment.kind() == Kind.TEXT && segment.text().isEmpty());
		return segments;
	}

	/**
	 * Returns the concatenation that is equivalent to a template.
	 * @param placeholders returns the SpEL for a placeholder
	 */
	public static String concatenate(List<Segment> segments, UnaryOperator<String> placeholders) {
		if (segments.size() == 1 && segments.get(0).kind() == Kind.EXPRESSION) {
			return segments.get(0).text();
		}
		String source = segments.stream().map((segment) -> switch (segment.kind()) {
			case TEXT -> quote(segment.text());
			case PLACEHOLDER -> placeholders.apply(segment.text());
			case EXPRESSION -> segment.text().matches("#[\\w.]+") ? segment.text() : "(" + segment.text() + ")";
		}).collect(Collectors.joining(" + "));
		// Without a leading string, the operator would add numbers.
		return source.startsWith("'") ? source : "'' + " + source;
	}

	public enum Kind {

		/** Literal text. */
		TEXT,

		/** A property placeholder. */
		PLACEHOLDER,

		/** An embedded expression. */
		EXPRESSION

	}

	public record Segment(Kind kind, String text) {
	}

}
