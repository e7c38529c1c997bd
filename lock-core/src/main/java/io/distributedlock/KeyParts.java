package io.distributedlock;

import java.util.UUID;

import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

/**
 * Converts the values that identify a lock to the text of a {@link LockKey}.
 */
final class KeyParts {

	private KeyParts() {
	}

	static String text(String name, @Nullable Object part, int index) {
		if (part == null) {
			throw new IllegalArgumentException(at(name, index) + " is null. A null key would make all callers share"
					+ " one lock; use a key without parts if that is what you want.");
		}
		String text;
		if (part instanceof CharSequence || part instanceof Number || part instanceof Boolean
				|| part instanceof Character || part instanceof UUID) {
			text = part.toString();
			if (part instanceof Number && isIdentity(text, part)) {
				throw unusable(name, index, part);
			}
		}
		else if (part instanceof Enum<?> constant) {
			text = constant.name();
		}
		else {
			throw unusable(name, index, part);
		}
		if (text.isBlank()) {
			throw new IllegalArgumentException(
					at(name, index) + " is blank. Use a key without parts for one lock" + " per name.");
		}
		return text;
	}

	private static IllegalArgumentException unusable(String name, int index, Object part) {
		return new IllegalArgumentException(at(name, index) + " is a " + part.getClass().getName()
				+ ", whose text may differ from one JVM to the next. Use a String, Number, Boolean, Character,"
				+ " UUID or enum constant.");
	}

	// What Object.toString() gives, unless the class has a hash code of its own.
	private static boolean isIdentity(String text, Object part) {
		return text.indexOf('@') > 0
				&& text.equals(part.getClass().getName() + "@" + Integer.toHexString(System.identityHashCode(part)));
	}

	private static String at(String name, int index) {
		return "Part " + (index + 1) + " of the key of lock '" + Printable.of(name) + "'";
	}

}
