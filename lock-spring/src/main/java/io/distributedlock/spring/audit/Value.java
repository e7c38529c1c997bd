package io.distributedlock.spring.audit;

/**
 * What the analysis of bytecode knows about a variable or an operand.
 */
sealed interface Value {

	/**
	 * Combines the values of two paths through a method.
	 */
	default Value merge(Value other) {
		if (equals(other) || other == Known.RESTORED) {
			return this;
		}
		if (this == Known.RESTORED) {
			return other;
		}
		return (mayBeBean() || other.mayBeBean()) ? Known.POSSIBLY_BEAN : Known.NOTHING;
	}

	/**
	 * Combines two values of a variable, whose initial zero or null is not a key.
	 */
	default Value mergeVariable(Value other) {
		if (isUnset() && other instanceof Expression) {
			return other;
		}
		return (other.isUnset() && this instanceof Expression) ? this : merge(other);
	}

	private boolean isUnset() {
		return this == Known.COMPUTED_STREAM || equals(new Expression("0"));
	}

	default boolean mayBeBean() {
		return this == Known.BEAN || this == Known.POSSIBLY_BEAN;
	}

	default boolean reachesBean() {
		return mayBeBean() || this instanceof Instance;
	}

	enum Known implements Value {

		/** The bean itself, not its proxy. */
		BEAN,

		/** The bean on some paths through the method, and another object on others. */
		POSSIBLY_BEAN,

		/** A variable that a Kotlin coroutine saved before it was suspended. */
		RESTORED,

		/** A stream whose elements exist already, or null. */
		COMPUTED_STREAM,

		/** Any other value. */
		NOTHING

	}

	/**
	 * A value that a key expression can describe as well.
	 *
	 * @param text a literal, or a parameter of the entry method with its properties, such
	 * as {@code #p0.id}
	 */
	record Expression(String text) implements Value {

		/** Stands for a part of the text that cannot be traced. */
		static final String UNKNOWN = "<unknown>";

		/** Follows a collection to denote any of its elements. */
		static final String ANY = "[*]";

		/** Follows a value to denote a collection or stream of only such values. */
		private static final String COLLECTED = "[^]";

		Expression member(String name) {
			return new Expression(this.text + "." + name);
		}

		Expression element() {
			return element(ANY);
		}

		Expression element(String index) {
			return new Expression(this.text.endsWith(COLLECTED)
					? this.text.substring(0, this.text.length() - COLLECTED.length()) : this.text + index);
		}

		Expression collected() {
			return new Expression(this.text + COLLECTED);
		}

	}

	/**
	 * An instance of a nested class, which may refer to the bean.
	 *
	 * @param type the internal name of the class
	 */
	record Instance(String type) implements Value {
	}

}
