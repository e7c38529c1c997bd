package io.distributedlock;

import java.util.UUID;
import java.util.function.UnaryOperator;

import io.distributedlock.text.KeyText;
import io.distributedlock.text.KeyText.UnusableValueException;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

/**
 * Converts the values that identify a lock to the text of a {@link LockKey}.
 */
final class KeyParts {

	private KeyParts() {
	}

	static String text(String name, @Nullable Object part, int index) {
		String text;
		try {
			text = (part instanceof String || part instanceof Long || part instanceof Integer || part instanceof UUID)
					? part.toString() : KeyText.of(part, UnaryOperator.identity(), KeyText.MAX_VALUES);
		}
		catch (UnusableValueException ex) {
			throw new IllegalArgumentException(at(name, index) + " " + ex.getMessage(), ex);
		}
		if (text == null) {
			throw new IllegalArgumentException(at(name, index) + " is null. A null key would make all callers share one"
					+ " lock. If that is intended, use a key without parts.");
		}
		if (text.isBlank()) {
			throw new IllegalArgumentException(
					at(name, index) + " is blank. Use a key without parts for one lock" + " per name.");
		}
		return text;
	}

	private static String at(String name, int index) {
		return "Part " + (index + 1) + " of the key of lock '" + Printable.of(name) + "'";
	}

}
