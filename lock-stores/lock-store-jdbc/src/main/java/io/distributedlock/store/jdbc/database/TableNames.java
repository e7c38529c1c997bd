package io.distributedlock.store.jdbc.database;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Names of the tables. They become part of statements, so that nothing but plain names is
 * let in.
 *
 * @param given table of the locks as it was configured
 * @param locks the same table as statements name it: with its schema, if that is known
 * @param key what stands for a key in a statement
 */
public record TableNames(String given, String locks, String key) {

	public static final String DEFAULT = "distributed_lock";

	private static final Pattern USABLE = Pattern
		.compile("([A-Za-z_][A-Za-z0-9_]{0,62}\\.)?[A-Za-z_][A-Za-z0-9_]{0,52}");

	public TableNames {
		if (!USABLE.matcher(given).matches()) {
			throw new IllegalArgumentException("The table name '" + given
					+ "' is not valid. Use up to 53 letters, digits and underscores, and do not start with a"
					+ " digit. An example is \"distributed_lock\" or, with a schema, \"app.distributed_lock\".");
		}
	}

	public TableNames(String given) {
		this(given, given, "?");
	}

	/**
	 * Tells whether it is left to the connection in which schema the tables are.
	 */
	public boolean isOpen() {
		return this.locks.indexOf('.') < 0;
	}

	/**
	 * Returns the schema without quotes, or an empty string if it is not known.
	 */
	public String schema() {
		return this.locks.substring(0, Math.max(0, this.locks.lastIndexOf('.'))).replace("\"", "");
	}

	/**
	 * Returns the same tables with their schema in front, so that they are found whatever
	 * a connection was told in the meantime.
	 * @param schema quoted as the database wants it
	 */
	public TableNames in(String schema) {
		return new TableNames(this.given, schema + "." + this.given, this.key);
	}

	/**
	 * Returns the same tables with another way to compare their keys.
	 * @param key a parameter, perhaps converted
	 */
	public TableNames comparedWith(String key) {
		return new TableNames(this.given, this.locks, key);
	}

	/**
	 * Returns what stands for keys in a statement. Rounded up to a power of two, so that
	 * there are few different statements.
	 */
	public String placeholders(List<String> keys) {
		return "(" + (this.key + ", ").repeat(padded(keys.size()) - 1) + this.key + ")";
	}

	/**
	 * Returns how many keys there are in a statement for some. The last one fills up.
	 */
	public static int padded(int count) {
		return (count <= 1) ? 1 : Integer.highestOneBit(count - 1) << 1;
	}

	/** Repeats values up to that number, so that there are few different statements. */
	public static <T> List<T> padded(List<T> values) {
		return IntStream.range(0, padded(values.size())).mapToObj((i) -> values.get(i % values.size())).toList();
	}

	/**
	 * Returns the table of those that wait.
	 */
	public String waiters() {
		return this.locks + "_waiter";
	}

	/**
	 * Returns the table of shares, and of those that wait for one or in strict order.
	 */
	public String claims() {
		return this.locks + "_claim";
	}

}
