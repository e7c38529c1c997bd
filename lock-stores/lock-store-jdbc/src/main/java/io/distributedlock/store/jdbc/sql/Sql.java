package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * A statement with its parameters.
 *
 * @param text the statement
 * @param values a {@code Long}, a {@code String}, an array of strings or {@code null} for
 * each parameter
 */
public record Sql(String text, List<@Nullable Object> values) {

	public static Sql of(String text, @Nullable Object... values) {
		return new Sql(text, Arrays.asList(values));
	}

	/**
	 * Returns this statement with more text and its parameters at the end.
	 */
	Sql append(String more, @Nullable Object... moreValues) {
		List<@Nullable Object> all = new ArrayList<>(this.values);
		all.addAll(Arrays.asList(moreValues));
		return new Sql(this.text + more, all);
	}

	Sql append(Sql more) {
		return append(more.text(), more.values().toArray());
	}

	/**
	 * Returns one call that contains this statement and the next one.
	 */
	public Sql then(Sql next) {
		return append("; ").append(next);
	}

	public PreparedStatement prepare(Connection connection) throws SQLException {
		PreparedStatement statement = LockTables.query(connection, this.text);
		bind(statement);
		return statement;
	}

	void bind(PreparedStatement statement) throws SQLException {
		for (int i = 0; i < this.values.size(); i++) {
			Object value = this.values.get(i);
			if (value instanceof Long number) {
				statement.setLong(i + 1, number);
			}
			else if (value instanceof Object[] strings) {
				statement.setArray(i + 1, statement.getConnection().createArrayOf("varchar", strings));
			}
			else {
				statement.setString(i + 1, (String) value);
			}
		}
	}

}
