package io.distributedlock.text;

import java.util.HexFormat;

import org.jspecify.annotations.Nullable;

/**
 * Escapes the characters that could start a new line in a log or control a terminal.
 */
public final class Printable {

	private Printable() {
	}

	/**
	 * Escapes control characters, line and paragraph separators, and bidirectional
	 * overrides, in the notation of Java and of properties files. Backslashes are
	 * retained, so escaping the result again does not change it.
	 * @param text the text to escape, or null
	 * @return the escaped text, or null if the argument is null
	 */
	public static @Nullable String ofNullable(@Nullable String text) {
		return (text != null) ? of(text) : null;
	}

	/**
	 * Escapes a text as {@link #ofNullable} does.
	 * @param text the text to escape
	 * @return the same instance if it contains nothing to escape
	 */
	public static String of(String text) {
		int first = 0;
		while (first < text.length() && !needsEscape(text.charAt(first))) {
			first++;
		}
		if (first == text.length()) {
			return text;
		}
		StringBuilder escaped = new StringBuilder(text.length() + 16).append(text, 0, first);
		for (int i = first; i < text.length(); i++) {
			char c = text.charAt(i);
			escaped.append(switch (c) {
				case '\n' -> "\\n";
				case '\r' -> "\\r";
				case '\t' -> "\\t";
				default -> needsEscape(c) ? "\\u" + HexFormat.of().toHexDigits(c) : String.valueOf(c);
			});
		}
		return escaped.toString();
	}

	private static boolean needsEscape(char c) {
		return Character.isISOControl(c) || (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
	}

}
