package io.distributedlock.store.jdbc.database;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Identifies a running PostgreSQL server, also behind a proxy or a moving address.
 *
 * @param startTime when the server was started, in microseconds
 * @param readOnly whether it rejects writes
 */
public record PostgresServerId(long startTime, boolean readOnly) {

	/** The volatile function makes Pgpool-II send the query to the primary. */
	private static final String QUERY = "SELECT (EXTRACT(EPOCH FROM pg_postmaster_start_time()) * 1000000)::BIGINT,"
			+ " current_setting('transaction_read_only'), clock_timestamp()";

	public static PostgresServerId of(Connection connection) throws SQLException {
		try (Statement statement = connection.createStatement(); ResultSet result = statement.executeQuery(QUERY)) {
			result.next();
			return new PostgresServerId(result.getLong(1), result.getString(2).equals("on"));
		}
	}

}
