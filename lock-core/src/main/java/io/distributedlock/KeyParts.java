package io.distributedlock;

import java.util.UUID;
import java.util.function.UnaryOperator;

import io.distributedlock.text.KeyPart;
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

	static KeyPart of(String name, @Nullable Object value, int index) {
		KeyPart part;
		try {
			part = convert(value);
		}
		catch (UnusableValueException ex) {
			throw new IllegalArgumentException(at(name, index) + " " + ex.getMessage(), ex);
		}
		if (part == null) {
			throw new IllegalArgumentException(at(name, index) + " is null, so unrelated callers would share one lock."
					+ " Validate the value before the call. If it is optional, substitute a constant for this part, as in"
					+ " \"#coupon ?: 'none'\" in an annotation, or Objects.requireNonNullElse(coupon, \"none\") in code."
					+ " For an Optional, use orElse.");
		}
		if (part.text().isBlank()) {
			throw new IllegalArgumentException(at(name, index) + " is blank, so unrelated callers would share one lock."
					+ " Validate the value before the call. If it is optional, pass a constant such as \"none\" for this part.");
		}
		return part;
	}

	private static @Nullable KeyPart convert(@Nullable Object value) {
		if (value instanceof String || value instanceof Long || value instanceof Integer || value instanceof UUID) {
			return new KeyPart(value.toString(), null);
		}
		return (value instanceof KeyPart converted) ? converted : KeyText.part(value, UnaryOperator.identity());
	}

	private static String at(String name, int index) {
		return "Part " + (index + 1) + " of the key of lock '" + Printable.of(name) + "'";
	}

}
