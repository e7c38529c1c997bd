package io.distributedlock.spring.expression;

/**
 * The attributes of the annotation that contain expressions.
 */
public enum Attribute {

	KEY("key"), LOCK_ALL("lockAll"), CONDITION("condition");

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
