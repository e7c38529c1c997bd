package io.distributedlock.spring.expression;

/**
 * The attributes of the annotation that contain expressions.
 */
public enum Attribute {

	/** The parts of one key. */
	KEY("key"),

	/** A collection of keys. */
	LOCK_ALL("lockAll"),

	/** Whether a call is locked. */
	CONDITION("condition");

	private final String name;

	Attribute(String name) {
		this.name = name;
	}

	/**
	 * Returns the Java source code that sets this attribute.
	 */
	public String assign(String text) {
		return this.name + " = \"" + text.replace("\\", "\\\\").replace("\"", "\\\"") + "\"";
	}

	@Override
	public String toString() {
		return this.name;
	}

}
