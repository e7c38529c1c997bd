package io.distributedlock.sample.shop;

import org.jspecify.annotations.Nullable;

/**
 * The limits of what requests may say.
 */
public final class Checks {

	private static final int MAX_ID_LENGTH = 64;

	private Checks() {
	}

	/**
	 * Refuses what cannot be an id.
	 * @param what name of the field
	 * @param id what the request says
	 * @return the id
	 */
	public static String id(String what, @Nullable String id) {
		if (id == null || id.isBlank() || id.length() > MAX_ID_LENGTH) {
			throw new InvalidRequestException(what + " must have 1 to " + MAX_ID_LENGTH + " characters.");
		}
		if (id.chars().anyMatch(Character::isISOControl)) {
			throw new InvalidRequestException(what + " must not contain control characters.");
		}
		return id;
	}

	/**
	 * Refuses a number that is out of range.
	 * @param what name of the field
	 * @param value what the request says
	 * @param min the lowest that it may say
	 * @param max the highest
	 */
	public static void inRange(String what, long value, long min, long max) {
		if (value < min || value > max) {
			throw new InvalidRequestException(what + " is " + value + ". It must be from " + min + " to " + max + ".");
		}
	}

}
