package io.distributedlock.text;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/**
 * Escapes the characters that could start a new line in a log or control a terminal.
 */
public final class Printable {

	private static final Pattern ID = Pattern.compile("(?:[A-Za-z0-9._:~-]|%[0-9A-F]{2})*+");

	private Printable() {
	}

	/**
	 * Escapes control characters, line and paragraph separators, and bidirectional
	 * controls, in the notation of Java and of properties files. Backslashes are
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

	/**
	 * Returns the id of a lock as the application wrote its name and parts, escaped as
	 * {@link #of} does.
	 * @param id the id, which may come from another instance
	 * @return the decoded text
	 */
	public static String ofId(String id) {
		return of(decode(id));
	}

	/**
	 * Reverses the percent-encoding of a lock id or of one of its parts. The result is
	 * not escaped.
	 * @param encoded the encoded text
	 * @return the decoded text, or the argument if it is not a percent-encoded id
	 */
	public static String decode(String encoded) {
		if (encoded.indexOf('%') < 0 || !ID.matcher(encoded).matches()) {
			return encoded;
		}
		return URLDecoder.decode(encoded, StandardCharsets.UTF_8);
	}

	private static boolean needsEscape(char c) {
		return Character.isISOControl(c) || (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069) || c == 0x200e
				|| c == 0x200f || c == 0x061c;
	}

}
