package io.distributedlock.text;

import org.jspecify.annotations.Nullable;

/**
 * The form in which a key combines several values. The same values in another form are
 * another lock.
 *
 * @param kind how the values are combined
 * @param values the number of values, at least two
 */
public record KeyForm(Kind kind, int values) {

	/**
	 * Returns the form of some values.
	 * @return the form, or null for fewer than two values
	 */
	public static @Nullable KeyForm of(Kind kind, int values) {
		return (values > 1) ? new KeyForm(kind, values) : null;
	}

	@Override
	public String toString() {
		return switch (this.kind) {
			case PARTS -> this.values + " parts";
			case LIST -> "a list of " + this.values + " values";
			case RECORD -> "a record of " + this.values + " values";
		};
	}

	/**
	 * The ways to combine values.
	 */
	public enum Kind {

		/** Separate parts of the key. */
		PARTS,

		/** One part that is a list or an array. */
		LIST,

		/** One part that is a record or another value object. */
		RECORD

	}

}
