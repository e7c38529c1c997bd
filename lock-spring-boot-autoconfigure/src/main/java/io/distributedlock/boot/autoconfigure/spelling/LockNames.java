package io.distributedlock.boot.autoconfigure.spelling;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

import io.distributedlock.text.Printable;

/**
 * Compares lock names as people write them: {@code order-service-buy} is
 * {@code OrderService.buy}, as with property names.
 */
public final class LockNames {

	private LockNames() {
	}

	/**
	 * Finds the entry of a lock.
	 * @param name name of the lock
	 * @param entries names in the configuration
	 * @return the entry that is equal, or else one that differs only in case and
	 * punctuation
	 */
	public static Optional<String> entryFor(String name, Collection<String> entries) {
		if (entries.contains(name)) {
			return Optional.of(name);
		}
		String wanted = canonical(name);
		return entries.stream()
			.filter((entry) -> canonical(entry).equals(wanted))
			.min(Comparator.comparing((String entry) -> !decoded(entry).equals(name))
				.thenComparing(Comparator.naturalOrder()));
	}

	/** Writes a property of one lock. A name with a dot needs brackets. */
	public static String property(String name, String setting) {
		return "distributed-lock.locks"
				+ (name.matches("[A-Za-z0-9-]+") ? "." + name : "[" + Printable.of(decoded(name)) + "]") + "."
				+ setting;
	}

	public static boolean matches(String name, String entry) {
		return canonical(name).equals(canonical(entry));
	}

	/**
	 * Finds the name that was probably meant.
	 * @return the name with the fewest letters to change, if those are less than half
	 */
	public static Optional<String> nearest(String entry, Collection<String> names) {
		String wanted = canonical(entry);
		return names.stream()
			.filter((name) -> distance(wanted, canonical(name)) * 2 <= Math.max(wanted.length(),
					canonical(name).length()))
			.min(Comparator.<String>comparingInt((name) -> distance(wanted, canonical(name)))
				.thenComparing(Comparator.naturalOrder()));
	}

	/**
	 * Finds the name of which a text is a misspelling.
	 * @return the closest name that the text {@linkplain #resembles resembles}, unless
	 * two are equally close
	 */
	static Optional<String> misspelt(String text, Collection<String> names) {
		String typed = canonical(text);
		Map<Integer, List<String>> byDistance = names.stream()
			.filter((name) -> resembles(typed, canonical(name)))
			.collect(Collectors.groupingBy((name) -> distance(typed, canonical(name)), TreeMap::new,
					Collectors.toList()));
		return byDistance.values()
			.stream()
			.findFirst()
			.filter((closest) -> closest.size() == 1)
			.map((closest) -> closest.get(0));
	}

	/**
	 * Tells whether a name is another one, or that one misspelt: at most two letters are
	 * wrong, and at most a quarter of them.
	 */
	static boolean resembles(String name, String other) {
		return Math.abs(name.length() - other.length()) <= 2
				&& distance(name, other) <= Math.min(2, (other.length() + 1) / 4);
	}

	/**
	 * Restores a name from a {@code .properties} file in UTF-8, which Spring Boot reads
	 * as ISO 8859-1. Any other name is returned unchanged.
	 */
	public static String decoded(String name) {
		if (name.chars().allMatch((c) -> c < 128)) {
			return name;
		}
		String decoded = new String(name.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
		String misread = new String(decoded.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
		return misread.equals(name) ? decoded : name;
	}

	static String canonical(String name) {
		StringBuilder canonical = new StringBuilder(name.length());
		decoded(name).codePoints().filter(Character::isLetterOrDigit).forEach(canonical::appendCodePoint);
		return (canonical.length() > 0) ? canonical.toString().toLowerCase(Locale.ROOT) : decoded(name);
	}

	// Letters to insert, remove, replace, or swap with their neighbour.
	private static int distance(String from, String to) {
		int[][] changes = new int[from.length() + 1][to.length() + 1];
		for (int i = 0; i <= from.length(); i++) {
			changes[i][0] = i;
		}
		for (int j = 0; j <= to.length(); j++) {
			changes[0][j] = j;
		}
		for (int i = 1; i <= from.length(); i++) {
			for (int j = 1; j <= to.length(); j++) {
				int replaced = changes[i - 1][j - 1] + ((from.charAt(i - 1) != to.charAt(j - 1)) ? 1 : 0);
				changes[i][j] = Math.min(replaced, Math.min(changes[i - 1][j], changes[i][j - 1]) + 1);
				if (i > 1 && j > 1 && from.charAt(i - 1) == to.charAt(j - 2)
						&& from.charAt(i - 2) == to.charAt(j - 1)) {
					changes[i][j] = Math.min(changes[i][j], changes[i - 2][j - 2] + 1);
				}
			}
		}
		return changes[from.length()][to.length()];
	}

}
